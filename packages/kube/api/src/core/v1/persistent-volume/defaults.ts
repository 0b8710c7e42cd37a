import type { corev1 } from "@lenj/proto/k8s";
import { setStorageSystemDefaults } from "../pod-spec/volume-defaults.js";
import { roundResourceList } from "../resources/amounts.js";

/** The defaults of the volume's source, which the inline volume of a VolumeAttachment gets too. */
export function setVolumeSourceDefaults(spec: corev1.PersistentVolumeSpec | undefined): void {
  if (spec === undefined) return;
  if (spec.hostPath !== undefined) spec.hostPath.type ??= "";
  roundResourceList(spec.capacity);
  setStorageSystemDefaults(spec);
}

export function setVolumeSpecDefaults(spec: corev1.PersistentVolumeSpec | undefined): void {
  if (spec === undefined) return;
  spec.persistentVolumeReclaimPolicy ||= "Retain";
  spec.volumeMode ??= "Filesystem";
  setVolumeSourceDefaults(spec);
}
