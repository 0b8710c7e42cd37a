// The status of a StatefulSet. Source: pkg/controller/statefulset/stateful_set_control.go computeReplicaStatus, completeRollingUpdate.
import { type Emulation, hasChange } from "@lenj/component-base/emulation";
import { isSameStatus } from "@lenj/controller-runtime";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { isPodAvailable, isPodReady } from "../../core/pod-state.js";
import { REVISION_LABEL } from "../../core/template-revisions.js";
import { replicasOf } from "./identity.js";

export interface StatefulSetStatusInput {
  readonly set: appsv1.StatefulSet;
  readonly pods: readonly corev1.Pod[];
  /** Names of revisions. */
  readonly current: string;
  readonly update: string;
  /** Pods that were just deleted to be updated. */
  readonly replaced: number;
  readonly emulation: Emulation;
  readonly nowMs: number;
}

/** Undefined: unchanged. */
export function statefulSetStatus(input: StatefulSetStatusInput): appsv1.StatefulSetStatus | undefined {
  const { set, pods, current, update, replaced, emulation, nowMs } = input;
  const wanted = replicasOf(set);
  const staying = pods.filter((pod) => pod.metadata?.deletionTimestamp === undefined);
  const countAt = (revision: string): number => staying.filter((pod) => pod.metadata?.labels?.[REVISION_LABEL] === revision).length;
  const ready = pods.filter(isRunningAndReady);
  const updatedReplicas = countAt(update);
  const isComplete =
    (hasChange("onDeleteUpdatesComplete", emulation) || set.spec?.updateStrategy?.type !== "OnDelete") &&
    [updatedReplicas, ready.length, pods.length].every((count) => count === wanted);
  const { conditions, ...known } = set.status ?? {};
  const status = {
    observedGeneration: set.metadata?.generation ?? 0,
    replicas: pods.length,
    readyReplicas: ready.length,
    availableReplicas: ready.filter((pod) => isPodAvailable(pod, set.spec?.minReadySeconds ?? 0, nowMs)).length,
    currentReplicas: isComplete ? updatedReplicas : Math.max(0, countAt(current) - replaced),
    updatedReplicas,
    currentRevision: isComplete ? update : current,
    updateRevision: update,
    collisionCount: set.status?.collisionCount ?? 0,
  };
  if (isSameStatus(known, status)) return undefined;
  return hasChange("statefulSetKeepsConditions", emulation) && conditions !== undefined ? { ...status, conditions } : status;
}

export function isRunningAndReady(pod: corev1.Pod): boolean {
  return pod.status?.phase === "Running" && isPodReady(pod);
}
