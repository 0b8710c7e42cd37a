// The StorageClass `standard` of a test cluster. It is created on demand, so that a test can still bring its own storage.
//
// Owns:  one loop and its informers; close() ends them.
// C1. The class is created at most once, and only for a PVC that is still unbound after a grace period.
// C2. The class is the default only while the test has no default class of its own and no PersistentVolume without a class.
import { storageClassOf } from "@lenj/api/volume-matching";
import { delay, Notifier, TaskGroup } from "@lenj/base";
import { type ApiClient, InformerFactory, isAlreadyExists, isConflict, isNotFound, isUnavailable, resources } from "@lenj/client";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import type { ControlProcess, ProcessPorts } from "./control-plane.js";

const name = "standard";
const defaultAnnotation = "storageclass.kubernetes.io/is-default-class";
/** Lets the rest of a manifest arrive: a PVC may come before its PersistentVolume or its class. */
const graceMs = 2_000;

/** The same class as in a lab. */
export function standardClass(isDefault: boolean): storagev1.StorageClass {
  return {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name, annotations: { [defaultAnnotation]: String(isDefault) } },
    provisioner: "lenj.dev/folder",
    reclaimPolicy: "Delete",
    volumeBindingMode: "Immediate",
    allowVolumeExpansion: true,
  };
}

export function provideStandardClass(ports: ProcessPorts & { readonly client: ApiClient }): ControlProcess {
  const { client, clock } = ports;
  const informers = new InformerFactory(ports);
  const claims = informers.informer<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims);
  const volumes = informers.informer<corev1.PersistentVolume>(resources.persistentVolumes);
  const classes = informers.informer<storagev1.StorageClass>(resources.storageClasses);
  const changed = new Notifier();
  const notify = (): void => changed.notify();
  for (const informer of [claims, volumes, classes]) informer.addHandler({ onAdd: notify, onUpdate: notify, onDelete: notify });
  informers.start();

  const hasOwnStorage = (): boolean =>
    volumes.lister.list().some((volume) => storageClassOf(volume) === "") ||
    classes.lister.list().some((other) => other.metadata?.name !== name && isDefaultClass(other));
  const waitsForClass = (claim: corev1.PersistentVolumeClaim): boolean => {
    if (claim.spec?.volumeName) return false;
    const wanted = storageClassOf(claim);
    return wanted === name || (wanted === "" && claim.spec?.storageClassName === undefined && !hasOwnStorage());
  };
  const isNeeded = (): boolean => classes.lister.get(undefined, name) === undefined && claims.lister.list().some(waitsForClass);

  /** Retries while the api-server is unavailable. Undefined if the test changed the class first. */
  async function write<T>(request: () => Promise<T>, signal: AbortSignal): Promise<T | undefined> {
    for (; ; await delay(clock, graceMs, signal)) {
      try {
        return await request();
      } catch (error) {
        if (isAlreadyExists(error) || isConflict(error) || isNotFound(error)) return undefined;
        if (!isUnavailable(error)) throw error;
      }
    }
  }

  /** C1. Undefined: the test created its own class of that name first. */
  async function createWhenNeeded(signal: AbortSignal): Promise<storagev1.StorageClass | undefined> {
    do {
      while (!isNeeded() && !signal.aborted) await changed.wait(clock, undefined, signal);
      await delay(clock, graceMs, signal);
    } while (!isNeeded());
    return write(() => client.create(resources.storageClasses, standardClass(!hasOwnStorage()), { signal }), signal);
  }

  /** C2. Writes only when the test's storage comes or goes, so that the test's own edits of the class stay. */
  async function followOwnStorage(created: storagev1.StorageClass, signal: AbortSignal): Promise<void> {
    for (let isDefault = isDefaultClass(created); !signal.aborted; await changed.wait(clock, undefined, signal)) {
      const current = classes.lister.get(undefined, name);
      if (current?.metadata?.uid !== created.metadata?.uid || isDefault === !hasOwnStorage()) continue;
      isDefault = !isDefault;
      const body = { metadata: { annotations: { [defaultAnnotation]: String(isDefault) } } };
      await write(() => client.patch(resources.storageClasses, { name }, { type: "merge", body }, { signal }), signal);
    }
  }

  const tasks = new TaskGroup();
  tasks.run("standard StorageClass", async (signal) => {
    const created = await createWhenNeeded(signal);
    if (created !== undefined) await followOwnStorage(created, signal);
  });
  return {
    failed: Promise.race([tasks.failed, informers.failed]),
    close: async () => {
      await tasks.close();
      await informers.close();
    },
  };
}

function isDefaultClass({ metadata }: storagev1.StorageClass): boolean {
  return metadata?.annotations?.[defaultAnnotation] === "true";
}
