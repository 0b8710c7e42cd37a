// Claims, volumes and classes as the scheduler knows them, with the changes that it has decided on but not seen written.
//
// VC1. An assumed object stands for the version that it was made from, which is the precondition of its write.
import { type Informer, type InformerFactory, objectName, resources } from "@lenj/client";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import type { RaiseEvent } from "../core/cluster-events.js";
import type { VolumeView } from "../core/node-snapshot.js";
import { onChange } from "./on-change.js";

const BY_NODE = "attachedNode";

type Assumed = corev1.PersistentVolume | corev1.PersistentVolumeClaim;

export class VolumeCache implements VolumeView {
  readonly #claims: Informer<corev1.PersistentVolumeClaim>;
  readonly #volumes: Informer<corev1.PersistentVolume>;
  readonly #classes: Informer<storagev1.StorageClass>;
  readonly #nodes: Informer<storagev1.CSINode>;
  readonly #drivers: Informer<storagev1.CSIDriver>;
  readonly #capacities: Informer<storagev1.CSIStorageCapacity>;
  readonly #attachments: Informer<storagev1.VolumeAttachment>;
  /** By name. Only claims have a namespace. */
  readonly #assumed = new Map<string, Assumed>();

  constructor(informers: InformerFactory, raise: RaiseEvent) {
    this.#claims = informers.informer<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims);
    this.#volumes = informers.informer<corev1.PersistentVolume>(resources.persistentVolumes);
    this.#classes = informers.informer<storagev1.StorageClass>(resources.storageClasses);
    this.#nodes = informers.informer<storagev1.CSINode>({ group: "storage.k8s.io", version: "v1", resource: "csinodes" });
    this.#drivers = informers.informer<storagev1.CSIDriver>(resources.csiDrivers);
    this.#capacities = informers.informer<storagev1.CSIStorageCapacity>(resources.csiStorageCapacities);
    this.#claims.addHandler(onChange((change) => raise("PersistentVolumeClaim", change)));
    this.#volumes.addHandler(onChange((change) => raise("PersistentVolume", change)));
    this.#classes.addHandler(onChange((change) => raise("StorageClass", change)));
    this.#capacities.addHandler(onChange((change) => raise("CSIStorageCapacity", change)));
    this.#nodes.addHandler(onChange((change) => raise("CSINode", change)));
    this.#drivers.addHandler(onChange((change) => raise("CSIDriver", change)));
    const forget = (object: Assumed): void => void this.#assumed.delete(objectName(object));
    for (const informer of [this.#claims, this.#volumes]) informer.addHandler({ onDelete: forget });
    this.#attachments = informers.informer<storagev1.VolumeAttachment>(resources.volumeAttachments);
    this.#attachments.addIndex(BY_NODE, ({ spec }) => [spec.nodeName]);
    this.#attachments.addHandler({ onDelete: (before) => raise("VolumeAttachmentDelete", { before }) });
  }

  get caches(): readonly Pick<Informer<corev1.PersistentVolume>, "whenSynced" | "hasSynced">[] {
    return [this.#claims, this.#volumes, this.#classes];
  }

  claim(namespace: string, name: string): corev1.PersistentVolumeClaim | undefined {
    return this.#expected(this.#claims.lister.get(namespace, name));
  }

  volume(name: string): corev1.PersistentVolume | undefined {
    return this.#expected(this.#volumes.lister.get(undefined, name));
  }

  volumes(): readonly corev1.PersistentVolume[] {
    const all = this.#volumes.lister.list();
    return this.#assumed.size === 0 ? all : all.map((volume) => this.#expected(volume));
  }

  storageClass(name: string): storagev1.StorageClass | undefined {
    return this.#classes.lister.get(undefined, name);
  }

  csiNode(name: string): storagev1.CSINode | undefined {
    return this.#nodes.lister.get(undefined, name);
  }

  attachmentsOn(node: string): readonly storagev1.VolumeAttachment[] {
    return this.#attachments.lister.byIndex(BY_NODE, node);
  }

  csiDriver(name: string): storagev1.CSIDriver | undefined {
    return this.#drivers.lister.get(undefined, name);
  }

  capacities(): readonly storagev1.CSIStorageCapacity[] {
    return this.#capacities.lister.list();
  }

  take(objects: readonly Assumed[]): void {
    for (const object of objects) this.#assumed.set(objectName(object), object);
  }

  giveBack(objects: readonly Assumed[]): void {
    for (const object of objects) if (this.#assumed.get(objectName(object)) === object) this.#assumed.delete(objectName(object));
  }

  /** VC1. */
  #expected<T extends Assumed | undefined>(object: T): T {
    const assumed = object && this.#assumed.get(objectName(object));
    if (assumed === undefined) return object;
    if (assumed.metadata?.resourceVersion === object?.metadata?.resourceVersion) return assumed as T;
    this.#assumed.delete(objectName(assumed));
    return object;
  }
}
