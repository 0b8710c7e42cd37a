// Messages that travel one after the other: each arrives after its delay, and never before the one that was sent before it.
//
// D1. What arrives while the receiver is stopped waits for it, in order; what arrives after its death reaches nobody.
// D2. After breakOff() nothing arrives any more but the error that it gave.
import { BoundedQueue } from "@lenj/base";
import type { VirtualProcess } from "./process.js";

/** Far more than a simulation sends; a receiver this far behind is a bug. */
const undeliveredMax = 1_000_000;

export class Delivery<T> {
  readonly #inbox = new BoundedQueue<T>(undeliveredMax);
  readonly #underWay: (() => void)[] = [];
  #lastDueMs = 0;
  #isBroken = false;

  constructor(
    readonly receiver: VirtualProcess,
    readonly delayMs: () => number,
  ) {}

  /** Whether anybody will ever take what is sent. */
  get isOpen(): boolean {
    return !this.#isBroken && this.receiver.isAlive;
  }

  send(message: T): void {
    this.#travel(() => this.#inbox.offer(message));
  }

  /** After everything that was sent. */
  end(error?: unknown): void {
    this.#travel(() => {
      if (error === undefined) this.#inbox.close();
      else this.#inbox.fail(error);
    });
  }

  /** Now, whatever is under way. */
  breakOff(error: unknown): void {
    if (this.#isBroken) return;
    this.#isBroken = true;
    this.#underWay.length = 0;
    this.receiver.run(() => this.#inbox.fail(error));
  }

  /** Sends everything that comes from `messages`, and how they end. */
  async forward(messages: AsyncIterable<T>): Promise<void> {
    try {
      for await (const message of messages) {
        if (!this.isOpen) return;
        this.send(message);
      }
      this.end();
    } catch (error) {
      this.end(error);
    }
  }

  [Symbol.asyncIterator](): AsyncIterator<T, undefined> {
    return this.#inbox[Symbol.asyncIterator]();
  }

  #travel(arrive: () => void): void {
    if (!this.isOpen) return;
    const { loop } = this.receiver;
    this.#lastDueMs = Math.max(this.#lastDueMs, loop.nowMs + this.delayMs());
    this.#underWay.push(arrive);
    // Whose turn it is decides, not whose timer it was: after a stop they come late and close together.
    loop.after(this.#lastDueMs - loop.nowMs, () => {
      // What comes of news is the deed of whoever hears them.
      loop.actor = undefined;
      this.receiver.run(() => this.#underWay.shift()?.());
    });
  }
}
