import type { corev1 } from "@lenj/proto/k8s";

export const isNodeReady = (node: corev1.Node): boolean =>
  (node.status?.conditions ?? []).some((condition) => condition.type === "Ready" && condition.status === "True");
