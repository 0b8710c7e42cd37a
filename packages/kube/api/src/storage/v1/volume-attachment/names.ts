// Names that the kubelet and whoever attaches volumes have to agree on. Source: pkg/volume/csi/csi_attacher.go, pkg/volume/util.
import { createHash } from "@lenj/base/hash";
import type { corev1 } from "@lenj/proto/k8s";
import { FOLDER_PROVISIONER, provisionedBy } from "../../../core/v1/persistent-volume/matching.js";

/** Of the VolumeAttachment that stands for one volume on one node. */
export function attachmentName(volumeHandle: string, driver: string, nodeName: string): string {
  return `csi-${createHash("sha256").update(`${volumeHandle}${driver}${nodeName}`).digest("hex")}`;
}

/** Of the volume in a Node's volumesInUse and volumesAttached. */
export function attachedVolumeName(volumeHandle: string, driver: string): string {
  return `kubernetes.io/csi/${driver}^${volumeHandle}`;
}

/** Whether only one node may have the volume at a time. */
export const isExclusive = ({ spec }: corev1.PersistentVolume): boolean =>
  (spec?.accessModes ?? []).every((mode) => mode === "ReadWriteOnce" || mode === "ReadWriteOncePod");

/**
 * Of a volume of Lenj's provisioner in a Node's volumesInUse and volumesAttached. Like a cloud disk of an in-tree plugin, it has no
 * VolumeAttachment. Undefined for other volumes, and for one that nodes share, which needs no attaching.
 */
export function attachedFolderName(volume: corev1.PersistentVolume): string | undefined {
  const { annotations, name } = volume.metadata ?? {};
  return annotations?.[provisionedBy] === FOLDER_PROVISIONER && isExclusive(volume) ? `${FOLDER_PROVISIONER}/${name}` : undefined;
}

export const isFolderName = (attachedName: string): boolean => attachedName.startsWith(`${FOLDER_PROVISIONER}/`);
