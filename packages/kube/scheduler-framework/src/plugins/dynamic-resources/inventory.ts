// Which devices there are for a node, from the slices that drivers publish.
//
// IN1. Of a pool only the newest generation counts, and only when all its slices are there.
// Source: k8s.io/dynamic-resource-allocation structured, pools.
import { matchesNodeSelectorTerm, type SelectableNode } from "@lenj/api/node-selection";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import type { DeviceUse } from "../../core/node-snapshot.js";

export interface DeviceChoice {
  /** Unique in the cluster. */
  readonly id: string;
  readonly driver: string;
  readonly pool: string;
  readonly device: resourcev1.Device;
  readonly slice: resourcev1.ResourceSlice;
}

export interface NodeInventory {
  readonly devices: readonly DeviceChoice[];
  /** A driver is still publishing: whoever wants all devices has to wait. */
  readonly incompletePool?: string;
}

export const deviceID = (driver: string, pool: string, device: string): string => `${driver}/${pool}/${device}`;

/** What an allocation has of devices. Whoever only looks after one does not use it. */
export function usesOf(allocation: resourcev1.AllocationResult | undefined): DeviceUse[] {
  return (allocation?.devices?.results ?? []).flatMap(({ adminAccess, driver, pool, device, shareID, consumedCapacity }) =>
    adminAccess === true
      ? []
      : [{ device: deviceID(driver, pool, device), ...(shareID !== undefined && { capacity: consumedCapacity ?? {} }) }],
  );
}

/** IN1, by pool, whether or not all are there. */
function poolsOf(slices: readonly resourcev1.ResourceSlice[]): ReadonlyMap<string, readonly resourcev1.ResourceSlice[]> {
  const pools = new Map<string, resourcev1.ResourceSlice[]>();
  for (const slice of slices) {
    const { driver, pool } = slice.spec ?? { driver: "", pool: undefined };
    const key = `${driver}/${pool?.name}`;
    const known = pools.get(key);
    const newest = known?.[0]?.spec?.pool.generation ?? -1;
    const own = pool?.generation ?? 0;
    if (known === undefined || own > newest) pools.set(key, [slice]);
    else if (own === newest) known.push(slice);
  }
  return pools;
}

export function newestSlices(slices: readonly resourcev1.ResourceSlice[]): resourcev1.ResourceSlice[] {
  return [...poolsOf(slices).values()].flat();
}

export function inventoryOf(node: SelectableNode, slices: readonly resourcev1.ResourceSlice[]): NodeInventory {
  const devices: DeviceChoice[] = [];
  let incompletePool: string | undefined;
  for (const [key, all] of poolsOf(slices)) {
    const near = all.flatMap((slice) => devicesFor(node, slice));
    if (near.length === 0) continue;
    if (all.length !== all[0]?.spec?.pool.resourceSliceCount) incompletePool = key;
    else devices.push(...near);
  }
  return { devices, ...(incompletePool !== undefined && { incompletePool }) };
}

/** Where a device can be used: a slice says it for all of its devices, or leaves it to each. */
export function placeOf({ slice, device }: Pick<DeviceChoice, "slice" | "device">): Place {
  return slice.spec?.perDeviceNodeSelection === true ? device : (slice.spec ?? {});
}

interface Place {
  readonly nodeName?: string | undefined;
  readonly allNodes?: boolean | undefined;
  readonly nodeSelector?: corev1.NodeSelector | undefined;
}

function isFor(node: SelectableNode, { nodeName, allNodes, nodeSelector }: Place): boolean {
  if (nodeName) return nodeName === node.name;
  return allNodes === true || (nodeSelector?.nodeSelectorTerms ?? []).some((term) => matchesNodeSelectorTerm(term, node));
}

function devicesFor(node: SelectableNode, slice: resourcev1.ResourceSlice): DeviceChoice[] {
  const { driver = "", pool, devices = [] } = slice.spec ?? {};
  const name = pool?.name ?? "";
  return devices
    .filter((device) => isFor(node, placeOf({ slice, device })))
    .map((device) => ({ id: deviceID(driver, name, device.name), driver, pool: name, device, slice }));
}
