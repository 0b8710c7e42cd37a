// What a node says of the storage drivers that run on it: in its CSINode, and in labels and an annotation of its Node. Pure.
// Source: pkg/volume/csi/nodeinfomanager.

import { attempt } from "@lenj/base";
import type { corev1, storagev1 } from "@lenj/proto/k8s";

/** As the driver reported it for this node. */
export interface StorageDriver {
  readonly name: string;
  /** What the driver calls the node. */
  readonly nodeID: string;
  /** 0: it knows no limit. */
  readonly volumesMax: number;
  readonly topology: Readonly<Record<string, string>>;
}

const nodeIDs = "csi.volume.kubernetes.io/nodeid";

/** `uid`: of the Node, whose end is the CSINode's. */
export function emptyCSINode(name: string, uid: string): storagev1.CSINode {
  return {
    apiVersion: "storage.k8s.io/v1",
    kind: "CSINode",
    metadata: { name, ownerReferences: [{ apiVersion: "v1", kind: "Node", name, uid }] },
    spec: { drivers: [] },
  };
}

/** The drivers with `driver` as it is now; undefined: that is what they say. */
export function withDriver(drivers: readonly storagev1.CSINodeDriver[], driver: StorageDriver): storagev1.CSINodeDriver[] | undefined {
  const { name, nodeID, volumesMax, topology } = driver;
  const topologyKeys = Object.keys(topology).sort();
  const entry: storagev1.CSINodeDriver = { name, nodeID, topologyKeys, ...(volumesMax > 0 && { allocatable: { count: volumesMax } }) };
  const before = drivers.find((other) => other.name === name);
  if (
    before?.nodeID === nodeID &&
    (before.topologyKeys ?? []).join() === topologyKeys.join() &&
    before.allocatable?.count === entry.allocatable?.count
  )
    return undefined;
  return [...drivers.filter((other) => other.name !== name), entry];
}

/** What has to change in the Node's metadata for it. Throws when a label says something else already. */
export function driverMetadata({ metadata }: corev1.Node, driver: StorageDriver): corev1.Node["metadata"] | undefined {
  const labels: Record<string, string> = {};
  for (const [key, value] of Object.entries(driver.topology)) {
    const present = metadata?.labels?.[key];
    if (present === value) continue;
    if (present !== undefined)
      throw new Error(`detected topology value collision: driver reported "${key}":"${value}" but existing label is "${key}":"${present}"`);
    labels[key] = value;
  }
  const known = knownIDs(metadata);
  if (known[driver.name] === driver.nodeID && Object.keys(labels).length === 0) return undefined;
  return { labels, annotations: { [nodeIDs]: JSON.stringify({ ...known, [driver.name]: driver.nodeID }) } };
}

/** Null takes an annotation away. */
export function metadataWithout({ metadata }: corev1.Node, driver: string): { annotations: Record<string, string | null> } | undefined {
  const { [driver]: gone, ...others } = knownIDs(metadata);
  if (gone === undefined) return undefined;
  return { annotations: { [nodeIDs]: Object.keys(others).length === 0 ? null : JSON.stringify(others) } };
}

function knownIDs(metadata: corev1.Node["metadata"]): Record<string, string> {
  // An annotation that was overwritten with invalid content is rebuilt from the drivers.
  return attempt(() => JSON.parse(metadata?.annotations?.[nodeIDs] ?? "{}") as Record<string, string>) ?? {};
}
