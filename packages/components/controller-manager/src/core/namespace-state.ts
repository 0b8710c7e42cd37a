import type { corev1 } from "@lenj/proto/k8s";

/** Something can be made in it. */
export function isNamespaceActive({ metadata, status }: corev1.Namespace): boolean {
  return status?.phase !== "Terminating" && metadata?.deletionTimestamp === undefined;
}
