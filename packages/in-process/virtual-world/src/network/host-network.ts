// The links between hosts, with their faults and traffic counters.
import type { LinkQuality } from "@lenj/faults";
import type { EventLoop } from "../event-loop.js";

export const latencyMs = 1;
/** Linux's minimum retransmission timeout. */
export const retransmitMs = 200;
/** Ethernet, IP, TCP, TLS and HTTP/2. */
const headerBytes = 100;
/** A link with limited bandwidth drops what would wait longer, as on a real lab. */
const queueMsMax = 400;

export class HostNetwork {
  cuts: readonly (readonly [string, string, "one-way"?])[] = [];
  readonly links = new Map<string, LinkQuality>();
  readonly #busyUntilMs = new Map<string, number>();
  readonly #sentBytes = new Map<string, Map<string, number>>();

  constructor(readonly loop: EventLoop) {}

  get flows(): { readonly from: string; readonly to: string; readonly bytes: number }[] {
    return [...this.#sentBytes].flatMap(([from, sent]) => [...sent].map(([to, bytes]) => ({ from, to, bytes })));
  }

  isCut(from: string, to: string): boolean {
    if (this.links.get(from)?.lossPercent === 100 || this.links.get(to)?.lossPercent === 100) return true;
    return this.cuts.some(([a, b, oneWay]) => (a === from && b === to) || (oneWay === undefined && a === to && b === from));
  }

  areConnected(host: string, other: string): boolean {
    return !this.isCut(host, other) && !this.isCut(other, host);
  }

  /** Sends one packet. Returns how long it travels, or undefined if it is lost. */
  transmit(from: string, to: string, bytes: number): number | undefined {
    if (this.isCut(from, to)) return undefined;
    const outMs = this.#cross(from, "out", bytes);
    const inMs = outMs === undefined ? undefined : this.#cross(to, "in", bytes);
    if (outMs === undefined || inMs === undefined) return undefined;
    const sent = this.#sentBytes.get(from) ?? new Map<string, number>();
    this.#sentBytes.set(from, sent.set(to, (sent.get(to) ?? 0) + bytes + headerBytes));
    return latencyMs + outMs + inMs;
  }

  #cross(host: string, direction: "in" | "out", bytes: number): number | undefined {
    const { delayMs = 0, lossPercent, rateBits } = this.links.get(host) ?? {};
    const { nowMs, random } = this.loop;
    if (lossPercent !== undefined && random.next() * 100 < lossPercent) return undefined;
    if (rateBits === undefined) return delayMs;
    const queuedMs = Math.max(0, (this.#busyUntilMs.get(`${host} ${direction}`) ?? 0) - nowMs);
    if (queuedMs > queueMsMax) return undefined;
    const busyMs = queuedMs + ((bytes + headerBytes) * 8_000) / rateBits;
    this.#busyUntilMs.set(`${host} ${direction}`, nowMs + busyMs);
    return delayMs + Math.ceil(busyMs);
  }
}

/** Estimates the encoded size of a message, for the traffic counters. */
export function sizeOf(message: unknown): number {
  if (typeof message === "string") return message.length;
  if (ArrayBuffer.isView(message)) return message.byteLength;
  if (typeof message !== "object" || message === null) return 2;
  let bytes = 0;
  for (const value of Object.values(message)) bytes += sizeOf(value);
  return bytes;
}
