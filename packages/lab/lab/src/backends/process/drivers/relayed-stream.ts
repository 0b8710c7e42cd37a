// One direction of a relayed TCP connection. A relay cannot drop packets, so it shows what applications see of that: data arrives late.
//
// S1. Bytes arrive complete and in order, and the end of the stream arrives after them.
// S2. Nothing crosses a partition, not even the end of the stream. The connection continues when the partition heals.
import type { Socket } from "node:net";

/** The sender is slowed down beyond this, as by a TCP window. */
const queuedBytesMax = 1024 * 1024;
/** Linux's TCP_RTO_MIN. It doubles with each loss in a row (RFC 6298, section 5.5). */
const retransmitMsMin = 200;
const retransmitMsMax = 60_000;

/** The way from one host to another. */
export interface Path {
  isBlocked(): boolean;
  delayMs(): number;
  /** Decides the fate of one transmission. */
  isLost(): boolean;
  /** Accounts for bytes that are sent now. Returns how long they wait for bandwidth, in milliseconds. */
  transmit(bytes: number): number;
}

export class RelayedStream {
  readonly #queue: { readonly data: Buffer | "end" | "close"; dueMs: number }[] = [];
  #queuedBytes = 0;
  #retransmitMs = retransmitMsMin;
  #timer: NodeJS.Timeout | undefined;

  constructor(
    readonly from: Socket,
    readonly to: Socket,
    readonly path: Path,
  ) {
    from.on("data", (data: Buffer) => this.#add(data));
    from.on("error", () => from.destroy());
    for (const event of ["end", "close"] as const) from.once(event, () => this.#add(event));
    to.on("drain", () => this.#throttle());
  }

  /** Data does not keep waiting for a fault that has ended. */
  onPathChanged(): void {
    const latestMs = performance.now() + this.path.delayMs();
    for (const entry of this.#queue) entry.dueMs = Math.min(entry.dueMs, latestMs);
    this.#deliver();
  }

  #add(data: Buffer | "end" | "close"): void {
    const bytes = typeof data === "string" ? 0 : data.length;
    this.#queuedBytes += bytes;
    this.#queue.push({ data, dueMs: performance.now() + this.path.transmit(bytes) + this.path.delayMs() });
    if (this.#timer === undefined) this.#deliver();
    this.#throttle();
  }

  #deliver(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.path.isBlocked()) return;
    const nowMs = performance.now();
    const later = this.#queue.findIndex(({ dueMs }) => dueMs > nowMs);
    const due = later === -1 ? this.#queue.length : later;
    if (due > 0 && this.path.isLost()) {
      this.#timer = setTimeout(() => this.#deliver(), this.#retransmitMs);
      this.#retransmitMs = Math.min(2 * this.#retransmitMs, retransmitMsMax);
      return;
    }
    this.#retransmitMs = retransmitMsMin;
    for (const { data } of this.#queue.splice(0, due)) {
      if (data === "end") this.to.end();
      else if (data === "close") this.to.destroySoon();
      else {
        this.#queuedBytes -= data.length;
        this.to.write(data);
      }
    }
    const [next] = this.#queue;
    if (next !== undefined) this.#timer = setTimeout(() => this.#deliver(), next.dueMs - nowMs);
    this.#throttle();
  }

  #throttle(): void {
    if (this.#queuedBytes > queuedBytesMax || this.to.writableNeedDrain) this.from.pause();
    else this.from.resume();
  }
}
