import type { corev1 } from "@lenj/proto/k8s";

/** A condition keeps its place, and its time while its status stays. Source: pkg/api/pod/util.go UpdatePodCondition. */
export function withPodCondition(
  conditions: readonly corev1.PodCondition[] | undefined,
  next: corev1.PodCondition,
  now: string,
): corev1.PodCondition[] {
  const before = conditions?.find(({ type }) => type === next.type);
  const set = { ...next, lastTransitionTime: before?.status === next.status ? before.lastTransitionTime : now };
  return before === undefined ? [...(conditions ?? []), set] : (conditions ?? []).map((other) => (other === before ? set : other));
}
