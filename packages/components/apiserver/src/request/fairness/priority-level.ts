// Seats of one priority level, and the queues before them.
//
// PL1. A free seat goes to the queues in turn, so that a flow with a thousand requests waits no less than one with a single.
// PL2. A flow has a hand of queues and takes the shortest: one that floods its hand seldom meets all queues of another.
// PL3. Who waits too long, or finds its queue full, is told to come back.
// Source: KEP-1040; k8s.io/apiserver pkg/util/flowcontrol/fairqueuing, shufflesharding.

import { type Clock, startDeadline } from "@lenj/base";
import { dataViewOf } from "@lenj/base/bytes";
import { createHash } from "@lenj/base/hash";
import { Overloaded } from "../flow-control.js";
import type { SeatHolder, SeatLimits, SeatPool } from "./seat-pool.js";

export interface LevelLimits extends SeatLimits {
  /** Undefined: nobody waits. */
  readonly queuing: { readonly queues: number; readonly handSize: number; readonly queueLengthLimit: number } | undefined;
}

export class PriorityLevel implements SeatHolder {
  readonly #pool: SeatPool;
  readonly #clock: Clock;
  readonly #waitMsMax: number;
  #limits: LevelLimits;
  #inUse = 0;
  /** Who waits, by queue; each takes a seat by being called. */
  readonly #queues = new Map<number, (() => void)[]>();
  #turn = -1;

  constructor(limits: LevelLimits, options: { readonly clock: Clock; readonly waitMsMax: number; readonly pool: SeatPool }) {
    this.#limits = limits;
    this.#clock = options.clock;
    this.#waitMsMax = options.waitMsMax;
    this.#pool = options.pool;
    this.#pool.add(this);
  }

  get limits(): SeatLimits {
    return this.#limits;
  }

  get isWaiting(): boolean {
    return this.#queues.size > 0;
  }

  get waitingCount(): number {
    return [...this.#queues.values()].reduce((sum, queue) => sum + queue.length, 0);
  }

  get inUse(): number {
    return this.#inUse;
  }

  change(limits: LevelLimits): void {
    this.#limits = limits;
    this.fill();
  }

  /** Lets everybody in who is still there; nobody new may come. */
  close(): void {
    this.#pool.delete(this);
    this.change({ seats: undefined, queuing: undefined });
  }

  /** Resolves with a seat that is to be released once. Rejects with Overloaded, or with the signal's reason. */
  take(flow: string, signal: AbortSignal): (() => void) | Promise<() => void> {
    if (!this.isWaiting && this.#pool.hasRoomFor(this)) return this.#seat();
    const { queuing } = this.#limits;
    if (queuing === undefined) throw new Overloaded(1);
    const number = this.#shortestOf(flow, queuing);
    const queue = this.#queues.get(number) ?? [];
    if (queue.length >= queuing.queueLengthLimit) throw new Overloaded(1);
    this.#queues.set(number, queue);
    return this.#wait(number, queue, signal);
  }

  async #wait(number: number, queue: (() => void)[], within: AbortSignal): Promise<() => void> {
    const deadline = startDeadline(this.#clock, this.#waitMsMax, within);
    try {
      return await new Promise<() => void>((resolve, reject) => {
        const sit = (): void => resolve(this.#seat());
        queue.push(sit);
        deadline.signal.addEventListener(
          "abort",
          () => {
            const position = queue.indexOf(sit);
            // Seated already: the caller has the seat and releases it.
            if (position < 0) return;
            queue.splice(position, 1);
            if (queue.length === 0) this.#queues.delete(number);
            reject(within.aborted ? (within.reason as Error) : new Overloaded(1));
          },
          { once: true },
        );
      });
    } finally {
      deadline.cancel();
    }
  }

  #seat(): () => void {
    this.#inUse += 1;
    return () => {
      this.#inUse -= 1;
      this.#pool.onFreeSeat();
    };
  }

  fill(): void {
    while (this.isWaiting && this.#pool.hasRoomFor(this)) {
      const numbers = [...this.#queues.keys()].sort((a, b) => a - b);
      const next = numbers.find((number) => number > this.#turn) ?? (numbers[0] as number);
      this.#turn = next;
      const queue = this.#queues.get(next) as (() => void)[];
      const sit = queue.shift();
      if (queue.length === 0) this.#queues.delete(next);
      sit?.();
    }
  }

  #shortestOf(flow: string, { queues, handSize }: NonNullable<LevelLimits["queuing"]>): number {
    const digest = createHash("sha256").update(flow).digest();
    const free = Array.from({ length: queues }, (_, number) => number);
    const hand = Array.from({ length: Math.min(handSize, queues) }, (_, card) => {
      const [number = 0] = free.splice(dataViewOf(digest).getUint16((card * 2) % 32, true) % free.length, 1);
      return number;
    });
    const length = (number: number): number => this.#queues.get(number)?.length ?? 0;
    return hand.reduce((best, number) => (length(number) < length(best) ? number : best));
  }
}
