// Which toleration says more than another. Source: pkg/util/tolerations.
import { semanticEqual } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";

/** Of two tolerations, one of which covers the other, the wider stays; of equal ones the first. */
export function mergedTolerations(all: readonly corev1.Toleration[]): corev1.Toleration[] {
  const merged: corev1.Toleration[] = [];
  for (const [position, candidate] of all.entries()) {
    const isCovered =
      merged.some((kept) => covers(kept, candidate)) ||
      all.slice(position + 1).some((later) => !semanticEqual(later, candidate) && covers(later, candidate));
    if (!isCovered) merged.push({ ...candidate });
  }
  return merged;
}

export function covers(wide: corev1.Toleration, narrow: corev1.Toleration): boolean {
  if (semanticEqual(wide, narrow)) return true;
  if ((wide.key ?? "") !== (narrow.key ?? "") && (wide.key || wide.operator !== "Exists")) return false;
  if ((wide.effect ?? "") !== (narrow.effect ?? "") && wide.effect) return false;
  const { tolerationSeconds } = wide;
  if (
    wide.effect === "NoExecute" &&
    tolerationSeconds !== undefined &&
    (narrow.tolerationSeconds ?? Number.POSITIVE_INFINITY) > tolerationSeconds
  )
    return false;
  if (wide.operator === "Exists") return true;
  return (wide.operator || "Equal") === "Equal" && narrow.operator === "Equal" && (narrow.value ?? "") === (wide.value ?? "");
}
