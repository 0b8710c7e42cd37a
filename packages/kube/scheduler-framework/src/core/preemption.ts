// Making room for a pod by evicting less important ones. Pure.
//
// V1. Only pods of lower priority are ever victims, and only as many as the pod needs.
// V2. Pods that a disruption budget protects are spared first; a budget does not stop an important pod.
// V3. Among the nodes the choice is upstream's: the fewest broken budgets, the lowest highest victim priority, the smallest
//     sum of priorities, the fewest victims, the youngest of the important ones.
// Upstream: pkg/scheduler/framework/preemption, defaultpreemption.

import { compileLabelSelector } from "@lenj/apimachinery";
import { compareStrings } from "@lenj/base";
import type { corev1, policyv1 } from "@lenj/proto/k8s";
import { cached, type FilterCache } from "./filter-cache.js";
import { type Filters, prepareFilters, rejectionBesideNominated, supposePod } from "./filtering.js";
import type { Plugin, PreemptionPlan, Rejection } from "./framework.js";
import { type NodeInfo, type NodeSnapshot, type PlacedPod, withPod, withPods } from "./node-snapshot.js";

export const priorityOf = (pod: corev1.Pod): number => pod.spec?.priority ?? 0;

/** Why the pod may not have others evicted; undefined when it may. */
export function preemptionObstacle(pod: corev1.Pod, isUnderWay: boolean): string | undefined {
  if (pod.spec?.preemptionPolicy === "Never") return "not eligible due to preemptionPolicy=Never.";
  return isUnderWay ? "not eligible due to a terminating pod on the nominated node." : undefined;
}

/** So many nodes are enough to choose from: a share of all, and a number in any case. */
export interface CandidateCount {
  readonly minPercentage: number;
  readonly minAbsolute: number;
}

/** Looking at more gains little. */
const defaultCandidates: CandidateCount = { minPercentage: 10, minAbsolute: 100 };

/** Where and whom to evict; undefined: it would not help anywhere. */
export function planPreemption(
  pod: PlacedPod,
  snapshot: NodeSnapshot,
  rejections: ReadonlyMap<string, Rejection>,
  plugins: readonly Plugin[],
  budgets: readonly policyv1.PodDisruptionBudget[] = [],
): PreemptionPlan | undefined {
  return choosePreemption(findPreemptions(pod, snapshot, rejections, plugins, budgets, { startOffset: 0 }));
}

/** The one that harms least. */
export function choosePreemption(plans: readonly PreemptionPlan[]): PreemptionPlan | undefined {
  return plans.reduce<PreemptionPlan | undefined>(
    (best, plan) => (best === undefined || comparePlans(plan, best) < 0 ? plan : best),
    undefined,
  );
}

/** One plan for each node where it would help. Looks at the nodes from `startOffset` on, until there is enough to choose from. */
export function findPreemptions(
  pod: PlacedPod,
  snapshot: NodeSnapshot,
  rejections: ReadonlyMap<string, Rejection>,
  plugins: readonly Plugin[],
  budgets: readonly policyv1.PodDisruptionBudget[],
  search: { readonly startOffset: number; readonly cache?: FilterCache; readonly candidates?: CandidateCount | undefined },
): PreemptionPlan[] {
  const known = prepareFilters(pod, snapshot, plugins);
  const { nodes } = snapshot;
  const { startOffset, cache, candidates = defaultCandidates } = search;
  const enough = Math.max(candidates.minAbsolute, Math.floor((nodes.length * candidates.minPercentage) / 100));
  // What budgets allow changes without the nodes.
  const seen = budgets.length === 0 ? cache?.about(known)?.plans : undefined;
  const plans: PreemptionPlan[] = [];
  const isEnough = (): boolean => plans.length >= enough && plans.some(({ violations }) => violations === 0);
  for (let looked = 0; looked < nodes.length && !isEnough(); looked++) {
    const node = nodes[(startOffset + looked) % nodes.length] as NodeInfo;
    if (rejections.get(node.name)?.isResolvable !== true) continue;
    const isKept = snapshot.nominated?.has(node.name) === true;
    const plan = cached(isKept ? undefined : seen, node, () => chooseVictims(known, node, budgets));
    if (plan !== undefined) plans.push(plan);
  }
  return plans;
}

/** Why evicting from the node does not help, in upstream's words. */
function obstaclesOn(known: Filters, node: NodeInfo): readonly string[] {
  const own = priorityOf(known.pod.pod);
  const lesser = node.pods.filter((placed) => priorityOf(placed.pod) < own);
  if (lesser.length === 0) return ["No preemption victims found for incoming pod"];
  const supposed = lesser.reduce((filters, placed) => supposePod(filters, placed, node, -1), known);
  const rest = node.pods.filter((placed) => priorityOf(placed.pod) >= own);
  return rejectionBesideNominated(supposed, withPods(node, rest))?.reasons ?? [];
}

/** The reasons of all nodes, for a pod that preemption cannot help. */
export function preemptionFailures(
  pod: PlacedPod,
  snapshot: NodeSnapshot,
  rejections: ReadonlyMap<string, Rejection>,
  plugins: readonly Plugin[],
): string[] {
  const known = prepareFilters(pod, snapshot, plugins);
  return snapshot.nodes.flatMap((node) =>
    rejections.get(node.name)?.isResolvable === true ? obstaclesOn(known, node) : ["Preemption is not helpful for scheduling"],
  );
}

/** The least important pods of a node whose going makes room; undefined: no set of them does. */
function chooseVictims(known: Filters, node: NodeInfo, budgets: readonly policyv1.PodDisruptionBudget[]): PreemptionPlan | undefined {
  const own = priorityOf(known.pod.pod);
  const candidates = node.pods.filter((placed) => priorityOf(placed.pod) < own).sort(mostImportantFirst);
  if (candidates.length === 0) return undefined;
  let [rest, supposed] = [
    withPods(
      node,
      node.pods.filter((placed) => priorityOf(placed.pod) >= own),
    ),
    known,
  ];
  for (const candidate of candidates) supposed = supposePod(supposed, candidate, node, -1);
  if (rejectionBesideNominated(supposed, rest) !== undefined) return undefined;
  // The protected and then the most important are spared first, as long as the pod still fits beside them.
  const guarded = budgets.length === 0 ? new Set<PlacedPod>() : protectedPods(candidates, budgets);
  const victims: PlacedPod[] = [];
  for (const candidate of [...candidates.filter((placed) => guarded.has(placed)), ...candidates.filter((placed) => !guarded.has(placed))]) {
    const beside = supposePod(supposed, candidate, node, 1);
    const filled = withPod(rest, candidate);
    if (rejectionBesideNominated(beside, filled) === undefined) [rest, supposed] = [filled, beside];
    else victims.push(candidate);
  }
  return {
    node: node.name,
    victims: victims.sort(mostImportantFirst).map((victim) => victim.pod),
    violations: victims.filter((victim) => guarded.has(victim)).length,
  };
}

/** Those whose going, after the ones before them, would break a budget. */
function protectedPods(pods: readonly PlacedPod[], budgets: readonly policyv1.PodDisruptionBudget[]): Set<PlacedPod> {
  const guarded = new Set<PlacedPod>();
  for (const { metadata, spec, status } of budgets) {
    const selector = compileLabelSelector(spec?.selector);
    let allowed = status?.disruptionsAllowed ?? 0;
    if (selector.isEverything) continue;
    for (const placed of pods) {
      const { name = "", namespace, labels = {} } = placed.pod.metadata ?? {};
      if (Object.keys(labels).length === 0) continue;
      // One that the budget has given up already costs nothing more.
      if (namespace !== metadata?.namespace || !selector.matches(labels) || name in (status?.disruptedPods ?? {})) continue;
      allowed -= 1;
      if (allowed < 0) guarded.add(placed);
    }
  }
  return guarded;
}

function mostImportantFirst(a: PlacedPod, b: PlacedPod): number {
  return priorityOf(b.pod) - priorityOf(a.pod) || compareStrings(startOf(a.pod), startOf(b.pod));
}

/** Comparable as text; pods that have not started yet count as the latest. */
function startOf(pod: corev1.Pod): string {
  return pod.status?.startTime ?? "9999";
}

function comparePlans(a: PreemptionPlan, b: PreemptionPlan): number {
  const highest = (plan: PreemptionPlan): number => Math.max(...plan.victims.map(priorityOf));
  const sum = (plan: PreemptionPlan): number => plan.victims.reduce((total, victim) => total + priorityOf(victim) + 2 ** 31, 0);
  const earliest = (plan: PreemptionPlan): string =>
    plan.victims
      .filter((victim) => priorityOf(victim) === highest(plan))
      .map(startOf)
      .reduce((first, start) => (start < first ? start : first));
  const byAge = earliest(a) === earliest(b) ? 0 : earliest(a) > earliest(b) ? -1 : 1;
  return (
    a.violations - b.violations ||
    highest(a) - highest(b) ||
    sum(a) - sum(b) ||
    a.victims.length - b.victims.length ||
    byAge ||
    (a.node < b.node ? -1 : 1)
  );
}
