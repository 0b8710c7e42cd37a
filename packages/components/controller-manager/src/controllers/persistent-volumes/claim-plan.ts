// What becomes of a PersistentVolumeClaim: a volume that is there, one that somebody has to make, or nothing yet. Pure.
//
// PC1. The volume names its claim before the claim names the volume: two claims never share one, and any half of it is finished later.
// PC2. A claim that was bound is never bound anew: its data would be somebody else's. It is Lost.
// PC3. A claim is Bound only after its volume is.
// Source: pkg/controller/volume/persistentvolume/pv_controller.go.

import {
  bindCompleted,
  boundByController,
  findMismatch,
  findVolume,
  isReservedFor,
  selectedNode,
  storageClassOf,
  storageProvisioner,
} from "@lenj/api/volume-matching";
import { resources } from "@lenj/client";
import type { Action, Plan, PlannedEvent } from "@lenj/controller-runtime";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import { changed } from "../../core/changed.js";
import { migratedProvisioners, planMigration } from "./migration.js";

const BETA_CLASS = "volume.beta.kubernetes.io/storage-class";
const BETA_PROVISIONER = "volume.beta.kubernetes.io/storage-provisioner";
/** On a volume whose file system still has to grow. */
const PRE_RESIZE_CAPACITY = "volume.alpha.kubernetes.io/pre-resize-capacity";
/** The default of --pvclaimbinder-sync-period, at which a pending claim's event is repeated. */
const RESYNC_MS = 15_000;

export interface ObservedClaim {
  readonly object: corev1.PersistentVolumeClaim;
  readonly volumes: readonly corev1.PersistentVolume[];
  readonly classNamed: (name: string) => storagev1.StorageClass | undefined;
  /** Name of the class for claims that ask for none. */
  readonly defaultClass: string | undefined;
  /** Names of pods that wait for the claim. */
  readonly waitingPods: readonly string[];
}

type Claim = corev1.PersistentVolumeClaim;
type Volume = corev1.PersistentVolume;

export function planClaim(observed: ObservedClaim): Plan {
  const { object: claim, volumes } = observed;
  const { metadata, spec } = claim;
  const { [storageProvisioner]: named = metadata?.annotations?.[BETA_PROVISIONER] } = metadata?.annotations ?? {};
  const migration = planMigration(resources.persistentVolumeClaims, claim, named);
  if (migration !== undefined) return migration;
  const volume = volumes.find((candidate) => candidate.metadata?.name === spec?.volumeName);
  if (metadata?.annotations?.[bindCompleted] !== undefined) return planBound(claim, volume);
  if (!spec?.volumeName) return planUnbound(observed);
  if (volume === undefined) return pending(claim);
  if (volume.spec?.claimRef !== undefined && !isReservedFor(volume, claim))
    return pending(claim, warning("FailedBinding", `volume ${JSON.stringify(spec.volumeName)} already bound to a different claim.`));
  const mismatch = volume.spec?.claimRef === undefined ? findMismatch(volume, claim) : undefined;
  if (mismatch !== undefined)
    return pending(claim, warning("VolumeMismatch", `Cannot bind to requested volume ${JSON.stringify(spec.volumeName)}: ${mismatch}`));
  return bind(claim, volume);
}

function planBound(claim: Claim, volume: Volume | undefined): Plan {
  const lost = (reason: string, message: string): Plan =>
    claim.status?.phase === "Lost"
      ? {}
      : {
          status: () => withoutVolume(claim, "Lost"),
          outcomeEvents: [warning(reason, message)],
        };
  if (!claim.spec?.volumeName) return lost("ClaimLost", "Bound claim has lost reference to PersistentVolume. Data on the volume is lost!");
  if (volume === undefined) return lost("ClaimLost", "Bound claim has lost its PersistentVolume. Data on the volume is lost!");
  const owner = volume.spec?.claimRef;
  if (owner !== undefined && owner.uid !== claim.metadata?.uid)
    return lost("ClaimMisbound", "Two claims are bound to the same volume, this one is bound incorrectly");
  return bind(claim, volume);
}

function planUnbound({ object: claim, volumes, classNamed, defaultClass, waitingPods }: ObservedClaim): Plan {
  const className = storageClassOf(claim);
  const storageClass = classNamed(className);
  const annotations = claim.metadata?.annotations ?? {};
  // The scheduler chooses a volume that the pod's node can reach, or the node that a provisioner makes one for.
  const isSchedulers = storageClass?.volumeBindingMode === "WaitForFirstConsumer";
  const volume = findVolume(claim, isSchedulers ? volumes.filter((candidate) => isReservedFor(candidate, claim)) : volumes);
  if (volume !== undefined) return bind(claim, volume);
  if (claim.spec?.storageClassName === undefined && annotations[BETA_CLASS] === undefined && defaultClass !== undefined) {
    const because = "it has no StorageClass, and there is now a default one";
    return { actions: [changeClaim(claim, { spec: { storageClassName: defaultClass } }, because)] };
  }
  if (isSchedulers && annotations[selectedNode] === undefined) {
    const names = waitingPods.join(",");
    const [reason, message] =
      waitingPods.length === 0
        ? ["WaitForFirstConsumer", "waiting for first consumer to be created before binding"]
        : ["WaitForPodScheduled", `waiting for pod${waitingPods.length > 1 ? "s" : ""} ${names} to be scheduled`];
    return pending(claim, { type: "Normal", reason, message });
  }
  if (className === "")
    return pending(claim, {
      type: "Normal",
      reason: "FailedBinding",
      message: "no persistent volumes available for this claim and no storage class is set",
    });
  if (storageClass === undefined)
    return pending(claim, warning("ProvisioningFailed", `storageclass.storage.k8s.io ${JSON.stringify(className)} not found`));
  return planProvisioning(claim, storageClass.provisioner ?? "");
}

function planProvisioning(claim: Claim, named: string): Plan {
  const provisioner = migratedProvisioners.get(named) ?? named;
  const isHostPath = provisioner === "kubernetes.io/host-path";
  if (provisioner.startsWith("kubernetes.io/") && !isHostPath) {
    const isKnown = provisioner === "kubernetes.io/nfs";
    return pending(
      claim,
      warning("ProvisioningFailed", isKnown ? "no provisionable volume plugin matched" : `no volume plugin matched name: ${provisioner}`),
    );
  }
  if (claim.metadata?.annotations?.[storageProvisioner] !== provisioner) {
    const body = { metadata: { annotations: { [storageProvisioner]: provisioner, [BETA_PROVISIONER]: provisioner } } };
    return { actions: [changeClaim(claim, body, "no volume matches, so the provisioner of its StorageClass must create one")] };
  }
  if (isHostPath)
    return pending(
      claim,
      warning("ProvisioningFailed", `Failed to create provisioner: provisioning in volume plugin "${provisioner}" is disabled`),
    );
  return pending(claim, {
    type: "Normal",
    reason: "ExternalProvisioning",
    message: `Waiting for a volume to be created either by the external provisioner '${provisioner}' or manually by the system administrator. If volume creation is delayed, please verify that the provisioner is running and correctly registered.`,
  });
}

/** What is missing to the bond, in the order of PC1; the status when nothing is. */
function bind(claim: Claim, volume: Volume): Plan {
  const { namespace, name, uid, resourceVersion, annotations = {} } = claim.metadata ?? {};
  const volumeName = volume.metadata?.name ?? "";
  const actions: Action[] = [];
  if (volume.spec?.claimRef?.uid !== uid || volume.spec?.claimRef === undefined) {
    const chosen = volume.spec?.claimRef === undefined ? { annotations: { [boundByController]: "yes" } } : {};
    const claimRef = { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace, name, uid, resourceVersion };
    actions.push({
      verb: "update",
      resource: resources.persistentVolumes,
      object: changed(volume, { metadata: chosen, spec: { claimRef } }),
      because: `it matches the PVC ${namespace ?? ""}/${name ?? ""}`,
    });
  }
  if (claim.spec?.volumeName !== volumeName || annotations[bindCompleted] === undefined) {
    const chosen = claim.spec?.volumeName ? {} : { [boundByController]: "yes" };
    const body = { metadata: { annotations: { [bindCompleted]: "yes", ...chosen } }, spec: { volumeName } };
    actions.push(changeClaim(claim, body, `the volume ${volumeName} is bound to it`));
  }
  if (actions.length > 0) return { actions };
  const isNew = claim.status?.phase !== "Bound";
  if (isNew && volume.status?.phase !== "Bound") return {};
  const storage = volume.metadata?.annotations?.[PRE_RESIZE_CAPACITY];
  return {
    status: () => ({
      ...claim.status,
      phase: "Bound",
      accessModes: volume.spec?.accessModes,
      // Later the two may differ while a file system grows.
      ...(isNew && {
        capacity: storage === undefined ? volume.spec?.capacity : { storage },
        ...(volume.spec?.volumeAttributesClassName && { currentVolumeAttributesClassName: volume.spec.volumeAttributesClassName }),
      }),
    }),
  };
}

function changeClaim(claim: Claim, change: { readonly metadata?: object; readonly spec?: object }, because: string): Action {
  return { verb: "update", resource: resources.persistentVolumeClaims, object: changed(claim, change), because };
}

function pending(claim: Claim, event?: PlannedEvent): Plan {
  return {
    status: () => withoutVolume(claim, "Pending"),
    ...(event !== undefined && { events: [event], requeueAfterMs: RESYNC_MS }),
  };
}

const withoutVolume = ({ status }: Claim, phase: "Pending" | "Lost"): object => ({
  ...status,
  phase,
  accessModes: undefined,
  capacity: undefined,
  currentVolumeAttributesClassName: undefined,
});

const warning = (reason: string, message: string): PlannedEvent => ({ type: "Warning", reason, message });
