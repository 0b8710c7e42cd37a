// From a snapshot that is asked for to the content that stands for it, and back. Pure.
//
// VS1. A snapshot stays until its content is gone, where that goes with it.
// VS2. Snapshots of other drivers' volumes are left to those who look after them.
// Source: external-snapshotter pkg/common-controller.

import { FOLDER_PROVISIONER, provisionedBy } from "@lenj/api/volume-matching";
import { formatTime, Quantity } from "@lenj/apimachinery";
import type { Action, Plan } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import { changed } from "../../core/changed.js";
import {
  boundProtection,
  contentNameOf,
  contentProtection,
  defaultClass,
  isAbout,
  lookAgainMs,
  snapshotResources,
  snapshotVersion,
  type VolumeSnapshot,
  type VolumeSnapshotClass,
  type VolumeSnapshotContent,
} from "./kinds.js";

export interface ObservedSnapshot {
  readonly object: VolumeSnapshot;
  readonly classes: readonly VolumeSnapshotClass[];
  readonly claim: corev1.PersistentVolumeClaim | undefined;
  /** The claim's. */
  readonly volume: corev1.PersistentVolume | undefined;
  /** Of the name that the snapshot's has. */
  readonly content: VolumeSnapshotContent | undefined;
  readonly nowMs: number;
}

export function planSnapshot(observed: ObservedSnapshot): Plan {
  const { object: snapshot, content } = observed;
  const isBound = content !== undefined && isAbout(content, snapshot);
  if (snapshot.metadata?.deletionTimestamp !== undefined) return planEnd(snapshot, isBound ? content : undefined);
  if (content !== undefined) {
    if (content.spec.driver !== FOLDER_PROVISIONER) return {};
    return isBound
      ? planBound(snapshot, content)
      : planFailure(observed, `VolumeSnapshotContent ${contentNameOf(snapshot)} is bound to a different snapshot`);
  }
  const { volumeSnapshotContentName: given } = snapshot.spec.source;
  // Nobody knows whose it would be.
  return given === undefined ? planContent(observed) : {};
}

function planContent(observed: ObservedSnapshot): Plan {
  const { object: snapshot, classes, claim, volume } = observed;
  const { volumeSnapshotClassName: wanted, source } = snapshot.spec;
  const isOurs = volume === undefined || volume.metadata?.annotations?.[provisionedBy] === FOLDER_PROVISIONER;
  const own = classes.filter(({ driver }) => driver === FOLDER_PROVISIONER);
  const chosen =
    wanted === undefined
      ? own.find(({ metadata }) => metadata?.annotations?.[defaultClass] === "true")
      : classes.find(({ metadata }) => metadata?.name === wanted);
  if (!isOurs || (chosen !== undefined && chosen.driver !== FOLDER_PROVISIONER)) return {}; // VS2
  const name = JSON.stringify(source.persistentVolumeClaimName);
  if (claim === undefined) return planFailure(observed, `persistentvolumeclaim ${name} not found`);
  if (volume === undefined || claim.status?.phase !== "Bound")
    return planFailure(observed, `the PVC ${claim.metadata?.name} is not yet bound to a PV, will not attempt to take a snapshot`);
  if (chosen === undefined)
    return planFailure(
      observed,
      wanted === undefined ? "cannot find default snapshot class" : `volumesnapshotclass ${JSON.stringify(wanted)} not found`,
    );
  // A step of its own: the snapshot may be gone already, and then nobody would remove a content.
  const protecting = protection(snapshot);
  if (protecting.length > 0) return { actions: protecting, requeueAfterMs: lookAgainMs };
  const { namespace, name: snapshotName, uid } = snapshot.metadata ?? {};
  const content: VolumeSnapshotContent = {
    apiVersion: snapshotVersion,
    kind: "VolumeSnapshotContent",
    metadata: { name: contentNameOf(snapshot), finalizers: [contentProtection] },
    spec: {
      deletionPolicy: chosen.deletionPolicy,
      driver: FOLDER_PROVISIONER,
      source: { volumeHandle: volume.metadata?.name ?? "" },
      sourceVolumeMode: volume.spec?.volumeMode ?? "Filesystem",
      volumeSnapshotClassName: chosen.metadata?.name ?? "",
      volumeSnapshotRef: { apiVersion: snapshotVersion, kind: "VolumeSnapshot", namespace, name: snapshotName, uid },
    },
  };
  return {
    actions: [{ verb: "create", resource: snapshotResources.contents, object: content, because: "the VolumeSnapshot requests it" }],
    status: () => ({ boundVolumeSnapshotContentName: contentNameOf(snapshot), readyToUse: false }),
    requeueAfterMs: lookAgainMs,
    outcomeEvents: [
      {
        type: "Normal",
        reason: "CreatingSnapshot",
        message: `Waiting for a snapshot ${namespace}/${snapshotName} to be created by the CSI driver.`,
      },
    ],
  };
}

function planBound(snapshot: VolumeSnapshot, content: VolumeSnapshotContent): Plan {
  const { readyToUse = false, creationTime, restoreSize, error } = content.status ?? {};
  const { namespace, name, uid } = snapshot.metadata ?? {};
  const claiming: Action[] =
    content.spec.volumeSnapshotRef.uid === undefined
      ? [
          {
            verb: "update",
            resource: snapshotResources.contents,
            because: "the snapshot names it",
            object: changed(content, { spec: { volumeSnapshotRef: { ...content.spec.volumeSnapshotRef, uid } } }),
          },
        ]
      : [];
  return {
    actions: [...protection(snapshot), ...claiming],
    status: () => ({
      boundVolumeSnapshotContentName: content.metadata?.name,
      readyToUse,
      ...(creationTime !== undefined && { creationTime: formatTime(creationTime / 1e6) }),
      ...(restoreSize !== undefined && { restoreSize: Quantity.of(restoreSize, "BinarySI").toString() }),
      ...(error !== undefined && { error }),
    }),
    ...(!readyToUse && { requeueAfterMs: lookAgainMs }),
    ...(readyToUse &&
      snapshot.status?.readyToUse !== true && {
        outcomeEvents: [{ type: "Normal", reason: "SnapshotReady", message: `Snapshot ${namespace}/${name} is ready to use.` }],
      }),
  };
}

/** VS1. */
function planEnd(snapshot: VolumeSnapshot, content: VolumeSnapshotContent | undefined): Plan {
  const { finalizers = [] } = snapshot.metadata ?? {};
  if (!finalizers.includes(boundProtection)) return {};
  if (content?.spec.deletionPolicy === "Delete") {
    if (content.metadata?.deletionTimestamp !== undefined) return { requeueAfterMs: lookAgainMs };
    return {
      requeueAfterMs: lookAgainMs,
      actions: [
        { verb: "delete", resource: snapshotResources.contents, object: content, because: "its snapshot is deleted (deletionPolicy)" },
      ],
    };
  }
  const object = changed(snapshot, { metadata: { finalizers: finalizers.filter((finalizer) => finalizer !== boundProtection) } });
  return { actions: [{ verb: "update", resource: snapshotResources.snapshots, object, because: "its content needs no further cleanup" }] };
}

function protection(snapshot: VolumeSnapshot): Action[] {
  const { finalizers = [] } = snapshot.metadata ?? {};
  if (finalizers.includes(boundProtection)) return [];
  const object = changed(snapshot, { metadata: { finalizers: [...finalizers, boundProtection] } });
  return [{ verb: "update", resource: snapshotResources.snapshots, object, because: "its content must be deleted first" }];
}

function planFailure({ object: { status }, nowMs }: ObservedSnapshot, problem: string): Plan {
  const message = `Failed to create snapshot content with error ${problem}`;
  if (status?.error?.message === message) return { requeueAfterMs: lookAgainMs };
  return {
    requeueAfterMs: lookAgainMs,
    events: [{ type: "Warning", reason: "SnapshotContentCreationFailed", message }],
    status: () => ({ readyToUse: false, error: { message, time: formatTime(nowMs) } }),
  };
}
