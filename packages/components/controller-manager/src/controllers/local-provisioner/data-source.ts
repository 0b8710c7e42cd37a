// What a new volume begins with: the content of another claim's volume, or of a snapshot.
// Source: sig-storage external-provisioner pkg/controller getSnapshotSource, getPVCSource.

import { FOLDER_PROVISIONER, provisionedBy } from "@lenj/api/volume-matching";
import { Quantity } from "@lenj/apimachinery";
import { type ApiClient, type Informer, isNotFound } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { snapshotResources, type VolumeSnapshot, type VolumeSnapshotContent } from "../volume-snapshots/kinds.js";

interface Cluster {
  readonly client: ApiClient;
  readonly claims: Informer<corev1.PersistentVolumeClaim>;
  readonly volumes: Informer<corev1.PersistentVolume>;
  readonly signal: AbortSignal;
}

type Found = { readonly folder: string } | { readonly problem: string };

/** Undefined: it begins empty. */
export async function findSource(claim: corev1.PersistentVolumeClaim, cluster: Cluster): Promise<Found | undefined> {
  const { dataSource, dataSourceRef, resources } = claim.spec ?? {};
  const source = dataSource ?? dataSourceRef;
  if (source === undefined) return undefined;
  const namespace = claim.metadata?.namespace;
  const found =
    source.kind === "VolumeSnapshot" ? await findSnapshot(namespace, source.name, cluster) : findVolume(namespace, source.name, cluster);
  if ("problem" in found) return found;
  const wanted = Quantity.parse(resources?.requests?.["storage"] ?? "0");
  return wanted.compare(found.size) < 0
    ? { problem: `requested volume size ${wanted.toString()} is less than the size ${found.size.toString()} of the source ${source.name}` }
    : found;
}

type Sized = { readonly folder: string; readonly size: Quantity } | { readonly problem: string };

function findVolume(namespace: string | undefined, name: string, { claims, volumes }: Cluster): Sized {
  const claim = claims.lister.get(namespace, name);
  const volume = volumes.lister.get(undefined, claim?.spec?.volumeName ?? "");
  if (claim === undefined) return { problem: `persistentvolumeclaim ${JSON.stringify(name)} not found` };
  if (claim.status?.phase !== "Bound" || volume === undefined) return { problem: `the source PVC ${name} is not bound` };
  if (volume.metadata?.annotations?.[provisionedBy] !== FOLDER_PROVISIONER)
    return { problem: `the source PVC ${name} has a volume of another driver` };
  return { folder: volume.metadata.name ?? "", size: Quantity.parse(volume.spec?.capacity?.["storage"] ?? "0") };
}

async function findSnapshot(namespace: string | undefined, name: string, { client, signal }: Cluster): Promise<Sized> {
  try {
    const key = { ...(namespace !== undefined && { namespace }), name };
    const { status } = await client.get<VolumeSnapshot>(snapshotResources.snapshots, key, { signal });
    if (status?.readyToUse !== true || status.boundVolumeSnapshotContentName === undefined)
      return { problem: `snapshot ${name} is not Ready` };
    const content = await client.get<VolumeSnapshotContent>(
      snapshotResources.contents,
      { name: status.boundVolumeSnapshotContentName },
      { signal },
    );
    if (content.spec.driver !== FOLDER_PROVISIONER) return { problem: `snapshot ${name} belongs to the driver ${content.spec.driver}` };
    return { folder: content.status?.snapshotHandle ?? "", size: Quantity.of(content.status?.restoreSize ?? 0, "BinarySI") };
  } catch (error) {
    if (!isNotFound(error)) throw error;
    return { problem: `error getting snapshot ${name}: ${error.message}` };
  }
}
