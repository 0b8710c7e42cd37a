// Which pod goes first when there are too many. Source: pkg/controller/controller_utils.go ActivePods, ActivePodsWithRanks.
import { compareStrings } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { isPodReady, readyCondition, sidecarStatuses } from "./pod-state.js";
import { parseTime } from "./time.js";

const DELETION_COST = "controller.kubernetes.io/pod-deletion-cost";
const phaseRank: Readonly<Record<string, number>> = { Pending: 0, Unknown: 1, Running: 2 };

/** The pod with the lower number goes first. */
type Rank = (pod: corev1.Pod) => number;
type Comparison = (a: corev1.Pod, b: corev1.Pod) => number;

const stages: readonly Rank[] = [
  (pod) => ((pod.spec?.nodeName ?? "") === "" ? 0 : 1),
  (pod) => phaseRank[pod.status?.phase ?? "Pending"] ?? 0,
  (pod) => (isPodReady(pod) ? 1 : 0),
];
const restarts: readonly Rank[] = [(pod) => -restartsMax(pod.status?.containerStatuses ?? []), (pod) => -restartsMax(sidecarStatuses(pod))];
/** A missing time counts as the latest. */
const timeOf = (text: string | undefined): number => parseTime(text) ?? Number.MAX_SAFE_INTEGER;
const readySince: Rank = (pod) => (isPodReady(pod) ? timeOf(readyCondition(pod)?.lastTransitionTime) : 0);
const createdAt: Rank = (pod) => timeOf(pod.metadata?.creationTimestamp);

function compareBy(ranks: readonly Rank[], a: corev1.Pod, b: corev1.Pod): number {
  for (const rank of ranks) {
    const difference = rank(a) - rank(b);
    if (difference !== 0) return difference;
  }
  return 0;
}

/** A Job's order: unscheduled, pending, not ready, lately ready, often restarted and young pods go first. */
export function compareByProgress(a: corev1.Pod, b: corev1.Pod): number {
  return compareBy(stages, a, b) || readySince(b) - readySince(a) || compareBy(restarts, a, b) || createdAt(b) - createdAt(a);
}

/**
 * A ReplicaSet's order: as a Job's, but cheap and crowded pods go before lately ready ones.
 * Ages are compared by power of two, so that pods of about one age are chosen by uid rather than by a second's difference.
 */
export function compareForDeletion(relatedPodsByNode: ReadonlyMap<string, number>, nowMs: number, ignoresCost = false): Comparison {
  const first: readonly Rank[] = [
    ...stages,
    ...(ignoresCost ? [] : [deletionCost]),
    (pod) => -(relatedPodsByNode.get(pod.spec?.nodeName ?? "") ?? 0),
  ];
  const byUID: Comparison = (a, b) => compareStrings(a.metadata?.uid ?? "", b.metadata?.uid ?? "");
  const byAge = (since: Rank, a: corev1.Pod, b: corev1.Pod): number =>
    since(a) === since(b) ? 0 : logarithmicAge(since(a), nowMs) - logarithmicAge(since(b), nowMs) || byUID(a, b);
  return (a, b) => compareBy(first, a, b) || byAge(readySince, a, b) || compareBy(restarts, a, b) || byAge(createdAt, a, b) || byUID(a, b);
}

function deletionCost(pod: corev1.Pod): number {
  const text = pod.metadata?.annotations?.[DELETION_COST] ?? "";
  return /^-?(0|[1-9]\d*)$/.test(text) ? Number(text) : 0;
}

function restartsMax(statuses: readonly corev1.ContainerStatus[]): number {
  return Math.max(0, ...statuses.map((status) => status.restartCount ?? 0));
}

/** Of nanoseconds, which sets the limits between two ages: 17, 34, 69 and 137 seconds, and so on. */
function logarithmicAge(sinceMs: number, nowMs: number): number {
  return nowMs <= sinceMs ? -1 : Math.floor(Math.log2((nowMs - sinceMs) * 1e6));
}
