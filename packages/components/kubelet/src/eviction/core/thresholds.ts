// Eviction thresholds. Upstream: pkg/kubelet/eviction/helpers.go.
import { parseAmount, wholeUnits } from "../../cgroups/core/amount.js";

export type ScarceResource = "memory" | "ephemeral-storage" | "inodes" | "pids";

/** Amounts ("100Mi") or shares of all that there is ("10%"). What has none is not watched. */
export type EvictionThresholds = Readonly<Partial<Record<ScarceResource, string>>>;

const resourcesBySignal: ReadonlyMap<string, ScarceResource> = new Map([
  ["memory.available", "memory"],
  ["nodefs.available", "ephemeral-storage"],
  ["nodefs.inodesFree", "inodes"],
  ["pid.available", "pids"],
]);

/** "memory.available<100Mi,nodefs.available<10%" as pairs. */
export function splitThresholds(text: string): (readonly [signal: string, amount: string])[] {
  return text.split(",").flatMap((part) => {
    const [signal = "", amount] = part.split("<").map((word) => word.trim());
    return amount === undefined ? [] : [[signal, amount] as const];
  });
}

export function parseThresholds(text: string): EvictionThresholds {
  const thresholds: Partial<Record<ScarceResource, string>> = {};
  for (const [signal, amount] of splitThresholds(text)) {
    const resource = resourcesBySignal.get(signal);
    if (resource !== undefined) thresholds[resource] = amount;
  }
  return thresholds;
}

export const isThreshold = (amount: string): boolean => /^\d+(\.\d+)?%$/.test(amount) || parseAmount(amount) !== undefined;

/** Both ends of the scale switch a threshold off. */
const isOff = (amount: string): boolean => Number.parseFloat(amount) === 0 || amount === "100%";

/** Whether the threshold is set for a signal that this kubelet does not monitor. */
export const isIdle = (signal: string, amount: string): boolean => !resourcesBySignal.has(signal) && !isOff(amount);

/** In the units of `capacity`; 0 for none. */
export function amountOf(threshold: string | undefined, capacity: number): number {
  if (threshold === undefined || isOff(threshold)) return 0;
  return threshold.endsWith("%") ? Math.floor((capacity * Number.parseFloat(threshold)) / 100) : wholeUnits(threshold);
}
