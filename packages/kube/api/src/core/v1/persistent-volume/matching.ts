// Which volume suits a claim: one rule for the binder and for the scheduler, which asks for a node. Pure.
// Source: component-helpers storage/volume, pkg/controller/volume/persistentvolume/index.go.
import { compileLabelSelector, Quantity } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { matchesNodeSelectorTerm, type SelectableNode } from "../node/selection.js";

export const boundByController = "pv.kubernetes.io/bound-by-controller";
export const bindCompleted = "pv.kubernetes.io/bind-completed";
/** On a claim: where its first pod is to run. The scheduler writes it, provisioners read it. */
export const selectedNode = "volume.kubernetes.io/selected-node";
export const storageProvisioner = "volume.kubernetes.io/storage-provisioner";
export const provisionedBy = "pv.kubernetes.io/provisioned-by";
/** Lenj's own provisioner. Its volumes are directories that all nodes see. */
export const FOLDER_PROVISIONER = "lenj.dev/folder";
/** On a volume that is a folder, "true": its data is on a file system as large as its capacity, in the file `diskFileOf` its path. */
export const limitCapacity = "lenj.dev/limit-capacity";
/** On a volume, "true": it loses unsynced writes when its node is powered off. */
export const volatileVolume = "lenj.dev/volatile";
/** Beside the folder, where no pod can write what the kernel will mount. */
export const diskFileOf = (folder: string): string => `${folder.replace(/\/+$/, "")}.disk`;
const betaClass = "volume.beta.kubernetes.io/storage-class";

/** "": no class; that is a value of its own. */
export function storageClassOf({ metadata, spec }: corev1.PersistentVolumeClaim | corev1.PersistentVolume): string {
  return metadata?.annotations?.[betaClass] ?? spec?.storageClassName ?? "";
}

/** The volume is the claim's, or reserved for one of its name. */
export function isReservedFor({ spec }: corev1.PersistentVolume, { metadata }: corev1.PersistentVolumeClaim): boolean {
  const { claimRef } = spec ?? {};
  if (claimRef === undefined || claimRef.name !== metadata?.name || claimRef.namespace !== metadata?.namespace) return false;
  return !claimRef.uid || claimRef.uid === metadata?.uid;
}

/** Why the volume is no good for the claim; undefined: it will do. A volume that is reserved for the claim may have any StorageClass. */
export function findMismatch(volume: corev1.PersistentVolume, claim: corev1.PersistentVolumeClaim): string | undefined {
  if (volume.metadata?.deletionTimestamp !== undefined)
    return `the volume is marked for deletion ${JSON.stringify(volume.metadata.name ?? "")}`;
  if (sizeOf(volume).compare(requestOf(claim)) < 0) return "requested PV is too small";
  if (storageClassOf(volume) !== storageClassOf(claim) && !isReservedFor(volume, claim)) return "storageClassName does not match";
  if ((volume.spec?.volumeAttributesClassName ?? "") !== (claim.spec?.volumeAttributesClassName ?? ""))
    return "volumeAttributesClassName does not match";
  if ((volume.spec?.volumeMode ?? "Filesystem") !== (claim.spec?.volumeMode ?? "Filesystem")) return "incompatible volumeMode";
  const modes = new Set(volume.spec?.accessModes);
  return (claim.spec?.accessModes ?? []).every((mode) => modes.has(mode)) ? undefined : "incompatible accessMode";
}

/** Upstream matches only the node's labels, so every requirement of `matchFields` holds. */
export function isReachableFrom({ spec }: corev1.PersistentVolume, node: SelectableNode): boolean {
  const terms = spec?.nodeAffinity?.required?.nodeSelectorTerms;
  const matches = ({ matchExpressions = [], matchFields = [] }: corev1.NodeSelectorTerm): boolean =>
    matchExpressions.length === 0 ? matchFields.length > 0 : matchesNodeSelectorTerm({ matchExpressions }, node);
  return terms === undefined || terms.some(matches);
}

/** The binder's choice. Among the volumes with the fewest access modes, it is the one reserved for the claim, or else the smallest. */
export function findVolume(
  claim: corev1.PersistentVolumeClaim,
  volumes: readonly corev1.PersistentVolume[],
): corev1.PersistentVolume | undefined {
  const modeCount = ({ spec }: corev1.PersistentVolume): number => new Set(spec?.accessModes).size;
  return candidatesFor(claim, volumes).sort((a, b) => modeCount(a) - modeCount(b))[0];
}

/** The scheduler's choice: the volume reserved for the claim, or else the smallest. A reserved volume that the node cannot reach rules out all. */
export function findVolumeOn(
  node: SelectableNode,
  claim: corev1.PersistentVolumeClaim,
  volumes: readonly corev1.PersistentVolume[],
): corev1.PersistentVolume | undefined {
  const ofClass = volumes.filter((volume) => storageClassOf(volume) === storageClassOf(claim));
  const chosen = candidatesFor(claim, ofClass).find((volume) => isReservedFor(volume, claim) || isReachableFrom(volume, node));
  return chosen !== undefined && isReachableFrom(chosen, node) ? chosen : undefined;
}

/** Reserved volumes first, and then the available ones by size. */
function candidatesFor(claim: corev1.PersistentVolumeClaim, volumes: readonly corev1.PersistentVolume[]): corev1.PersistentVolume[] {
  const selector = claim.spec?.selector === undefined ? undefined : compileLabelSelector(claim.spec.selector);
  const fits = (volume: corev1.PersistentVolume): boolean => findMismatch(volume, claim) === undefined;
  const available = volumes
    .filter(
      ({ metadata, spec, status }) =>
        spec?.claimRef === undefined && status?.phase === "Available" && selector?.matches(metadata?.labels) !== false,
    )
    .filter(fits)
    .sort((a, b) => sizeOf(a).compare(sizeOf(b)) || ((a.metadata?.name ?? "") < (b.metadata?.name ?? "") ? -1 : 1));
  return [...volumes.filter((volume) => isReservedFor(volume, claim) && fits(volume)), ...available];
}

function sizeOf({ spec }: corev1.PersistentVolume): Quantity {
  return Quantity.parse(spec?.capacity?.["storage"] ?? "0");
}

function requestOf({ spec }: corev1.PersistentVolumeClaim): Quantity {
  return Quantity.parse(spec?.resources?.requests?.["storage"] ?? "0");
}

export interface ClaimedVolume {
  readonly volume: string;
  readonly claim: string;
  /** The claim is made for the pod. */
  readonly isEphemeral: boolean;
}

/** Why the claim that has the name of an ephemeral volume is not the pod's, but a stranger's or that of an earlier pod; undefined: it is. */
export function ownerProblem(claim: corev1.PersistentVolumeClaim, { metadata: pod }: corev1.Pod): string | undefined {
  if (claim.metadata?.ownerReferences?.some(({ controller, uid }) => controller === true && uid === pod?.uid)) return undefined;
  const namespace = pod?.namespace ?? "";
  return `PVC ${namespace}/${claim.metadata?.name ?? ""} was not created for pod ${namespace}/${pod?.name ?? ""} (pod is not owner)`;
}

/** The claims that a pod's volumes stand on. */
export function claimNamesOf({ metadata, spec }: corev1.Pod): ClaimedVolume[] {
  return (spec?.volumes ?? []).flatMap(({ name: volume, persistentVolumeClaim, ephemeral }): ClaimedVolume[] => {
    if (persistentVolumeClaim !== undefined) return [{ volume, claim: persistentVolumeClaim.claimName, isEphemeral: false }];
    return ephemeral === undefined ? [] : [{ volume, claim: `${metadata?.name ?? ""}-${volume}`, isEphemeral: true }];
  });
}
