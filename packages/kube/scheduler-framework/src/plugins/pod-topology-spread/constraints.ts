// Topology spread constraints, ready to be counted.
import { findUntolerated, matchesRequiredAffinity } from "@lenj/api/node-selection";
import { compileLabelSelector, type Selector } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { familiesIn, type NodeInfo, type NodeSnapshot, nodeStatsOf, type PlacedPod } from "../../core/node-snapshot.js";
import { type PodFamily, sumCounts } from "../../core/pod-families.js";

export interface Constraint {
  readonly topologyKey: string;
  readonly maxSkew: number;
  readonly minDomains: number;
  readonly selector: Selector;
  readonly honoursAffinity: boolean;
  readonly honoursTaints: boolean;
}

export interface DomainCounts {
  /** Pods of the selection by domain; those without any may be missing. */
  readonly counts: ReadonlyMap<string, number>;
  /** How many domains there are, those without pods included. */
  readonly domains: number;
}

export function compileConstraints(pod: corev1.Pod, constraints: readonly corev1.TopologySpreadConstraint[]): Constraint[] {
  return constraints.map((constraint) => {
    const byKey = (constraint.matchLabelKeys ?? []).flatMap((key) => {
      const value = pod.metadata?.labels?.[key];
      return typeof value !== "string" ? [] : [{ key, operator: "In" as const, values: [value] }];
    });
    const { labelSelector } = constraint;
    const selector =
      labelSelector === undefined || byKey.length === 0
        ? labelSelector
        : { ...labelSelector, matchExpressions: [...(labelSelector.matchExpressions ?? []), ...byKey] };
    return {
      topologyKey: constraint.topologyKey ?? "",
      maxSkew: constraint.maxSkew ?? 1,
      minDomains: constraint.minDomains ?? 1,
      selector: compileLabelSelector(selector as never),
      honoursAffinity: constraint.nodeAffinityPolicy !== "Ignore",
      honoursTaints: constraint.nodeTaintsPolicy === "Honor",
    };
  });
}

/** Nodes that lack one of `keys`, or that the pod could not use anyway, do not count. */
export function countDomains(pod: corev1.Pod, constraint: Constraint, keys: readonly string[], snapshot: NodeSnapshot): DomainCounts {
  const { topologyKey } = constraint;
  const families = selectedFamilies(pod, constraint, snapshot);
  const nodeStats = nodeStatsOf(snapshot);
  if (!constraint.honoursTaints && !(constraint.honoursAffinity && isChoosy(pod)) && nodeStats.haveAll(keys))
    return { counts: sumCounts(families.map((family) => family.domains(topologyKey))), domains: nodeStats.domains(topologyKey).size };
  const domainOf = new Map<string, string>();
  for (const node of snapshot.nodes) {
    const value = node.labels[topologyKey];
    if (value !== undefined && countsNode(pod, constraint, keys, node)) domainOf.set(node.name, value);
  }
  return { counts: countWithin(families, domainOf), domains: new Set(domainOf.values()).size };
}

const selectedFamilies = (pod: corev1.Pod, constraint: Constraint, snapshot: NodeSnapshot): PodFamily[] =>
  [...familiesIn(snapshot).all()].filter(({ example }) => isSelected(pod, constraint, example));

/** Pods of the selection by the name of their node. */
export const countByNode = (pod: corev1.Pod, constraint: Constraint, snapshot: NodeSnapshot): ReadonlyMap<string, number> =>
  sumCounts(selectedFamilies(pod, constraint, snapshot).map(({ nodes }) => nodes));

function countWithin(families: readonly PodFamily[], domainOf: ReadonlyMap<string, string>): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { nodes } of families)
    for (const [node, count] of nodes) {
      const domain = domainOf.get(node);
      if (domain !== undefined) counts.set(domain, (counts.get(domain) ?? 0) + count);
    }
  return counts;
}

/** Whether a pod on the node would be counted. */
export function countsPod(pod: corev1.Pod, constraint: Constraint, keys: readonly string[], node: NodeInfo, other: PlacedPod): boolean {
  return isSelected(pod, constraint, other.pod) && countsNode(pod, constraint, keys, node);
}

/** A selector that asks for nothing counts nobody. */
function isSelected({ metadata }: corev1.Pod, { selector }: Constraint, other: corev1.Pod): boolean {
  const { namespace, deletionTimestamp, labels } = other.metadata ?? {};
  return namespace === metadata?.namespace && deletionTimestamp === undefined && !selector.isEverything && selector.matches(labels ?? {});
}

function countsNode(pod: corev1.Pod, { honoursAffinity, honoursTaints }: Constraint, keys: readonly string[], node: NodeInfo): boolean {
  if (!keys.every((key) => node.labels[key] !== undefined)) return false;
  if (honoursAffinity && !matchesRequiredAffinity(pod.spec ?? {}, node)) return false;
  return !honoursTaints || findUntolerated(node.taints, pod.spec?.tolerations ?? [], ["NoSchedule", "NoExecute"]) === undefined;
}

const isChoosy = ({ spec }: corev1.Pod): boolean =>
  spec?.nodeSelector !== undefined || spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution !== undefined;

/** For pods that say nothing themselves but belong to a workload or a Service: spread softly over hosts and zones. */
export const systemDefaults: readonly corev1.TopologySpreadConstraint[] = [
  { topologyKey: "kubernetes.io/hostname", maxSkew: 3, whenUnsatisfiable: "ScheduleAnyway" },
  { topologyKey: "topology.kubernetes.io/zone", maxSkew: 5, whenUnsatisfiable: "ScheduleAnyway" },
];

/** Default constraints count the pods that the pod's Services and its workload all select. */
export function withOwnSelector(
  defaults: readonly corev1.TopologySpreadConstraint[],
  pod: corev1.Pod,
  snapshot: Pick<NodeSnapshot, "ownerSelector" | "services">,
): readonly corev1.TopologySpreadConstraint[] {
  if (defaults.length === 0) return [];
  const { namespace = "", labels = {} } = pod.metadata ?? {};
  const served = (snapshot.services?.(namespace) ?? [])
    .map(({ spec }) => Object.entries(spec?.selector ?? {}))
    .filter((selector) => selector.every(([key, value]) => labels[key] === value));
  const { matchLabels: own, matchExpressions = [] } = snapshot.ownerSelector?.(pod) ?? {};
  const matchLabels = { ...Object.fromEntries(served.flat()), ...own };
  if (Object.keys(matchLabels).length + matchExpressions.length === 0) return [];
  return defaults.map((constraint) => ({ ...constraint, matchLabelKeys: [], labelSelector: { matchLabels, matchExpressions } }));
}
