// Which devices there are for a node, from the slices that drivers publish.
//
// IN1. Of a pool only the newest generation counts, and only when all its slices are there.
// IN2. Pools are tried by driver and name, those with binding conditions last, and their slices by name.
// IN3. A pool whose slices contradict each other offers nothing.
// IN4. A node selector that does not parse, in any slice, is an error.
// Source: k8s.io/dynamic-resource-allocation structured, pools.
import { matchesNodeSelectorTerm, type SelectableNode, termsError } from "@lenj/api/node-selection";
import { compareStrings } from "@lenj/base";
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
  /** IN3. */
  readonly invalidPool?: string;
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
  for (const { metadata, spec } of slices)
    for (const { nodeSelector } of spec?.perDeviceNodeSelection ? (spec.devices ?? []) : [spec ?? { nodeSelector: undefined }]) {
      const error = nodeSelector && termsError(nodeSelector.nodeSelectorTerms, "nodeSelectorTerms");
      if (error)
        throw new Error(
          `gather pool information: failed to perform node selection for slice ${metadata?.name}: failed to parse node selector: ${error}`,
        );
    }
  const pools: DeviceChoice[][] = [];
  const problems: { incompletePool?: string; invalidPool?: string } = {};
  for (const [key, all] of poolsOf(slices)) {
    const isNear = (slice: resourcev1.ResourceSlice): boolean => isFor(node, slice.spec ?? {}) || devicesFor(node, slice).length > 0;
    if (!all.some(isNear)) continue;
    const byName = [...all].sort((a, b) => compareStrings(a.metadata?.name ?? "", b.metadata?.name ?? ""));
    const near = byName.flatMap((slice) => devicesFor(node, slice));
    if (all.length !== all[0]?.spec?.pool.resourceSliceCount) problems.incompletePool ??= key;
    else if (!isConsistent(all, near)) problems.invalidPool ??= key;
    else if (near.length > 0) pools.push(near);
  }
  const rankOf = (pool: readonly DeviceChoice[]): string =>
    [pool.some(({ device }) => device.bindingConditions?.length), pool[0]?.driver, pool[0]?.pool].join(" ");
  return { devices: pools.sort((a, b) => compareStrings(rankOf(a), rankOf(b))).flat(), ...problems };
}

function isConsistent(slices: readonly resourcev1.ResourceSlice[], near: readonly DeviceChoice[]): boolean {
  const sets = slices.flatMap(({ spec }) => spec?.sharedCounters ?? []);
  const counters = new Map(sets.map(({ name, counters }) => [name, counters]));
  const draws = slices.flatMap(({ spec }) => spec?.devices ?? []).flatMap(({ consumesCounters = [] }) => consumesCounters);
  return (
    counters.size === sets.length &&
    new Set(near.map(({ id }) => id)).size === near.length &&
    draws.every((draw) => Object.keys(draw.counters).every((name) => counters.get(draw.counterSet)?.[name] !== undefined))
  );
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

export function devicesFor(node: SelectableNode, slice: resourcev1.ResourceSlice): DeviceChoice[] {
  const { driver = "", pool, devices } = slice.spec ?? {};
  const name = pool?.name ?? "";
  return (devices ?? [])
    .filter((device) => isFor(node, placeOf({ slice, device })))
    .map((device) => ({ id: deviceID(driver, name, device.name), driver, pool: name, device, slice }));
}
