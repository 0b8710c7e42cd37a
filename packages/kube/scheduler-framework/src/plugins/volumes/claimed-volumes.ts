// What a pod's claims stand for, as volume plugins see them. Pure.
import { bindCompleted, claimNamesOf, ownerProblem, storageClassOf } from "@lenj/api/volume-matching";
import { Quantity } from "@lenj/apimachinery";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import type { VolumeView } from "../../core/node-snapshot.js";

export interface WaitingClaim {
  readonly claim: corev1.PersistentVolumeClaim;
  readonly storageClass: storagev1.StorageClass;
}

export interface ClaimedVolumes {
  /** Why the pod can run nowhere, as long as nothing changes. */
  readonly problem?: string;
  readonly claims: readonly corev1.PersistentVolumeClaim[];
  readonly bound: readonly corev1.PersistentVolume[];
  /** They are bound to something that the pod's node can reach. The smallest is first, and chooses first. */
  readonly waiting: readonly WaitingClaim[];
}

/** Without those of ephemeral volumes, which VolumeRestrictions and VolumeZone ignore. */
export const namedClaimsOf = ({ spec }: corev1.Pod): string[] =>
  (spec?.volumes ?? []).flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []);

/** Whether the pod has a volume for the claim, be it ephemeral. */
export const usesClaim = (pod: corev1.Pod, { metadata }: corev1.PersistentVolumeClaim = {}): boolean =>
  metadata?.namespace === pod.metadata?.namespace && claimNamesOf(pod).some(({ claim }) => claim === metadata?.name);

/** Whether the pod asks for the claim by its name. */
export const namesClaim = (pod: corev1.Pod, { metadata }: corev1.PersistentVolumeClaim = {}): boolean =>
  metadata?.namespace === pod.metadata?.namespace && namedClaimsOf(pod).includes(metadata?.name ?? "");

/** Undefined: the pod has no claims. */
export function readClaims(pod: corev1.Pod, view: VolumeView): ClaimedVolumes | undefined {
  const names = claimNamesOf(pod);
  if (names.length === 0) return undefined;
  const { namespace = "" } = pod.metadata ?? {};
  // Upstream's VolumeRestrictions runs first, and reports a missing claim before any other problem.
  const missing = namedClaimsOf(pod).find((name) => view.claim(namespace, name) === undefined);
  const claims: corev1.PersistentVolumeClaim[] = [];
  for (const { claim: name, isEphemeral } of missing === undefined ? names : [{ claim: missing, isEphemeral: false }]) {
    const claim = view.claim(namespace, name);
    const problem = problemOf(claim, name, isEphemeral) ?? (isEphemeral && claim !== undefined ? ownerProblem(claim, pod) : undefined);
    if (claim === undefined || problem !== undefined) return { ...(problem !== undefined && { problem }), claims, bound: [], waiting: [] };
    claims.push(claim);
  }
  return { claims, ...sortClaims(claims, view) };
}

export const requestOf = ({ spec }: corev1.PersistentVolumeClaim): Quantity =>
  Quantity.parse(spec?.resources?.requests?.["storage"] ?? "0");

/** Why the claim can be no pod's volume. */
function problemOf(claim: corev1.PersistentVolumeClaim | undefined, name: string, isEphemeral: boolean): string | undefined {
  const quoted = `persistentvolumeclaim ${JSON.stringify(name)}`;
  if (claim === undefined) return isEphemeral ? `waiting for ephemeral volume controller to create the ${quoted}` : `${quoted} not found`;
  if (claim.status?.phase === "Lost")
    return `${quoted} bound to non-existent persistentvolume ${JSON.stringify(claim.spec?.volumeName ?? "")}`;
  return claim.metadata?.deletionTimestamp === undefined ? undefined : `${quoted} is being deleted`;
}

/** Which of them have their volume, and which get it with the pod's node. */
function sortClaims(claims: readonly corev1.PersistentVolumeClaim[], view: VolumeView): Omit<ClaimedVolumes, "claims"> {
  const bound: corev1.PersistentVolume[] = [];
  const waiting: WaitingClaim[] = [];
  let [missing, isEarly]: [string | undefined, boolean] = [undefined, false];
  for (const claim of claims) {
    const storageClass = view.storageClass(storageClassOf(claim));
    const { volumeName } = claim.spec ?? {};
    if (volumeName && claim.metadata?.annotations?.[bindCompleted] !== undefined) {
      const volume = view.volume(volumeName);
      if (volume === undefined) missing ??= volumeName;
      else bound.push(volume);
    } else if (storageClass?.volumeBindingMode === "WaitForFirstConsumer" && !volumeName) waiting.push({ claim, storageClass });
    else isEarly = true;
  }
  waiting.sort((a, b) => requestOf(a.claim).compare(requestOf(b.claim)));
  if (isEarly) return { problem: "pod has unbound immediate PersistentVolumeClaims", bound, waiting };
  return { ...(missing !== undefined && { problem: `persistentvolume ${JSON.stringify(missing)} not found` }), bound, waiting };
}
