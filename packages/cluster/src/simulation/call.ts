// One call from a process to another or to the store: it travels, is served, and its answer travels back.
//
// C1. The answer settles in the caller's process only, and at most once: a caller that died or gave up never hears of it.
import type { VirtualProcess } from "./process.js";

export class Call<T> {
  readonly result: Promise<T>;
  #resolve!: (value: T) => void;
  #reject!: (error: unknown) => void;
  #isOver = false;
  readonly #listeners: (() => void)[] = [];

  constructor(
    readonly from: VirtualProcess,
    readonly delayMs: () => number,
    signal: AbortSignal | undefined,
  ) {
    this.result = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    const onAbort = (): void => this.#end(() => this.#reject(signal?.reason));
    if (signal?.aborted === true) onAbort();
    else if (signal !== undefined) {
      signal.addEventListener("abort", onAbort, { once: true });
      this.whenOver(() => signal.removeEventListener("abort", onAbort));
    }
  }

  /** Calls `listener` once the caller has its answer or gave up. */
  whenOver(listener: () => void): void {
    if (this.#isOver) listener();
    else this.#listeners.push(listener);
  }

  /** Nothing is sent of a call that is over. */
  send(serve: () => void, moreMs = 0): void {
    if (!this.#isOver) this.from.loop.after(this.delayMs() + moreMs, serve);
  }

  answer(work: Promise<T>): void {
    work.then(
      (value) => this.#travelBack(() => this.#resolve(value)),
      (error: unknown) => this.fail(error),
    );
  }

  fail(error: unknown): void {
    this.#travelBack(() => this.#reject(error));
  }

  #travelBack(settle: () => void): void {
    if (!this.#isOver) this.from.after(this.delayMs(), () => this.#end(settle));
  }

  #end(settle: () => void): void {
    if (this.#isOver) return;
    this.#isOver = true;
    for (const listener of this.#listeners) listener();
    settle();
  }
}
