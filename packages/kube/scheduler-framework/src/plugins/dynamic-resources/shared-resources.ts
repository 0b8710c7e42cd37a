// What devices share: counters of a pool that its devices draw on, and the capacity of one device that several claims draw on. Pure.
//
// SR1. A device is had only if every counter it draws on suffices for it, for the devices that are in use, and for those just chosen.
// SR2. A device that serves several claims draws on its counters once.
// Source: k8s.io/dynamic-resource-allocation structured, consumable capacity and available counters.
import { Quantity } from "@lenj/apimachinery";
import type { resourcev1 } from "@lenj/proto/k8s";
import type { DeviceUse } from "../../core/node-snapshot.js";
import { type DeviceChoice, deviceID, newestSlices } from "./inventory.js";

export type Capacity = Readonly<Record<string, Quantity>>;

/** A device with what is taken of its capacity. */
export interface Taken {
  readonly choice: DeviceChoice;
  readonly capacity: Capacity;
}

export class SharedResources {
  /** What is left, by driver, pool, counter set and counter. */
  readonly #counters = new Map<string, Quantity>();
  /** What is taken, by device. */
  readonly #capacity = new Map<string, Capacity[]>();

  constructor(slices: readonly resourcev1.ResourceSlice[], uses: readonly DeviceUse[]) {
    for (const { device, capacity } of uses)
      if (capacity !== undefined) this.#capacity.set(device, [...(this.#capacity.get(device) ?? []), parse(capacity)]);
    const used = new Set(uses.map(({ device }) => device));
    const all = newestSlices(slices);
    for (const { spec } of all)
      for (const { name, counters } of spec?.sharedCounters ?? [])
        for (const [counter, { value }] of Object.entries(counters))
          this.#counters.set(`${spec?.driver}/${spec?.pool.name}/${name}/${counter}`, Quantity.parse(String(value)));
    for (const { spec } of all)
      for (const device of spec?.devices ?? [])
        if (used.has(deviceID(spec.driver, spec.pool.name, device.name)))
          for (const [counter, value] of drawsOf({ driver: spec.driver, pool: spec.pool.name, device })) {
            const left = this.#counters.get(counter);
            if (left !== undefined) this.#counters.set(counter, left.subtract(value));
          }
  }

  /** What the device gives to such a request beside the others; undefined: it has not enough. */
  offer(choice: DeviceChoice, wanted: resourcev1.CapacityRequirements | undefined, others: readonly Taken[]): Capacity | undefined {
    // SR2.
    const hasDrawn = this.#capacity.has(choice.id) || others.some((one) => one.choice.id === choice.id);
    return hasDrawn || this.#suffices(choice, others) ? this.capacityFor(choice, wanted, others) : undefined;
  }

  /** The same without regard to counters. */
  capacityFor(
    { device, id }: DeviceChoice,
    wanted: resourcev1.CapacityRequirements | undefined,
    others: readonly Taken[],
  ): Capacity | undefined {
    const isShared = device.allowMultipleAllocations === true;
    const inUse = isShared
      ? [...(this.#capacity.get(id) ?? []), ...others.filter((one) => one.choice.id === id).map(({ capacity }) => capacity)]
      : [];
    const requests = parse(wanted?.requests ?? {});
    if (Object.keys(requests).some((name) => device.capacity?.[name] === undefined)) return undefined;
    const given: Record<string, Quantity> = {};
    for (const [name, capacity] of Object.entries(device.capacity ?? {})) {
      const share = shareOf(capacity, requests[name]);
      if (share === undefined) return undefined;
      const total = inUse.reduce((sum, one) => sum.add(one[name] ?? Quantity.zero), share);
      if (total.compare(Quantity.parse(String(capacity.value))) > 0) return undefined;
      given[name] = share;
    }
    return isShared ? given : {};
  }

  /** SR1. */
  #suffices(choice: DeviceChoice, others: readonly Taken[]): boolean {
    const own = drawsOf(choice);
    if (own.length === 0) return true;
    const devices = new Map(others.map((one) => [one.choice.id, one.choice]));
    const drawn = [...devices.values()].flatMap(drawsOf);
    return own.every(([counter, value]) => {
      const total = drawn.reduce((sum, [name, amount]) => (name === counter ? sum.add(amount) : sum), value);
      return total.compare(this.#counters.get(counter) ?? Quantity.zero) <= 0;
    });
  }
}

function drawsOf({ driver, pool, device }: Pick<DeviceChoice, "driver" | "pool" | "device">): [counter: string, value: Quantity][] {
  return (device.consumesCounters ?? []).flatMap(({ counterSet, counters }) =>
    Object.entries(counters).map(([name, { value }]): [string, Quantity] => [
      `${driver}/${pool}/${counterSet}/${name}`,
      Quantity.parse(String(value)),
    ]),
  );
}

/** What a request takes of one capacity, as the device's policy rounds it; undefined: it allows no such request. */
function shareOf({ value, requestPolicy }: resourcev1.DeviceCapacity, wanted: Quantity | undefined): Quantity | undefined {
  const read = (text: unknown): Quantity => Quantity.parse(String(text));
  if (wanted === undefined) return read(requestPolicy?.default ?? value);
  const { validRange, validValues = [] } = requestPolicy ?? {};
  if (validRange !== undefined) {
    const [min, max] = [read(validRange.min), validRange.max];
    const share = wanted.compare(min) < 0 ? min : validRange.step === undefined ? wanted : nextStep(wanted, min, read(validRange.step));
    return max !== undefined && share.compare(read(max)) > 0 ? undefined : share;
  }
  return validValues.length === 0 ? wanted : validValues.map(read).find((valid) => wanted.compare(valid) <= 0);
}

function nextStep(wanted: Quantity, min: Quantity, step: Quantity): Quantity {
  const steps = Math.ceil((wanted.value() - min.value()) / step.value());
  return Quantity.of(min.value() + step.value() * steps, "BinarySI");
}

function parse(amounts: Readonly<Record<string, unknown>>): Capacity {
  return Object.fromEntries(Object.entries(amounts).map(([name, value]) => [name, Quantity.parse(String(value))]));
}
