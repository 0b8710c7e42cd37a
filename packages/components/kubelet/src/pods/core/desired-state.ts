// The parts of a Pod that are desired state for the kubelet. Upstream: checkAndUpdatePod in pkg/kubelet/config, NeedToReconcilePodReadiness.
import { getOrInsert } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";

/** Whether `after` asks for anything else than `before`. What the kubelet itself wrote into the status does not count. */
export function hasDesiredStateChanged(before: corev1.Pod, after: corev1.Pod): boolean {
  return textOf(before) !== textOf(after);
}

/** Each version of a pod is compared with the one before it and the one after it. */
const texts = new WeakMap<corev1.Pod, string>();

function textOf(pod: corev1.Pod): string {
  return getOrInsert(texts, pod, () => JSON.stringify(desiredStateOf(pod)));
}

function desiredStateOf(pod: corev1.Pod): unknown {
  const { resourceVersion: _version, managedFields: _fields, ...metadata } = pod.metadata ?? {};
  // Others report on these conditions, and the pod's readiness waits for them.
  const gates = (pod.spec?.readinessGates ?? []).map(
    (gate) => (pod.status?.conditions ?? []).find((condition) => condition.type === gate.conditionType)?.status,
  );
  return [metadata, pod.spec, gates];
}
