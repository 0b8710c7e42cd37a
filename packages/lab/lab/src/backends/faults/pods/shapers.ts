// Decides the fate of each packet in one direction, after tc-netem(8) and tc-tbf(8). Pure.
import type { Random } from "@lenj/base";
import type { FaultParameters } from "@lenj/faults";
import { burstBytesOf } from "../network/link-plan.js";

/** `flipsBit` counts from the start of the packet. A packet that chance or a burst has spared is no hit. */
export type Fate = "drop" | { readonly waitMs: number; readonly flipsBit?: number; readonly isSpared?: true };
export type Shaper = (packetBytes: number, nowMs: number) => Fate;

/** Uniform numbers in [0, 1). Unlike netem's weighted average, repeating the previous number keeps the distribution. */
function correlated(random: Random, percent = 0): () => number {
  let last = random.next();
  return () => {
    if (random.next() * 100 >= percent) last = random.next();
    return last;
  };
}

export function delayShaper(
  { delayMs, jitterMs = 0, reorderPercent = 0, correlationPercent }: FaultParameters<"delay">,
  random: Random,
): Shaper {
  const next = correlated(random, correlationPercent);
  return () =>
    random.next() * 100 < reorderPercent ? { waitMs: 0, isSpared: true } : { waitMs: Math.max(0, delayMs + (2 * next() - 1) * jitterMs) };
}

/** The node's kernel has validated the IP header already and relies on it, so corruption spares the length of an IPv6 header. */
const headerBytes = 40;

export function lossShaper({ lossPercent, corruptPercent = 0, correlationPercent }: FaultParameters<"loss">, random: Random): Shaper {
  const [loss, corruption] = [correlated(random, correlationPercent), correlated(random, correlationPercent)];
  return (bytes) => {
    if (loss() * 100 < lossPercent) return "drop";
    if (corruption() * 100 >= corruptPercent) return { waitMs: 0, isSpared: true };
    return { waitMs: 0, flipsBit: bytes * 8 - 1 - random.below(Math.max(1, bytes - headerBytes) * 8) };
  };
}

const queueMsDefault = 400;

export function bandwidthShaper({ rateBits, queueBytes, burstBytes = burstBytesOf(rateBits) }: FaultParameters<"bandwidth">): Shaper {
  const bytesPerMs = rateBits / 8_000;
  const queueMs = queueBytes === undefined ? queueMsDefault : queueBytes / bytesPerMs;
  let busyUntilMs = Number.NEGATIVE_INFINITY;
  return (bytes, nowMs) => {
    if (busyUntilMs - nowMs > queueMs) return "drop";
    busyUntilMs = Math.max(busyUntilMs, nowMs - burstBytes / bytesPerMs) + bytes / bytesPerMs;
    return busyUntilMs > nowMs ? { waitMs: busyUntilMs - nowMs } : { waitMs: 0, isSpared: true };
  };
}
