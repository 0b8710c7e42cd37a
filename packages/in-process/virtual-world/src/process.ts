import type { Timer } from "@lenj/base";

export interface Scheduler {
  readonly nowMs: number;
  after(delayMs: number, run: () => void): Timer;
  /** Whom the current event is attributed to, for traces. */
  actor?: string | undefined;
}

/**
 * One incarnation of a process. Its timers and messages wait while it is paused (SIGSTOP), and are dropped when it terminates.
 *
 * P1. Its code runs only through `run`; after terminate() none of it runs.
 */
export class VirtualProcess<Loop extends Scheduler = Scheduler> {
  readonly exitListeners = new Set<() => void>();
  #isAlive = true;
  #waiting: (() => void)[] | undefined;

  constructor(readonly loop: Loop) {}

  get isAlive(): boolean {
    return this.#isAlive;
  }

  get isPaused(): boolean {
    return this.#waiting !== undefined;
  }

  run(action: () => void): void {
    if (!this.#isAlive) return;
    if (this.#waiting === undefined) {
      action();
      return;
    }
    const { loop } = this;
    const { actor } = loop;
    this.#waiting.push(() => {
      loop.actor = actor;
      action();
    });
  }

  after(delayMs: number, action: () => void): Timer {
    let isCancelled = false;
    const timer = this.loop.after(delayMs, () => this.run(() => (isCancelled ? undefined : action())));
    return {
      cancel: () => {
        isCancelled = true;
        timer.cancel();
      },
    };
  }

  /** Without `ms`, it stays paused until resume(). */
  pause(ms?: number): void {
    if (!this.#isAlive || this.#waiting !== undefined) return;
    this.#waiting = [];
    if (ms !== undefined) this.loop.after(ms, () => this.resume());
  }

  /** Runs what fell due during the pause, in order. */
  resume(): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    // One event each, so that the promises of one settle before the next.
    for (const action of waiting) this.loop.after(0, () => this.run(action));
  }

  terminate(): void {
    if (!this.#isAlive) return;
    this.#isAlive = false;
    this.#waiting = undefined;
    for (const listener of [...this.exitListeners]) listener();
    this.exitListeners.clear();
  }
}
