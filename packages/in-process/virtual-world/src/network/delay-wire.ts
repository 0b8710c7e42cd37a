// One direction of a connection that loses nothing: each message arrives after its delay, and never before the one sent before it.
import type { VirtualProcess } from "../process.js";
import type { Wire } from "./connection.js";

export class DelayWire implements Wire {
  readonly #underWay: (() => void)[] = [];
  #lastDueMs = 0;

  constructor(
    readonly receiver: Pick<VirtualProcess, "loop" | "run">,
    /** Undefined: the message needs no timer, unless an earlier one is still on its way. */
    readonly delayMs: () => number | undefined,
  ) {}

  send(_label: string, _message: unknown, arrive: () => void): void {
    const { loop } = this.receiver;
    const delayMs = this.delayMs();
    this.#underWay.push(arrive);
    // The queue decides the order, not the timers: after a pause they fire late and close together.
    const deliver = (): void => this.receiver.run(() => this.#underWay.shift()?.());
    if (delayMs === undefined && this.#underWay.length === 1) return deliver();
    this.#lastDueMs = Math.max(this.#lastDueMs, loop.nowMs + (delayMs ?? 0));
    loop.after(this.#lastDueMs - loop.nowMs, deliver);
  }

  clear(): void {
    this.#underWay.length = 0;
  }
}
