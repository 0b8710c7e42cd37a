// What the checkers read from objects, by rules written down here once more: those of the product are what is being tested.
import type { KubeObject } from "@lenj/client";
import type { appsv1, corev1 } from "@lenj/proto/k8s";

export const ownerOf = (object: KubeObject): { readonly kind: string; readonly uid: string; readonly name: string } | undefined => {
  const owner = object.metadata?.ownerReferences?.find(({ controller }) => controller === true);
  return owner === undefined ? undefined : { kind: owner.kind ?? "", uid: owner.uid ?? "", name: owner.name ?? "" };
};

export const isGoing = (object: KubeObject): boolean => object.metadata?.deletionTimestamp !== undefined;

/** Neither going nor at its end. */
export const isActive = (pod: corev1.Pod): boolean => !isGoing(pod) && !isOver(pod);

export const isOver = ({ status }: corev1.Pod): boolean => status?.phase === "Succeeded" || status?.phase === "Failed";

export const isReady = ({ status }: corev1.Pod): boolean =>
  status?.conditions?.some(({ type, status: value }) => type === "Ready" && value === "True") === true;

export const replicasOf = ({ spec }: appsv1.Deployment | appsv1.ReplicaSet): number => spec?.replicas ?? 1;

/** Rounded up for a surge, down for what may be missing. */
export function amountOf(value: number | string | undefined, total: number, round: (value: number) => number): number {
  if (typeof value === "number") return value;
  return round((Number.parseInt(value ?? "25%", 10) * total) / 100);
}
