import type { appsv1 } from "@lenj/proto/k8s";
import { setClaimDefaults } from "../../../core/v1/persistent-volume-claim/defaults.js";
import { setPodTemplateDefaults } from "../../../core/v1/pod-spec/defaults.js";
import { hasFeature } from "../../../features.js";

export function setStatefulSetDefaults({ spec }: appsv1.StatefulSet): void {
  if (spec === undefined) return;
  spec.podManagementPolicy ||= "OrderedReady";
  const strategy = (spec.updateStrategy ??= {});
  // A manifest that names the type gets no rollingUpdate, so it can later change to OnDelete.
  if (!strategy.type) {
    strategy.type = "RollingUpdate";
    strategy.rollingUpdate ??= {};
  }
  if (strategy.type === "RollingUpdate" && strategy.rollingUpdate !== undefined) {
    strategy.rollingUpdate.partition ??= 0;
    if (hasFeature("MaxUnavailableStatefulSet")) strategy.rollingUpdate.maxUnavailable ??= 1;
  }
  spec.persistentVolumeClaimRetentionPolicy ??= {};
  spec.persistentVolumeClaimRetentionPolicy.whenDeleted ||= "Retain";
  spec.persistentVolumeClaimRetentionPolicy.whenScaled ||= "Retain";
  spec.replicas ??= 1;
  spec.revisionHistoryLimit ??= 10;
  setPodTemplateDefaults(spec.template);
  for (const claim of spec.volumeClaimTemplates ?? []) {
    // Claims inside a set are stored with their kind.
    claim.apiVersion = "v1";
    claim.kind = "PersistentVolumeClaim";
    setClaimDefaults(claim);
  }
}
