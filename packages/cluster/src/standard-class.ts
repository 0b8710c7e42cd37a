// The StorageClass `standard` of a test cluster. It is created on demand, so that a test can still bring its own storage.
//
// Owns:  one loop and its informers; close() ends them.
// C1. The class is created at most once, and only for a PVC that is still unbound after a grace period.
// C2. The class is the default only while the test has no default class of its own and no PersistentVolume without a class.
import { storageClassOf } from "@lenj/api/volume-matching";
import { Doorbell, delay, TaskGroup } from "@lenj/base";
import { type ApiClient, InformerFactory, isAlreadyExists, isConflict, isNotFound, resources } from "@lenj/client";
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
  const changed = new Doorbell();
  const ring = (): void => changed.ring();
  for (const informer of [claims, volumes, classes]) informer.addHandler({ onAdd: ring, onUpdate: ring, onDelete: ring });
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

  /** C1. Undefined: the test created its own class of that name first. */
  async function createWhenNeeded(signal: AbortSignal): Promise<storagev1.StorageClass | undefined> {
    do {
      while (!isNeeded() && !signal.aborted) await changed.sleep(clock, undefined, signal);
      await delay(clock, graceMs, signal);
    } while (!isNeeded());
    return client.create(resources.storageClasses, standardClass(!hasOwnStorage()), { signal }).catch(unlessOvertaken);
  }

  /** C2. Writes only when the test's storage comes or goes, so that the test's own edits of the class stay. */
  async function followOwnStorage(created: storagev1.StorageClass, signal: AbortSignal): Promise<void> {
    for (let isDefault = isDefaultClass(created); !signal.aborted; await changed.sleep(clock, undefined, signal)) {
      const current = classes.lister.get(undefined, name);
      if (current?.metadata?.uid !== created.metadata?.uid || isDefault === !hasOwnStorage()) continue;
      isDefault = !isDefault;
      const body = { metadata: { annotations: { [defaultAnnotation]: String(isDefault) } } };
      await client.patch(resources.storageClasses, { name }, { type: "merge", body }, { signal }).catch(unlessOvertaken);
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

function unlessOvertaken(error: unknown): undefined {
  if (isAlreadyExists(error) || isConflict(error) || isNotFound(error)) return undefined;
  throw error;
}
