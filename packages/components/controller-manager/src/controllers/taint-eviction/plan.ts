// Whether and when a pod has to leave a tainted node. Pure.
//
// TE1. The shortest of the tolerations that are used counts, from when the wait began; other taints meanwhile do not begin it anew.
// TE2. The wait begins when the taint and the pod met: the taint's own time says it where there is one, so that it outlasts
//      a restart; else it is when they were first seen together.
// Source: pkg/controller/tainteviction/taint_eviction.go.
import { tolerates } from "@lenj/api/node-selection";
import { formatTime } from "@lenj/apimachinery";
import { objectName, resources } from "@lenj/client";
import type { Action, Plan } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import { parseTime } from "../../core/time.js";

export interface ObservedPodOnNode {
  readonly object: corev1.Pod;
  /** Those of its node. */
  readonly taints: readonly corev1.Taint[];
  /** When the wait for this pod began; undefined: nothing waits. */
  readonly waitsSinceMs: number | undefined;
  readonly nowMs: number;
}

export interface TaintPlan extends Plan {
  /** To be observed again; undefined: the pod may stay, or goes now. */
  readonly waitsSinceMs: number | undefined;
}

export function planTaintEviction(observed: ObservedPodOnNode): TaintPlan {
  const { object: pod, nowMs } = observed;
  const used = usedTolerations(pod.spec?.tolerations ?? [], observed.taints);
  if (used === undefined) return evict(pod, "it does not tolerate a NoExecute taint of its node", nowMs);
  const bounds = used.flatMap(({ toleration }) => toleration.tolerationSeconds ?? []);
  if (bounds.length === 0) {
    const message = `Cancelling deletion of Pod ${objectName(pod)}`;
    const isCancelled = observed.waitsSinceMs !== undefined;
    return { waitsSinceMs: undefined, events: isCancelled ? [{ type: "Normal", reason: "TaintManagerEviction", message }] : [] };
  }
  const seconds = Math.max(0, Math.min(...bounds));
  const waitsSinceMs = observed.waitsSinceMs ?? Math.min(...used.map(({ taint }) => metAtMs(pod, taint, nowMs)));
  const leftMs = waitsSinceMs + seconds * 1_000 - nowMs;
  if (leftMs <= 0) return evict(pod, `it tolerates the taints of its node for ${seconds} s, which have passed`, nowMs);
  return { waitsSinceMs, requeueAfterMs: leftMs };
}

/** The first toleration that fits each NoExecute taint; undefined: one has none. */
function usedTolerations(
  tolerations: readonly corev1.Toleration[],
  taints: readonly corev1.Taint[],
): { readonly taint: corev1.Taint; readonly toleration: corev1.Toleration }[] | undefined {
  const used: { taint: corev1.Taint; toleration: corev1.Toleration }[] = [];
  for (const taint of taints.filter(({ effect }) => effect === "NoExecute")) {
    const toleration = tolerations.find((candidate) => tolerates(candidate, taint));
    if (toleration === undefined) return undefined;
    used.push({ taint, toleration });
  }
  return used;
}

function metAtMs(pod: corev1.Pod, taint: corev1.Taint, nowMs: number): number {
  const addedAtMs = parseTime(taint.timeAdded);
  if (addedAtMs === undefined) return nowMs;
  const scheduled = pod.status?.conditions?.find(({ type }) => type === "PodScheduled")?.lastTransitionTime;
  return Math.min(nowMs, Math.max(addedAtMs, parseTime(scheduled ?? pod.metadata?.creationTimestamp) ?? nowMs));
}

function evict(pod: corev1.Pod, because: string, nowMs: number): TaintPlan {
  const cause = { reason: "DeletionByTaintManager", message: "Taint manager: deleting due to NoExecute taint" };
  const isMarked = pod.status?.conditions?.some(
    ({ type, status, reason }) => type === "DisruptionTarget" && status === "True" && reason === cause.reason,
  );
  const [mark, remove] = evictionActions(pod, because, cause, nowMs);
  return {
    waitsSinceMs: undefined,
    actions: isMarked === true ? [remove] : [mark, remove],
    events: [{ type: "Normal", reason: "TaintManagerEviction", message: `Marking for deletion Pod ${objectName(pod)}` }],
  };
}

/** Marks the pod as disrupted, and then deletes it. */
export function evictionActions(
  pod: corev1.Pod,
  because: string,
  cause: { readonly reason: string; readonly message: string },
  nowMs: number,
): [mark: Action, remove: Action] {
  const condition: corev1.PodCondition = { type: "DisruptionTarget", status: "True", ...cause, lastTransitionTime: formatTime(nowMs) };
  const target = { resource: resources.pods, object: pod, because } as const;
  return [
    { ...target, verb: "patch", type: "strategic", subresource: "status", body: { status: { conditions: [condition] } } },
    { ...target, verb: "delete" },
  ];
}
