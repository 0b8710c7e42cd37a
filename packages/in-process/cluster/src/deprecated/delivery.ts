// Messages that travel one after the other: each arrives after its delay, and never before the one that was sent before it.
//
// D1. What arrives while the receiver is stopped waits for it, in order; what arrives after its death reaches nobody.
// D2. After breakOff() nothing arrives any more but the error that it gave.
import { BoundedQueue } from "@lenj/base";
import { DelayWire } from "@lenj/virtual-world";
import type { Receiver } from "./call.js";

/** Far more than a simulation sends; a receiver this far behind is a bug. */
const undeliveredMax = 1_000_000;

/** @deprecated Use `Connection` of @lenj/virtual-world. */
export class Delivery<T> {
  readonly #inbox = new BoundedQueue<T>(undeliveredMax);
  readonly #wire: DelayWire;
  #isBroken = false;

  constructor(
    readonly receiver: Receiver,
    /** Undefined: the message needs no timer, unless an earlier one is still on its way. */
    readonly delayMs: () => number | undefined,
  ) {
    this.#wire = new DelayWire(receiver, delayMs);
  }

  /** Whether anybody will ever take what is sent. */
  get isOpen(): boolean {
    return !this.#isBroken && this.receiver.isAlive;
  }

  send(message: T): void {
    this.travel(() => this.#inbox.offer(message));
  }

  /** After everything that was sent. */
  end(error?: unknown): void {
    this.travel(() => {
      if (error === undefined) this.#inbox.close();
      else this.#inbox.fail(error);
    });
  }

  /** Now, whatever is under way. */
  breakOff(error: unknown): void {
    if (this.#isBroken) return;
    this.#isBroken = true;
    this.#wire.clear();
    this.receiver.run(() => this.#inbox.fail(error));
  }

  /** As breakOff(), but the receiver sees the error even while it is paused. */
  abort(error: unknown): void {
    this.breakOff(error);
    this.#inbox.fail(error);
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

  /** Runs `arrive` in the receiver after the delay, and after everything that was sent before. */
  travel(arrive: () => void): void {
    if (this.isOpen) this.#wire.send("", undefined, arrive);
  }
}
