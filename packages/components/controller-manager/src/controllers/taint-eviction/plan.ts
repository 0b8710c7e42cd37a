// Whether and when a pod has to leave a tainted node. Pure.
//
// TE1. The shortest of the tolerations that are used counts, from when this process first sees the pod and the taint together. A restart
//      therefore starts the wait again, whatever the taint's timeAdded says.
// TE2. A deadline stays as it is while any wait applies, even if the taints or the tolerations change.
// Source: pkg/controller/tainteviction/taint_eviction.go.
import { tolerates } from "@lenj/api/node-selection";
import { formatTime } from "@lenj/apimachinery";
import { defined } from "@lenj/base";
import { objectName, parseObjectName, resources } from "@lenj/client";
import type { Action, Plan, PlannedEvent } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";

export interface ObservedPodOnNode {
  readonly object: corev1.Pod;
  /** Those of its node. */
  readonly taints: readonly corev1.Taint[];
  /** When the pod is to be evicted; undefined: nothing waits. */
  readonly deadlineMs: number | undefined;
  readonly nowMs: number;
}

export interface TaintPlan extends Plan {
  /** To be observed again; undefined: no wait applies. */
  readonly deadlineMs: number | undefined;
}

export function planTaintEviction(observed: ObservedPodOnNode): TaintPlan {
  const { object: pod, nowMs } = observed;
  const used = usedTolerations(pod.spec?.tolerations ?? [], observed.taints);
  const cancellations = (observed.deadlineMs ?? 0) > nowMs ? [cancellation(pod)] : [];
  if (used === undefined) {
    const plan = evict(pod, "it does not tolerate a NoExecute taint of its node", nowMs);
    return { ...plan, events: [...cancellations, ...(plan.events ?? [])] };
  }
  const bounds = used.flatMap(({ tolerationSeconds }) => tolerationSeconds ?? []);
  if (bounds.length === 0) return { deadlineMs: undefined, events: cancellations };
  const seconds = Math.max(0, Math.min(...bounds));
  const deadlineMs = observed.deadlineMs ?? nowMs + seconds * 1_000;
  if (deadlineMs > nowMs) return { deadlineMs, requeueAfterMs: deadlineMs - nowMs };
  // The deadline is kept, so that a failed eviction is retried without another wait.
  return { ...evict(pod, `it tolerates the taints of its node for ${seconds} s, which have passed`, nowMs), deadlineMs };
}

export const cancellation = (pod: corev1.Pod): PlannedEvent => eventAbout(pod, "Cancelling deletion of");

/** As upstream, it names the pod without its UID, so `kubectl describe` does not show it. */
function eventAbout(pod: corev1.Pod, verb: string): PlannedEvent {
  const about = { apiVersion: "v1", kind: "Pod", object: { metadata: parseObjectName(objectName(pod)) } };
  return { about, type: "Normal", reason: "TaintManagerEviction", message: `${verb} Pod ${objectName(pod)}` };
}

/** The first toleration that fits each NoExecute taint; undefined: one has none. */
function usedTolerations(tolerations: readonly corev1.Toleration[], taints: readonly corev1.Taint[]): corev1.Toleration[] | undefined {
  const used: corev1.Toleration[] = [];
  for (const taint of taints.filter(({ effect }) => effect === "NoExecute")) {
    const toleration = tolerations.find((candidate) => tolerates(candidate, taint));
    if (toleration === undefined) return undefined;
    used.push(toleration);
  }
  return used;
}

function evict(pod: corev1.Pod, because: string, nowMs: number): TaintPlan {
  const cause = {
    reason: "DeletionByTaintManager",
    message: "Taint manager: deleting due to NoExecute taint",
    ...defined({ observedGeneration: pod.metadata?.generation }),
  };
  const isMarked = pod.status?.conditions?.some(
    ({ type, status, reason }) => type === "DisruptionTarget" && status === "True" && reason === cause.reason,
  );
  if (isMarked === true && pod.metadata?.deletionTimestamp !== undefined) return { deadlineMs: undefined };
  const [mark, remove] = evictionActions(pod, because, cause, nowMs);
  return {
    deadlineMs: undefined,
    actions: isMarked === true ? [remove] : [mark, remove],
    events: [eventAbout(pod, "Marking for deletion")],
  };
}

/** Marks the pod as disrupted, and then deletes it. */
export function evictionActions(
  pod: corev1.Pod,
  because: string,
  cause: Pick<corev1.PodCondition, "reason" | "message" | "observedGeneration">,
  nowMs: number,
): [mark: Action, remove: Action] {
  const condition: corev1.PodCondition = {
    type: "DisruptionTarget",
    status: "True",
    ...cause,
    lastTransitionTime: formatTime(nowMs),
  };
  const target = { resource: resources.pods, object: pod, because } as const;
  return [
    { ...target, verb: "patch", type: "strategic", subresource: "status", body: { status: { conditions: [condition] } } },
    { ...target, verb: "delete" },
  ];
}
