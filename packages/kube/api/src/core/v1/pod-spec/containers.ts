import type { FieldPath } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";

/** Containers of all three kinds, each with its place below the spec's `path`. */
export function placedContainers(spec: corev1.PodSpec, path: FieldPath): { container: corev1.Container; at: FieldPath }[] {
  return (["initContainers", "containers", "ephemeralContainers"] as const).flatMap((field) =>
    (spec[field] ?? []).map((container, position) => ({ container, at: path.child(field).index(position) })),
  );
}
