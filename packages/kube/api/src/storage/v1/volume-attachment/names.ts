// Names that the kubelet and whoever attaches volumes have to agree on. Source: pkg/volume/csi/csi_attacher.go, pkg/volume/util.
import { createHash } from "@lenj/base/hash";

/** Of the VolumeAttachment that stands for one volume on one node. */
export function attachmentName(volumeHandle: string, driver: string, nodeName: string): string {
  return `csi-${createHash("sha256").update(`${volumeHandle}${driver}${nodeName}`).digest("hex")}`;
}

/** Of the volume in a Node's volumesInUse and volumesAttached. */
export function attachedVolumeName(volumeHandle: string, driver: string): string {
  return `kubernetes.io/csi/${driver}^${volumeHandle}`;
}
