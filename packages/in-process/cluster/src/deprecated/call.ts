// One request between two processes: it travels, is served, and its response travels back.
//
// C1. The result settles only in the caller's process, and at most once. A caller that died or gave up never sees the response.
import type { VirtualProcess } from "@lenj/virtual-world";

export type Receiver = Pick<VirtualProcess, "loop" | "isAlive" | "run" | "after">;

/** @deprecated Use `Connection` of @lenj/virtual-world. */
export class Call<T> {
  readonly result: Promise<T>;
  #resolve!: (value: T) => void;
  #reject!: (error: unknown) => void;
  #isOver = false;
  readonly #listeners: (() => void)[] = [];

  constructor(
    readonly from: Receiver,
    readonly delayMs: () => number,
    signal: AbortSignal | undefined,
  ) {
    this.result = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    const onAbort = (): void => this.abort(signal?.reason);
    if (signal?.aborted === true) onAbort();
    else if (signal !== undefined) {
      signal.addEventListener("abort", onAbort, { once: true });
      this.whenOver(() => signal.removeEventListener("abort", onAbort));
    }
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** The caller gives up now. */
  abort(error: unknown): void {
    this.#end(() => this.#reject(error));
  }

  /** Calls `listener` once the caller has its response or has given up. */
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
