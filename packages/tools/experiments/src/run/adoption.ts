// A workload adopts the objects without a controller that match its selector, and they would then be deleted with the run. Pure.
import { compileLabelMap, compileLabelSelector } from "@lenj/apimachinery";
import { type KubeObject, objectName } from "@lenj/client";
import type { appsv1, corev1 } from "@lenj/proto/k8s";

export type Orphans = Readonly<Record<"pods" | "replicaSets", readonly KubeObject[]>>;

export const isOrphan = ({ metadata }: KubeObject): boolean =>
  !metadata?.deletionTimestamp && !metadata?.ownerReferences?.some(({ controller }) => controller);

function candidatesOf({ apiVersion, kind = "", metadata }: KubeObject, { pods, replicaSets }: Orphans): readonly KubeObject[] {
  if (apiVersion !== "apps/v1" && kind !== "ReplicationController") return [];
  if (kind === "StatefulSet") return pods.filter((pod) => /^(.*)-\d+$/.exec(pod.metadata?.name ?? "")?.[1] === metadata?.name);
  return kind === "Deployment" ? replicaSets : pods;
}

/** A sentence about the first object that one of `manifests` would adopt. */
export function findAdoption(manifests: readonly KubeObject[], orphans: Orphans): string | undefined {
  for (const owner of manifests) {
    const matches = ({ metadata }: KubeObject): boolean => {
      const { spec } = owner as corev1.ReplicationController;
      const selector =
        owner.kind === "ReplicationController"
          ? compileLabelMap(spec?.selector ?? spec?.template?.metadata?.labels)
          : compileLabelSelector((owner as appsv1.ReplicaSet).spec?.selector);
      return metadata?.namespace === owner.metadata?.namespace && selector.matches(metadata?.labels);
    };
    const adopted = candidatesOf(owner, orphans).find(matches);
    if (adopted === undefined) continue;
    const what = `${owner.kind === "Deployment" ? "ReplicaSet" : "pod"} ${objectName(adopted)}`;
    return `${owner.kind} ${objectName(owner)} would adopt the existing ${what}, which would then be deleted with the run. Change its labels, or use another namespace.`;
  }
  return undefined;
}
