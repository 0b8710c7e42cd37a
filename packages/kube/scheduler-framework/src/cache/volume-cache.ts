// Claims, volumes and classes as the scheduler knows them, without the volumes that it has just taken for a pod.
//
// VC1. A taken volume is free again when its pod could not be bound, or when the watch shows whose it is.
import { type Informer, type InformerFactory, resources } from "@lenj/client";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import type { VolumeView } from "../core/node-snapshot.js";

const BY_NODE = "attachedNode";

export class VolumeCache implements VolumeView {
  readonly #claims: Informer<corev1.PersistentVolumeClaim>;
  readonly #volumes: Informer<corev1.PersistentVolume>;
  readonly #classes: Informer<storagev1.StorageClass>;
  readonly #nodes: Informer<storagev1.CSINode>;
  readonly #drivers: Informer<storagev1.CSIDriver>;
  readonly #capacities: Informer<storagev1.CSIStorageCapacity>;
  readonly #attachments: Informer<storagev1.VolumeAttachment>;
  readonly #taken = new Set<string>();

  constructor(informers: InformerFactory, onChange: () => void) {
    this.#claims = informers.informer<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims);
    this.#volumes = informers.informer<corev1.PersistentVolume>(resources.persistentVolumes);
    this.#classes = informers.informer<storagev1.StorageClass>(resources.storageClasses);
    this.#nodes = informers.informer<storagev1.CSINode>({ group: "storage.k8s.io", version: "v1", resource: "csinodes" });
    this.#drivers = informers.informer<storagev1.CSIDriver>(resources.csiDrivers);
    this.#capacities = informers.informer<storagev1.CSIStorageCapacity>(resources.csiStorageCapacities);
    for (const informer of [this.#claims, this.#volumes, this.#classes, this.#capacities, this.#nodes, this.#drivers])
      informer.addHandler({ onAdd: onChange, onUpdate: onChange });
    this.#attachments = informers.informer<storagev1.VolumeAttachment>(resources.volumeAttachments);
    this.#attachments.addIndex(BY_NODE, ({ spec }) => [spec.nodeName]);
    this.#attachments.addHandler({ onDelete: onChange });
  }

  get caches(): readonly Pick<Informer<corev1.PersistentVolume>, "whenSynced" | "hasSynced">[] {
    return [this.#claims, this.#volumes, this.#classes];
  }

  claim(namespace: string, name: string): corev1.PersistentVolumeClaim | undefined {
    return this.#claims.lister.get(namespace, name);
  }

  volume(name: string): corev1.PersistentVolume | undefined {
    return this.#volumes.lister.get(undefined, name);
  }

  volumes(): readonly corev1.PersistentVolume[] {
    const all = this.#volumes.lister.list();
    if (this.#taken.size === 0) return all;
    for (const { metadata, spec } of all) if (spec?.claimRef !== undefined) this.#taken.delete(metadata?.name ?? "");
    return all.filter(({ metadata }) => !this.#taken.has(metadata?.name ?? ""));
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

  take(names: readonly string[]): void {
    for (const name of names) this.#taken.add(name);
  }

  giveBack(names: readonly string[]): void {
    for (const name of names) this.#taken.delete(name);
  }
}
