// What clients read from pods, nodes and owner references.
import type { corev1, metav1 } from "@lenj/proto/k8s";
import type { KubeObject } from "./api-client.js";

export const isReady = (object: Pick<corev1.Pod | corev1.Node, "status"> | undefined): boolean =>
  object?.status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True") === true;

export const isPodFinished = ({ status }: corev1.Pod): boolean => status?.phase === "Succeeded" || status?.phase === "Failed";

/** Those that run as long as the pod does: its containers, and then its sidecars. */
export const lastingContainers = ({ spec }: corev1.Pod): corev1.Container[] => [
  ...(spec?.containers ?? []),
  ...(spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === "Always"),
];

/** The owner reference that has `controller: true`. */
export const controllerOf = ({ metadata }: KubeObject): metav1.OwnerReference | undefined =>
  metadata?.ownerReferences?.find(({ controller }) => controller === true);
