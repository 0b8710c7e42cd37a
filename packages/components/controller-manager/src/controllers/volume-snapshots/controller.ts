// Snapshots of volumes that are folders, once somebody defines the kinds that they are asked for with.
//
// SN1. A folder is copied aside and complete before its content is ready to use, under a name that belongs to that content alone.
// SN2. Each kind is looked after while its definition is there, whatever became of the others: definitions that go take their objects along,
//      and those wait for somebody to let them go. So what other kinds say is asked for, and not watched.

import { FOLDER_PROVISIONER } from "@lenj/api/volume-matching";
import { Quantity } from "@lenj/apimachinery";
import { ignoring } from "@lenj/base";
import { type ApiClient, isAlreadyExists, isNotFound, resources } from "@lenj/client";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { apiextensionsv1, corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { makeLoop } from "../../make-loop.js";
import { isToEnd, planContent } from "./content-plan.js";
import {
  contentNameOf,
  defaultClass,
  isAbout,
  snapshotResources,
  snapshotVersion,
  type VolumeSnapshot,
  type VolumeSnapshotClass,
  type VolumeSnapshotContent,
} from "./kinds.js";
import { planSnapshot } from "./snapshot-plan.js";

type Definition = apiextensionsv1.CustomResourceDefinition;

const definitions = { group: "apiextensions.k8s.io", version: "v1", resource: "customresourcedefinitions" } as const;
const nameOf = ({ resource, group }: { readonly resource: string; readonly group: string }): string => `${resource}.${group}`;
const component = "snapshot-controller";

/** By the names of the definitions that they wait for. */
const workers: Readonly<Record<string, (context: ControllerContext) => Controller>> = {
  [nameOf(snapshotResources.snapshots)]: createSnapshotWorker,
  [nameOf(snapshotResources.contents)]: createContentWorker,
};

export function createVolumeSnapshotController(context: ControllerContext): Controller {
  const defined = context.informers.informer<Definition>(definitions);
  const working = new Map<string, { readonly uid: string | undefined; readonly controller: Controller }>();
  let onFailed: (error: Error) => void;
  const failed = new Promise<Error>((resolve) => {
    onFailed = resolve;
  });
  const loop = makeLoop(context, {
    name: "volume_snapshot_definitions",
    caches: [defined],
    objectOf: (object) => ({ kind: "CustomResourceDefinition", object }),
    reconcile: async (name, signal) => {
      const definition = defined.lister.get(undefined, name);
      const uid = definition?.metadata?.uid;
      const former = working.get(name);
      if (former !== undefined && former.uid !== uid) {
        working.delete(name);
        await former.controller.close();
      }
      if (!isEstablished(definition) || working.has(name)) return undefined;
      const create = workers[name];
      if (create === undefined) await ensureClass(context.client, signal);
      else {
        const controller = create(context);
        working.set(name, { uid, controller });
        void controller.failed.then(onFailed);
        context.informers.start();
        controller.start();
      }
      return undefined;
    },
  });
  const known = Object.values(snapshotResources).map(nameOf);
  const onDefinition = ({ metadata }: Definition): void => {
    if (known.includes(metadata?.name ?? "")) loop.queue.add(metadata?.name ?? "");
  };
  defined.addHandler({ onAdd: onDefinition, onUpdate: (_, definition) => onDefinition(definition), onDelete: onDefinition });
  return {
    name: "volume_snapshots",
    failed: Promise.race([loop.failed, failed]),
    failing: () => [...loop.failing(), ...[...working.values()].flatMap(({ controller }) => controller.failing?.() ?? [])],
    start: () => loop.start(),
    close: async () => {
      await loop.close();
      await Promise.all([...working.values()].map(({ controller }) => controller.close()));
    },
  };
}

function isEstablished(definition: Definition | undefined): boolean {
  // Without the version that is watched, the caches would never sync.
  const isServed = definition?.spec.versions.some(({ name, served }) => served && name === snapshotResources.snapshots.version) === true;
  return isServed && (definition?.status?.conditions?.some(({ type, status }) => type === "Established" && status === "True") ?? false);
}

/** A snapshot that names no class gets this one. */
async function ensureClass(client: ApiClient, signal: AbortSignal): Promise<void> {
  const { items } = await client.list<VolumeSnapshotClass>(snapshotResources.classes, { signal });
  if (items.some(({ driver }) => driver === FOLDER_PROVISIONER)) return;
  const own: VolumeSnapshotClass = {
    apiVersion: snapshotVersion,
    kind: "VolumeSnapshotClass",
    metadata: { name: "standard", annotations: { [defaultClass]: "true" } },
    driver: FOLDER_PROVISIONER,
    deletionPolicy: "Delete",
  };
  await client.create(snapshotResources.classes, own).catch(ignoring(isAlreadyExists));
}

/** Undefined: it is not there, or its kind is not. */
async function find<T>(asked: Promise<T>): Promise<T | undefined> {
  return asked.catch(ignoring(isNotFound));
}

function createSnapshotWorker(context: ControllerContext): Controller {
  const { informers, client, clock } = context;
  const claims = informers.informer<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims);
  const volumes = informers.informer<corev1.PersistentVolume>(resources.persistentVolumes);
  const snapshots = informers.informer<VolumeSnapshot>(snapshotResources.snapshots);
  return defineController(context, {
    apiVersion: snapshotVersion,
    kind: "VolumeSnapshot",
    name: "volume_snapshots",
    component,
    resource: snapshotResources.snapshots,
    watches: [watch(snapshots, itself), watch(claims), watch(volumes)],
    observe: async (name, signal) => {
      const object = snapshots.lister.getByKey(name);
      if (object === undefined) return undefined;
      const content = await find(
        client.get<VolumeSnapshotContent>(snapshotResources.contents, { name: contentNameOf(object) }, { signal }),
      );
      const classes = await find(client.list<VolumeSnapshotClass>(snapshotResources.classes, { signal }));
      const claim = claims.lister.get(object.metadata?.namespace, object.spec.source.persistentVolumeClaimName ?? "");
      const volume = volumes.lister.get(undefined, claim?.spec?.volumeName ?? "");
      return { object, claim, volume, content, classes: classes?.items ?? [], nowMs: clock.wallMs() };
    },
    plan: planSnapshot,
  });
}

function createContentWorker(context: ControllerContext): Controller {
  const { informers, client, volumeFolders, clock } = context;
  const volumes = informers.informer<corev1.PersistentVolume>(resources.persistentVolumes);
  const contents = informers.informer<VolumeSnapshotContent>(snapshotResources.contents);
  return defineController(context, {
    apiVersion: snapshotVersion,
    kind: "VolumeSnapshotContent",
    name: "volume_snapshot_contents",
    component,
    resource: snapshotResources.contents,
    watches: [watch(contents, itself), watch(volumes)],
    observe: async (name, signal) => {
      const object = contents.lister.getByKey(name);
      if (object?.spec.driver !== FOLDER_PROVISIONER) return undefined;
      const { volumeHandle, snapshotHandle } = object.spec.source;
      const handle = snapshotHandle ?? name;
      const observed = { object, handle, problem: undefined, sizeBytes: object.status?.restoreSize, nowMs: clock.wallMs() };
      if (object.metadata?.deletionTimestamp !== undefined) {
        const { namespace = "", name: asked = "" } = object.spec.volumeSnapshotRef;
        const snapshot = await find(client.get<VolumeSnapshot>(snapshotResources.snapshots, { namespace, name: asked }, { signal }));
        const isInUse = snapshot !== undefined && isAbout(object, snapshot) && snapshot.metadata?.deletionTimestamp === undefined;
        if (isInUse) return { ...observed, isInUse };
        if (!isToEnd(object)) return undefined;
        if (object.spec.deletionPolicy === "Delete") await volumeFolders?.remove(handle);
        return observed;
      }
      if (object.status?.readyToUse === true) return undefined;
      if (volumeHandle === undefined) return observed;
      const size = volumes.lister.get(undefined, volumeHandle)?.spec?.capacity?.["storage"];
      try {
        await volumeFolders?.copy(volumeHandle, handle);
      } catch (error) {
        return { ...observed, handle: undefined, problem: (error as Error).message };
      }
      return { ...observed, ...(size !== undefined && { sizeBytes: Number(Quantity.parse(size).value()) }) };
    },
    plan: planContent,
  });
}
