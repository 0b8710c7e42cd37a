// A workload adopts the objects without a controller that match its selector, and they would then be deleted with the run. Pure.
import { compileLabelMap, compileLabelSelector } from "@lenj/apimachinery";
import { type KubeObject, objectName } from "@lenj/client";
import type { appsv1, corev1 } from "@lenj/proto/k8s";

export type Orphans = Readonly<Record<"pods" | "replicaSets" | "claims", readonly KubeObject[]>>;

export const isOrphan = ({ metadata }: KubeObject): boolean =>
  !metadata?.deletionTimestamp && !metadata?.ownerReferences?.some(({ controller }) => controller);

/** A name without its ordinal. */
const stemOf = (name = ""): string => /^(.*)-\d+$/.exec(name)?.[1] ?? "";

function candidatesOf({ apiVersion, kind = "", metadata }: KubeObject, { pods, replicaSets }: Orphans): readonly KubeObject[] {
  if (apiVersion !== "apps/v1" && kind !== "ReplicationController") return [];
  if (kind === "StatefulSet") return pods.filter((pod) => stemOf(pod.metadata?.name) === metadata?.name);
  return kind === "Deployment" ? replicaSets : pods;
}

function findClaim({ kind, metadata, spec }: appsv1.StatefulSet, { claims }: Orphans): KubeObject | undefined {
  if (kind !== "StatefulSet" || spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted !== "Delete") return undefined;
  const stems = spec.volumeClaimTemplates?.map((one) => `${metadata?.namespace}/${one.metadata?.name}-${metadata?.name}`);
  return claims.find((claim) => stems?.includes(stemOf(objectName(claim))));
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
    const claim = findClaim(owner as appsv1.StatefulSet, orphans);
    const describe = (kind: string, object: KubeObject, remedy: string): string =>
      `${owner.kind} ${objectName(owner)} would adopt the existing ${kind} ${objectName(object)}, which could then be deleted. ${remedy}, or use another namespace.`;
    if (adopted) return describe(owner.kind === "Deployment" ? "ReplicaSet" : "pod", adopted, "Change its labels");
    if (claim) return describe("PVC", claim, "Set `whenDeleted: Retain`");
  }
  return undefined;
}
