// What a pod's status means to controllers. Source: pkg/api/v1/pod, pkg/controller/controller_utils.go.
import { isPodFinished } from "@lenj/client/object-state";
import type { corev1 } from "@lenj/proto/k8s";

/** Neither finished nor being deleted. */
export function isPodActive(pod: corev1.Pod): boolean {
  return !isPodFinished(pod) && pod.metadata?.deletionTimestamp === undefined;
}

/** Of the init containers that keep running. */
export function sidecarStatuses({ spec, status }: corev1.Pod): corev1.ContainerStatus[] {
  const isSidecar = ({ name }: corev1.ContainerStatus): boolean =>
    spec?.initContainers?.find((container) => container.name === name)?.restartPolicy === "Always";
  return (status?.initContainerStatuses ?? []).filter(isSidecar);
}

export function readyCondition(pod: corev1.Pod): corev1.PodCondition | undefined {
  return pod.status?.conditions?.find((condition) => condition.type === "Ready");
}

export function isPodReady(pod: corev1.Pod): boolean {
  return readyCondition(pod)?.status === "True";
}

/** Ready for at least `minReadySeconds`. */
export function isPodAvailable(pod: corev1.Pod, minReadySeconds: number, nowMs: number): boolean {
  return isPodReady(pod) && (minReadySeconds === 0 || availableAtMs(pod, minReadySeconds) <= nowMs);
}

/** When a ready pod becomes available. */
export function availableAtMs(pod: corev1.Pod, minReadySeconds: number): number {
  const since = readyCondition(pod)?.lastTransitionTime;
  return since === undefined ? Number.POSITIVE_INFINITY : Date.parse(since) + minReadySeconds * 1000;
}

/** When the next of these pods becomes available: no event tells. Undefined: none is on its way. */
export function nextAvailableInMs(pods: readonly corev1.Pod[], minReadySeconds: number, nowMs: number): number | undefined {
  if (minReadySeconds === 0) return undefined;
  const waiting = pods.filter((pod) => isPodReady(pod) && !isPodAvailable(pod, minReadySeconds, nowMs));
  if (waiting.length === 0) return undefined;
  return Math.max(1, Math.min(...waiting.map((pod) => availableAtMs(pod, minReadySeconds))) - nowMs);
}
