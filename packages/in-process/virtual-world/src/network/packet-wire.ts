// One direction of a TCP connection over a HostNetwork.
//
// W1. Messages arrive in order and at most once. A lost one is retransmitted, and delays those behind it.
// W2. If the oldest message cannot be delivered for `stallTimeoutMs`, the connection times out. That also bounds the queue.
import type { Timer } from "@lenj/base";
import type { VirtualProcess } from "../process.js";
import { reset, type Wire } from "./connection.js";
import { type HostNetwork, retransmitMs, sizeOf } from "./host-network.js";

const stallTimeoutMs = 30_000;
const retransmitMsMax = 1_600;

export interface HostProcess extends VirtualProcess {
  readonly name: string;
  readonly host: string;
}

interface Segment {
  readonly label: string;
  readonly bytes: number;
  readonly sentMs: number;
  readonly arrive: () => void;
  /** Undefined while it is lost. */
  dueMs?: number | undefined;
}

export class PacketWire implements Wire {
  readonly #queue: Segment[] = [];
  #timer: Timer | undefined;
  #backoffMs = retransmitMs;

  constructor(
    readonly network: HostNetwork,
    readonly from: HostProcess,
    readonly to: HostProcess,
    readonly onTimeout: () => void,
  ) {}

  send(label: string, message: unknown, arrive: () => void): void {
    const segment = { label, bytes: message === reset ? 0 : sizeOf(message), arrive, sentMs: this.network.loop.nowMs };
    this.#transmit(segment);
    this.#queue.push(segment);
    this.#schedule();
  }

  clear(): void {
    this.#queue.length = 0;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #transmit(segment: Segment): void {
    const delayMs = this.network.transmit(this.from.host, this.to.host, segment.bytes);
    segment.dueMs = delayMs === undefined ? undefined : this.network.loop.nowMs + delayMs;
  }

  #schedule(): void {
    const { loop } = this.network;
    const first = this.#queue[0];
    if (first === undefined || this.#timer !== undefined) return;
    const waitMs = first.dueMs === undefined ? this.#backoffMs : this.to.isPaused ? retransmitMs : first.dueMs - loop.nowMs;
    this.#timer = loop.after(waitMs, () => {
      this.#timer = undefined;
      this.#onTimer(first);
      this.#schedule();
    });
  }

  #onTimer(first: Segment): void {
    const { loop } = this.network;
    const obstacle = first.dueMs === undefined ? " (retransmission)" : this.to.isPaused ? " (the receiver is paused)" : "";
    loop.describe(`${this.from.name} → ${this.to.name} ${first.label}${obstacle}`);
    if (obstacle === "") {
      this.#backoffMs = retransmitMs;
      // The timer may be early by a rounding error.
      while ((this.#queue[0]?.dueMs ?? Number.POSITIVE_INFINITY) <= loop.nowMs + 0.001)
        this.to.run((this.#queue.shift() as Segment).arrive);
    } else if (loop.nowMs - first.sentMs >= stallTimeoutMs) {
      this.clear();
      this.onTimeout();
    } else {
      this.#backoffMs = Math.min(retransmitMsMax, 2 * this.#backoffMs);
      for (const segment of this.#queue) if (segment.dueMs === undefined) this.#transmit(segment);
    }
  }
}
