// In which phase a PersistentVolume is, and what happens when its claim is gone. Pure.
//
// PV1. Nobody's data is thrown away here: what was provisioned is deleted by its provisioner, and a pod empties what is recycled.
// Source: pkg/controller/volume/persistentvolume/pv_controller.go syncVolume.
import { boundByController, provisionedBy } from "@lenj/api/volume-matching";
import { resources } from "@lenj/client";
import type { Action, Plan, PlannedEvent } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import { changed } from "../../core/changed.js";
import { migratedTo, planMigration } from "./migration.js";
import { planRecycling, type Recycling } from "./recycler.js";

export interface ObservedVolume {
  readonly object: corev1.PersistentVolume;
  /** The very claim that the volume names; undefined: it does not exist any more. */
  readonly claim: corev1.PersistentVolumeClaim | undefined;
  readonly recycling: () => Recycling;
}

export function planVolume({ object: volume, claim, recycling }: ObservedVolume): Plan {
  const { metadata, spec, status } = volume;
  const inPhase = (phase: corev1.PersistentVolumePhase, message?: string, events: readonly PlannedEvent[] = []): Plan =>
    status?.phase === phase ? {} : { status: () => ({ phase, message }), outcomeEvents: events };
  const provisioner = metadata?.annotations?.[provisionedBy];
  const migration = planMigration(resources.persistentVolumes, volume, provisioner);
  if (migration !== undefined) return migration;
  // Without the uid it is only reserved.
  if (!spec?.claimRef?.uid) return inPhase("Available");

  const isUnwanted = claim?.spec?.volumeName !== undefined && claim.spec.volumeName !== metadata?.name;
  if (claim !== undefined && !isUnwanted) return claim.spec?.volumeName ? inPhase("Bound") : { events: modeMismatch(volume, claim) };
  if (isUnwanted && !(provisioner !== undefined && spec.persistentVolumeReclaimPolicy === "Delete"))
    return { actions: [unbinding(volume, `its PVC is bound to the volume ${claim?.spec?.volumeName ?? ""}`)] };
  if (status?.phase !== "Released" && status?.phase !== "Failed") return inPhase("Released");
  const policy = spec.persistentVolumeReclaimPolicy ?? "Retain";
  // A storage driver deletes its volumes, whoever made them.
  const hasDeleter = policy === "Delete" && (provisioner ? !provisioner.startsWith("kubernetes.io/") : spec.csi !== undefined);
  if (policy === "Retain" || hasDeleter || metadata?.annotations?.[migratedTo]) return {};
  const fail = (reason: string, message: string): Plan => inPhase("Failed", message, [{ type: "Warning", reason, message }]);
  if (policy === "Recycle")
    return planRecycling(volume, recycling(), unbinding(volume, "it was recycled"), (message) => fail("VolumeFailedRecycle", message));
  const problem = deletionProblem(volume);
  if (problem !== undefined) return fail("VolumeFailedDelete", problem);
  if (metadata?.deletionTimestamp !== undefined) return {};
  const because = "its PVC is gone, and its reclaim policy is Delete";
  return { actions: [{ verb: "delete", resource: resources.persistentVolumes, object: volume, because }] };
}

/** A volume that a user reserved for a claim stays reserved for that name. */
function unbinding(volume: corev1.PersistentVolume, because: string): Action {
  const chosen = volume.metadata?.annotations?.[boundByController] !== undefined;
  const change = {
    ...(chosen && { metadata: { annotations: { [boundByController]: null } } }),
    spec: { claimRef: chosen ? null : { uid: null } },
  };
  return { verb: "update", resource: resources.persistentVolumes, object: changed(volume, change), because };
}

/**
 * Upstream's only built-in deleter is for a hostPath below /tmp. It removes that path in the controller manager's own container, so the
 * node keeps the data. Source: pkg/volume/hostpath.
 */
function deletionProblem({ metadata, spec }: corev1.PersistentVolume): string | undefined {
  const provisioner = metadata?.annotations?.[provisionedBy];
  if (provisioner && provisioner !== "kubernetes.io/host-path") return `no volume plugin matched name: ${provisioner}`;
  const path = spec?.hostPath?.path;
  if (path !== undefined)
    return /\/tmp\/.+/.test(path) ? undefined : `host_path deleter only supports /tmp/.+ but received provided ${path}`;
  const cause = spec?.nfs === undefined ? "no volume plugin matched" : "no deletable volume plugin matched";
  return `error getting deleter volume plugin for volume ${JSON.stringify(metadata?.name ?? "")}: ${cause}`;
}

function modeMismatch(volume: corev1.PersistentVolume, claim: corev1.PersistentVolumeClaim): PlannedEvent[] {
  if ((volume.spec?.volumeMode ?? "Filesystem") === (claim.spec?.volumeMode ?? "Filesystem")) return [];
  const event = (text: string): PlannedEvent => ({
    type: "Warning",
    reason: "VolumeMismatch",
    message: `Cannot bind PersistentVolume ${text} due to incompatible volumeMode.`,
  });
  const about = { object: claim, apiVersion: "v1", kind: "PersistentVolumeClaim" };
  return [
    event(`to requested PersistentVolumeClaim "${claim.metadata?.name ?? ""}"`),
    { ...event(`"${volume.metadata?.name ?? ""}" to requested PersistentVolumeClaim`), about },
  ];
}
