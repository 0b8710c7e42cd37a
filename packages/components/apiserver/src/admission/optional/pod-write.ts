import type { corev1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../../auth/ports.js";
import type { AdmissionAttributes } from "../ports.js";

export type Pod = KubeObject & corev1.Pod;

/** The pod that a write is about; undefined for its subresources and for everything else. */
export function podOf({ resource, subresource, object }: AdmissionAttributes): Pod | undefined {
  return resource.group === "" && resource.resource === "pods" && subresource === "" ? (object as Pod | undefined) : undefined;
}

export const isMadeOrChanged = (operation: AdmissionAttributes["operation"]): boolean => operation === "CREATE" || operation === "UPDATE";

/** Of all kinds, with where each stands. */
export function containersOf({ spec }: Pod): { readonly path: string; readonly container: corev1.Container }[] {
  const lists = ["initContainers", "containers", "ephemeralContainers"] as const;
  return lists.flatMap((list) =>
    ((spec?.[list] ?? []) as corev1.Container[]).map((container, i) => ({ path: `spec.${list}[${i}]`, container })),
  );
}
