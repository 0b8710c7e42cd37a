// Which nodes get the new template now. Pure.
//
// DU1. Without surge old pods are deleted, so that at most maxUnavailable nodes are without a working pod. One that does not work goes at once.
// DU2. With surge new pods are made beside old ones that work, on at most maxSurge nodes at a time.
// Source: pkg/controller/daemon/update.go rollingUpdate.
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { resolveIntOrPercent } from "../../core/int-or-percent.js";
import { isPodAvailable } from "../../core/pod-state.js";
import type { NodeRules, NodeState } from "./nodes.js";

export interface UpdateStep {
  readonly surplus: readonly corev1.Pod[];
  /** Names of nodes that get a second pod. */
  readonly surge: readonly string[];
}

type UpdateRules = Pick<NodeRules, "isUpdated" | "minReadySeconds" | "nowMs">;

/** The pod of each kind on a node; undefined: there are several, which is to be put right first. */
interface Pair {
  readonly updated: corev1.Pod | undefined;
  readonly outdated: corev1.Pod | undefined;
}

export function surgeOf({ spec }: appsv1.DaemonSet, nodes: number): number {
  const { type, rollingUpdate } = spec?.updateStrategy ?? {};
  return type === "OnDelete" ? 0 : resolveIntOrPercent(rollingUpdate?.maxSurge, { total: nodes, roundUp: true, fallback: 0 });
}

export function planUpdate(set: appsv1.DaemonSet, all: readonly NodeState[], rules: UpdateRules): UpdateStep {
  const nodes = all.filter(({ fit, pods }) => fit.shouldRun || pods.length > 0);
  const wanted = nodes.filter(({ fit }) => fit.shouldRun).length;
  const maxSurge = surgeOf(set, wanted);
  if (maxSurge > 0) return planSurge(nodes, rules, { maxSurge, wanted });
  const { maxUnavailable } = set.spec?.updateStrategy?.rollingUpdate ?? {};
  const allowed = resolveIntOrPercent(maxUnavailable, { total: wanted, roundUp: true, fallback: 1 });
  return planReplacement(nodes, rules, allowed || Math.min(1, wanted));
}

function planReplacement(nodes: readonly NodeState[], rules: UpdateRules, maxUnavailable: number): UpdateStep {
  const broken: corev1.Pod[] = [];
  const working: corev1.Pod[] = [];
  let unavailable = 0;
  for (const { pods } of nodes) {
    const pair = pairOf(pods, rules);
    const only = pair?.updated === undefined ? pair?.outdated : pair.outdated === undefined ? pair.updated : undefined;
    const isWorking = only !== undefined && isAvailable(only, rules);
    if (!isWorking) unavailable += 1;
    if (only !== undefined && only === pair?.outdated) (isWorking ? working : broken).push(only);
  }
  return { surplus: [...broken, ...working.slice(0, Math.max(0, maxUnavailable - unavailable))], surge: [] };
}

function planSurge(
  nodes: readonly NodeState[],
  rules: UpdateRules,
  { maxSurge, wanted }: { readonly maxSurge: number; readonly wanted: number },
): UpdateStep {
  const surplus: corev1.Pod[] = [];
  const leaving: corev1.Pod[] = [];
  const atOnce: string[] = [];
  const candidates: string[] = [];
  let surging = 0;
  let available = 0;
  for (const { name, fit, pods } of nodes) {
    const pair = pairOf(pods, rules);
    if (pair === undefined) {
      surging += 1;
      continue;
    }
    const { updated, outdated } = pair;
    const counted = outdated ?? updated;
    if (counted !== undefined && isAvailable(counted, rules)) available += 1;
    if (outdated === undefined) continue;
    const isWorking = isAvailable(outdated, rules);
    if (updated !== undefined) {
      if (isAvailable(updated, rules)) surplus.push(outdated);
      else surging += 1;
    } else if (fit.shouldRun) (isWorking ? candidates : atOnce).push(name);
    else (isWorking ? leaving : surplus).push(outdated);
  }
  // What works on a node that is to have none stays until there are enough elsewhere.
  return {
    surplus: [...surplus, ...leaving.slice(0, Math.max(0, available - wanted))],
    surge: [...atOnce, ...candidates.slice(0, Math.max(0, maxSurge - surging))],
  };
}

function pairOf(pods: readonly corev1.Pod[], { isUpdated }: UpdateRules): Pair | undefined {
  const staying = pods.filter(({ metadata }) => metadata?.deletionTimestamp === undefined);
  const updated = staying.filter(isUpdated);
  const outdated = staying.filter((pod) => !isUpdated(pod));
  return updated.length > 1 || outdated.length > 1 ? undefined : { updated: updated[0], outdated: outdated[0] };
}

function isAvailable(pod: corev1.Pod, { minReadySeconds, nowMs }: UpdateRules): boolean {
  return isPodAvailable(pod, minReadySeconds, nowMs);
}
