import type { corev1 } from "@lenj/proto/k8s";
import { roundResourceList } from "../resources/amounts.js";

export function setClaimDefaults(claim: corev1.PersistentVolumeClaim): void {
  claim.status ??= {};
  claim.status.phase ||= "Pending";
  roundResourceList(claim.status.capacity);
  roundResourceList(claim.status.allocatedResources);
  setClaimSpecDefaults(claim.spec);
}

export function setClaimSpecDefaults(spec: corev1.PersistentVolumeClaimSpec | undefined): void {
  if (spec === undefined) return;
  spec.volumeMode ??= "Filesystem";
  spec.resources ??= {};
  roundResourceList(spec.resources.requests);
  roundResourceList(spec.resources.limits);
}

/** `dataSource` and `dataSourceRef` are two names of one field. The older one holds local references only. */
export function linkDataSources({ spec }: corev1.PersistentVolumeClaim, old?: corev1.PersistentVolumeClaim): void {
  if (spec === undefined) return;
  const { dataSource, dataSourceRef } = spec;
  if (dataSource !== undefined && dataSourceRef === undefined) {
    const kind = `${dataSource.kind}.${dataSource.apiGroup ?? ""}`;
    const isKnown = kind === "PersistentVolumeClaim." || kind === "VolumeSnapshot.snapshot.storage.k8s.io";
    // The older field has always dropped other kinds silently.
    if (isKnown || old?.spec?.dataSource !== undefined) spec.dataSourceRef = { ...dataSource };
    else delete spec.dataSource;
  } else if (dataSource === undefined && dataSourceRef !== undefined && !dataSourceRef.namespace) {
    const { apiGroup, kind, name } = dataSourceRef;
    spec.dataSource = { apiGroup, kind, name };
  }
}
