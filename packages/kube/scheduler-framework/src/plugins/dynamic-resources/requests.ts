// The ways in which the requests of a claim could be served on one node. Pure.
// Source: k8s.io/dynamic-resource-allocation structured, allocator.
import { getOrInsert, messageOf } from "@lenj/base";
import type { resourcev1 } from "@lenj/proto/k8s";
import { selectsDevice } from "./device-selector.js";
import type { DeviceChoice, NodeInventory } from "./inventory.js";
import type { SharedResources } from "./shared-resources.js";

/** Of one claim. */
export const devicesMax = 32;

export type Wanted = resourcev1.ExactDeviceRequest | resourcev1.DeviceSubRequest;

/** One way to serve a request. */
export interface Alternative {
  readonly name: string;
  readonly wanted: Wanted;
  readonly deviceClass: resourcev1.DeviceClass | undefined;
  readonly candidates: readonly DeviceChoice[];
  readonly count: number;
  /** Throws what a selector is wrong about. Only devices that the search reaches can cause that. */
  selects(choice: DeviceChoice): boolean;
}

interface Supply {
  readonly inventory: NodeInventory;
  readonly shared: SharedResources;
  readonly deviceClass: (name: string) => resourcev1.DeviceClass | undefined;
}

const nameOf = ({ metadata }: resourcev1.ResourceClaim): string => `claim ${metadata?.namespace}/${metadata?.name}`;

export const subjectOf = (claim: resourcev1.ResourceClaim, { name }: { readonly name: string }): string =>
  `${nameOf(claim)}, request ${name.replace(/.*\//, "")}`;

/** By request. Throws if the claim can get no result on this node. */
export function alternativesOf(claim: resourcev1.ResourceClaim, supply: Supply): Alternative[][] {
  let total = 0;
  return (claim.spec?.devices?.requests ?? []).map((request) => {
    const { name, exactly, firstAvailable = [] } = request;
    const ways = exactly
      ? [alternativeOf(claim, name, exactly, supply)]
      : firstAvailable.map((wanted) => alternativeOf(claim, `${name}/${wanted.name}`, wanted, supply));
    const least = Math.min(...ways.map(({ count }) => count));
    if (total + least > devicesMax)
      throw new Error(
        `${subjectOf(claim, request)}: adding ${least} devices exceeds the claim limit of ${devicesMax}, with ${total} already accounted for`,
      );
    total += least;
    return ways;
  });
}

function alternativeOf(claim: resourcev1.ResourceClaim, name: string, wanted: Wanted, supply: Supply): Alternative {
  const { devices, incompletePool, invalidPool } = supply.inventory;
  const deviceClass = supply.deviceClass(wanted.deviceClassName);
  const known = new Map<DeviceChoice, boolean>();
  const selects = (choice: DeviceChoice): boolean =>
    getOrInsert(
      known,
      choice,
      () =>
        matchesAll(deviceClass?.spec?.selectors, choice, `class ${wanted.deviceClassName}`) &&
        matchesAll(wanted.selectors, choice, nameOf(claim)),
    );
  const common = { name, wanted, deviceClass, selects };
  if (wanted.allocationMode !== "All") return { ...common, candidates: devices, count: wanted.count ?? 1 };
  const pool = incompletePool ?? invalidPool;
  if (pool !== undefined)
    throw new Error(
      `${subjectOf(claim, common)}: asks for all devices, but resource pool ${pool} is currently ${incompletePool ? "being updated" : "invalid"}`,
    );
  const candidates = devices.filter((choice) => selects(choice) && supply.shared.capacityFor(choice, wanted.capacity, []) !== undefined);
  return { ...common, candidates, count: candidates.length };
}

function matchesAll(selectors: readonly resourcev1.DeviceSelector[] = [], { driver, device }: DeviceChoice, owner: string): boolean {
  return selectors.every(({ cel }, position) => {
    try {
      return selectsDevice(cel?.expression ?? "", driver, device);
    } catch (error) {
      throw new Error(`${owner}: selector #${position}: CEL runtime error: ${messageOf(error)}`, { cause: error });
    }
  });
}
