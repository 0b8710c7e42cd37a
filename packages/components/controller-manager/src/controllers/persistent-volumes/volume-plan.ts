// In which phase a PersistentVolume is, and what happens when its claim is gone. Pure.
//
// PV1. Nobody's data is thrown away here: what was provisioned is deleted by its provisioner, the rest is kept.
// Source: pkg/controller/volume/persistentvolume/pv_controller.go syncVolume.
import { boundByController, provisionedBy } from "@lenj/api/volume-matching";
import { resources } from "@lenj/client";
import type { Plan, PlannedEvent } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import { changed } from "../../core/changed.js";

export interface ObservedVolume {
  readonly object: corev1.PersistentVolume;
  /** The very claim that the volume names; undefined: it does not exist any more. */
  readonly claim: corev1.PersistentVolumeClaim | undefined;
}

export function planVolume({ object: volume, claim }: ObservedVolume): Plan {
  const { metadata, spec, status } = volume;
  const inPhase = (phase: corev1.PersistentVolumePhase, message?: string, events: readonly PlannedEvent[] = []): Plan =>
    status?.phase === phase ? {} : { status: () => ({ phase, message }), outcomeEvents: events };
  // Without the uid it is only reserved.
  if (!spec?.claimRef?.uid) return inPhase("Available");
  const isProvisioned = metadata?.annotations?.[provisionedBy] !== undefined;
  const isUnwanted = claim?.spec?.volumeName !== undefined && claim.spec.volumeName !== metadata?.name;
  if (claim !== undefined && !isUnwanted) return claim.spec?.volumeName ? inPhase("Bound") : {};
  if (isUnwanted && !(isProvisioned && spec.persistentVolumeReclaimPolicy === "Delete")) {
    const chosen = metadata?.annotations?.[boundByController] !== undefined;
    const change = {
      ...(chosen && { metadata: { annotations: { [boundByController]: null } } }),
      spec: { claimRef: chosen ? null : { uid: null, resourceVersion: null } },
    };
    const because = `its PVC is bound to the volume ${claim?.spec?.volumeName ?? ""}`;
    return { actions: [{ verb: "update", resource: resources.persistentVolumes, object: changed(volume, change), because }] };
  }
  const policy = spec.persistentVolumeReclaimPolicy ?? "Retain";
  // A storage driver deletes its volumes, whoever made them.
  const hasDeleter = isProvisioned || (policy === "Delete" && spec.csi !== undefined);
  if (status?.phase === "Failed" || policy === "Retain" || hasDeleter) return status?.phase === "Failed" ? {} : inPhase("Released");
  const [reason, message] =
    policy === "Delete"
      ? [
          "VolumeFailedDelete",
          `error getting deleter volume plugin for volume ${JSON.stringify(metadata?.name ?? "")}: no volume plugin matched`,
        ]
      : ["VolumeFailedRecycle", "No recycler plugin found for the volume!"];
  return inPhase("Failed", message, [{ type: "Warning", reason, message }]);
}
