// Commands that make a host's link worse, and restore it. Pure.
import type { LinkQuality } from "@lenj/faults";

/** Matches this share of packets, as iptables-translate does for `-m statistic`. Unlike `numgen`, it needs no kernel module. */
export function lossMatch(percent: number): string {
  return `meta random & 2147483647 < ${Math.round((percent / 100) * 2 ** 31)}`;
}

/** What may pass at once after an idle time: 20 ms of traffic, up to 32 KiB. A fixed size would be minutes of traffic on a slow link. */
export const burstBytesOf = (rateBits: number): number => Math.min(32 * 1_024, Math.ceil((rateBits / 8) * 0.02));

/** tbf drops every packet that is larger than its burst. */
const frameBytesMax = 1_600;

/** The packets that a link's rate has held back or dropped, from `tc -s -j qdisc show`. tbf may count a packet as over its limit twice. */
export function countLimited(listing: string): number {
  const [{ kind = "", packets = 0, overlimits = 0, drops = 0, qlen = 0 } = {}] = JSON.parse(listing) as Partial<QueueStatistics>[];
  return kind === "tbf" ? Math.min(overlimits, packets + qlen) + drops : kind === "netem" ? packets + qlen + drops : 0;
}

type QueueStatistics = { kind: string } & Record<"packets" | "overlimits" | "drops" | "qlen", number>;

/**
 * Arguments of `tc` for one end of a link; undefined: nothing to shape there. Only a delay needs the kernel's netem, which not every kernel
 * has (delay-line.ts is for those); loss is left to the bridge's rules.
 */
export function planShaping(device: string, { delayMs, rateBits }: LinkQuality): string[] | undefined {
  if (delayMs === undefined && rateBits === undefined) return undefined;
  const discipline =
    delayMs === undefined
      ? ["tbf", "rate", `${rateBits}bit`, "burst", `${Math.max(frameBytesMax, burstBytesOf(rateBits ?? 0))}`, "latency", "400ms"]
      : ["netem", "delay", `${delayMs}ms`, ...(rateBits === undefined ? [] : ["rate", `${rateBits}bit`])];
  return ["qdisc", "replace", "dev", device, "root", ...discipline];
}

/** Whether `tc` failed because the kernel lacks what it was asked for. */
export const isUnknownDiscipline = (error: unknown): boolean => /qdisc kind is unknown/.test(String(error));

/** "100 ms slower, losing 5 %, at 1 Mbit/s" */
export function describeLink({ delayMs, lossPercent, rateBits }: LinkQuality): string {
  return [
    ...(delayMs === undefined ? [] : [`${delayMs} ms slower`]),
    ...(lossPercent === undefined ? [] : [`losing ${lossPercent} %`]),
    ...(rateBits === undefined ? [] : [`at ${rateBits / 1e6} Mbit/s`]),
  ].join(", ");
}
