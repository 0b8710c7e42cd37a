// Everything that is to do for a ReplicaSet or ReplicationController: claims, pods, status, and when to look again. Pure.
//
// RP1. The status counts what this step makes and takes away, so that it need not be written again when the cache shows it.
// Source: pkg/controller/replicaset/replica_set.go syncReplicaSet.
import { type KubeObject, resources } from "@lenj/client";
import { isPodFinished } from "@lenj/client/object-state";
import type { Action, ActionFailure, Plan } from "@lenj/controller-runtime";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { type Claims, claimActions, type OwnerKind } from "../../core/owner.js";
import { podFromTemplate } from "../../core/pod-from-template.js";
import { podCreation, podDeletion } from "../../core/pod-reports.js";
import { isPodActive, nextAvailableInMs } from "../../core/pod-state.js";
import { planReplicaSet } from "./plan.js";
import { type ReplicaSetStatusInput, replicaSetStatus } from "./status.js";

export interface ObservedReplicas {
  /** As stored. */
  readonly object: KubeObject;
  readonly kind: OwnerKind;
  /** The same in the shape of a ReplicaSet. */
  readonly replicaSet: appsv1.ReplicaSet;
  readonly claims: Claims<corev1.Pod>;
  readonly relatedPodsByNode: ReadonlyMap<string, number>;
  readonly nowMs: number;
}

export interface PodsPlan extends Plan {
  readonly status: (failure: ActionFailure | undefined, written?: readonly KubeObject[]) => appsv1.ReplicaSetStatus;
}

export function planPods(observed: ObservedReplicas): PodsPlan {
  const { object, kind, replicaSet, claims, nowMs } = observed;
  const pods = [...claims.owned, ...claims.adopt];
  const activePods = pods.filter(isPodActive);
  const terminatingPods = pods.filter((pod) => pod.metadata?.deletionTimestamp !== undefined && !isPodFinished(pod));
  const isLeaving = object.metadata?.deletionTimestamp !== undefined;
  const step = isLeaving ? [] : podActions({ ...observed, activePods });
  const removed = new Set(step.flatMap((action) => (action.verb === "delete" ? [action.object as corev1.Pod] : [])));
  return {
    actions: [...claimActions(claims, object, { kind, resource: resources.pods }), ...step],
    status: (failure, written = []) => {
      const known = new Set(pods.map(({ metadata }) => metadata?.uid));
      const created = (written as readonly corev1.Pod[]).filter(({ metadata }) => !known.has(metadata?.uid));
      // Which of them are gone after a refusal only the cache will tell.
      const gone = failure === undefined ? removed : new Set<corev1.Pod>();
      return replicaSetStatus({
        replicaSet,
        nowMs,
        failure: failureOf(failure),
        activePods: [...activePods.filter((pod) => !gone.has(pod)), ...created],
        terminatingPods: [...terminatingPods, ...[...gone].filter(isEndingSlowly)],
      });
    },
    requeueAfterMs: nextAvailableInMs(activePods, replicaSet.spec?.minReadySeconds ?? 0, nowMs),
  };
}

/** Its kubelet has to let it end; others vanish when they are deleted. */
const isEndingSlowly = ({ spec }: corev1.Pod): boolean => Boolean(spec?.nodeName) && spec?.terminationGracePeriodSeconds !== 0;

function podActions(observed: ObservedReplicas & { readonly activePods: readonly corev1.Pod[] }): Action[] {
  const { object, kind, replicaSet } = observed;
  const step = planReplicaSet(observed);
  if (step === undefined) return [];
  const { because } = step;
  if (step.verb === "deletePods")
    return step.pods.map((pod) => ({ verb: "delete", resource: resources.pods, object: pod, because, report: podDeletion }));
  const pod = podFromTemplate(object, replicaSet.spec?.template ?? {}, kind);
  return Array.from({ length: step.count }, () => ({
    verb: "create",
    resource: resources.pods,
    object: pod,
    because,
    report: podCreation,
  }));
}

function failureOf(failure: ActionFailure | undefined): ReplicaSetStatusInput["failure"] {
  const reason = failure?.action.report?.failed?.reason;
  return reason === "FailedCreate" || reason === "FailedDelete" ? { reason, message: failure?.error.message ?? "" } : undefined;
}
