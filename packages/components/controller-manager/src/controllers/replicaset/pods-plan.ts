// Everything that is to do for a ReplicaSet or ReplicationController: claims, pods, status, and when to look again. Pure.
//
// RP1. The status counts the pods that were observed, so `observedGeneration` is current before `replicas` is.
// Source: pkg/controller/replicaset/replica_set.go syncReplicaSet.
import { isNamespaceTerminating, type KubeObject, resources } from "@lenj/client";
import { isPodFinished } from "@lenj/client/object-state";
import type { Action, ActionFailure, Plan } from "@lenj/controller-runtime";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { type Claims, claimActions, type OwnerKind } from "../../core/owner.js";
import { podFromTemplate } from "../../core/pod-from-template.js";
import { lacksLabels, NO_LABELS, podCreation, podDeletion } from "../../core/pod-reports.js";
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
  readonly ignoresCost: boolean;
  readonly nowMs: number;
}

export interface PodsPlan extends Plan {
  readonly status: (failure: ActionFailure | undefined) => appsv1.ReplicaSetStatus;
}

export function planPods(observed: ObservedReplicas): PodsPlan {
  const { object, kind, replicaSet, claims, nowMs } = observed;
  const pods = [...claims.owned, ...claims.adopt];
  const activePods = pods.filter(isPodActive);
  const terminatingPods = pods.filter((pod) => pod.metadata?.deletionTimestamp !== undefined && !isPodFinished(pod));
  const isLeaving = object.metadata?.deletionTimestamp !== undefined;
  const step = isLeaving ? [] : podActions({ ...observed, activePods });
  // A pod that has ended or is being deleted keeps its owner, whatever its labels are.
  const claiming = claimActions({ ...claims, release: claims.release.filter(isPodActive) }, object, { kind, resource: resources.pods });
  const refusal = step.some(lacksLabels) ? ({ reason: "FailedCreate", message: NO_LABELS } as const) : undefined;
  return {
    actions: [...claiming, ...(refusal ? [] : step)],
    ...(refusal && { problem: NO_LABELS }),
    status: (failure) => replicaSetStatus({ replicaSet, nowMs, failure: refusal ?? failureOf(failure), activePods, terminatingPods }),
    requeueAfterMs: nextAvailableInMs(activePods, replicaSet.spec?.minReadySeconds ?? 0, nowMs),
  };
}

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
  if (isNamespaceTerminating(failure?.error)) return undefined;
  const reason = failure?.action.report?.failed?.reason;
  const message = failure?.error.message ?? "";
  if (reason === "FailedDelete") return { reason, message: `unable to delete pods: ${message}` };
  return reason === "FailedCreate" ? { reason, message } : undefined;
}
