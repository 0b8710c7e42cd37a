// The volume filters a second time; see plain-rules.ts. The random claims ask for what every random volume has, so that only class,
// place and being taken decide.
import type { corev1 } from "@lenj/proto/k8s";
import { admitsNode, type Situation } from "./plain-rules.js";

const zone = "topology.kubernetes.io/zone";
const claimNames = ({ spec }: corev1.Pod): string[] => (spec?.volumes ?? []).flatMap((one) => one.persistentVolumeClaim?.claimName ?? []);
const isBound = ({ metadata }: corev1.PersistentVolumeClaim): boolean =>
  metadata?.annotations?.["pv.kubernetes.io/bind-completed"] === "yes";

function claimsOf(pod: corev1.Pod, { cluster }: Situation): (corev1.PersistentVolumeClaim | string)[] {
  const { namespace } = pod.metadata ?? {};
  return claimNames(pod).map(
    (name) => cluster.claims.find(({ metadata }) => metadata?.name === name && metadata.namespace === namespace) ?? name,
  );
}

/** Why the pod can run nowhere. */
export function podWideProblem(pod: corev1.Pod, now: Situation): string | undefined {
  const claims = claimsOf(pod, now);
  const missing = claims.find((claim) => typeof claim === "string");
  if (missing !== undefined) return `persistentvolumeclaim ${JSON.stringify(missing)} not found`;
  for (const claim of claims as corev1.PersistentVolumeClaim[])
    if (!isBound(claim) && claim.spec?.storageClassName === "early") return "pod has unbound immediate PersistentVolumeClaims";
  for (const { spec } of claims as corev1.PersistentVolumeClaim[])
    if (spec?.volumeName === "gone") return 'persistentvolume "gone" not found';
  return undefined;
}

/** What each plugin has against the node; the pod has no problem everywhere. */
export function volumeRefusals(pod: corev1.Pod, node: corev1.Node, now: Situation): Record<string, readonly string[]> {
  const { cluster } = now;
  const claims = claimsOf(pod, now) as corev1.PersistentVolumeClaim[];
  const alone = claims.filter(({ spec }) => spec?.accessModes?.includes("ReadWriteOncePod")).map(({ metadata }) => metadata?.name ?? "");
  const others = cluster.nodes.flatMap(({ metadata }) => now.podsOn(metadata?.name ?? ""));
  const isShared = others.some(
    (other) => other.metadata?.namespace === pod.metadata?.namespace && claimNames(other).some((name) => alone.includes(name)),
  );
  const bound = claims.filter(isBound).map(({ spec }) => cluster.volumes.find(({ metadata }) => metadata?.name === spec?.volumeName));
  const isReachable = (volume: corev1.PersistentVolume | undefined): boolean => {
    const terms = volume?.spec?.nodeAffinity?.required?.nodeSelectorTerms;
    return terms === undefined || terms.some((term) => admitsNode(term, node));
  };
  const nodeZone = node.metadata?.labels?.[zone];
  const isElsewhere = bound.some((volume) => {
    const zones = volume?.metadata?.labels?.[zone];
    return nodeZone !== undefined && zones !== undefined && !zones.split("__").includes(nodeZone);
  });
  const free = cluster.volumes.filter((volume) => volume.spec?.claimRef === undefined && isReachable(volume));
  const isServed = claims
    .filter((claim) => !isBound(claim))
    .every(({ spec }, _, waiting) => {
      const sameClass = waiting.filter((other) => other.spec?.storageClassName === spec?.storageClassName).length;
      if (free.filter((volume) => volume.spec?.storageClassName === spec?.storageClassName).length >= sameClass) return true;
      return spec?.storageClassName === "made" && (nodeZone === "a" || nodeZone === "b");
    });
  const conflicts = [
    ...(bound.every(isReachable) ? [] : ["node(s) didn't match PersistentVolume's node affinity"]),
    ...(isServed ? [] : ["node(s) didn't find available persistent volumes to bind"]),
  ];
  return {
    ...(isShared && {
      VolumeRestrictions: [
        "node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod",
      ],
    }),
    ...(conflicts.length > 0 && { VolumeBinding: conflicts }),
    ...(isElsewhere && { VolumeZone: ["node(s) had no available volume zone"] }),
  };
}
