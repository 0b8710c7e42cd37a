// How far the caches are, and who waits for them to get further.

import type { Clock } from "@lenj/base";
import { abortable } from "@lenj/base";

interface Waiter {
  readonly revision: number;
  readonly settle: (reached: boolean) => void;
}

/** The revision up to which all caches are complete. */
export class RevisionClock {
  #revision = 0;
  #waiters: Waiter[] = [];

  get revision(): number {
    return this.#revision;
  }

  advance(revision: number): void {
    if (revision <= this.#revision) return;
    this.#revision = revision;
    if (this.#waiters.length === 0) return;
    const due = this.#waiters.filter((waiter) => waiter.revision <= revision);
    if (due.length === 0) return;
    this.#waiters = this.#waiters.filter((waiter) => waiter.revision > revision);
    for (const waiter of due) waiter.settle(true);
  }

  /** Goes back to `revision`, if that is lower: the store was rolled back. */
  rewind(revision: number): void {
    this.#revision = Math.min(this.#revision, revision);
  }

  get isAwaited(): boolean {
    return this.#waiters.length > 0;
  }

  /** Resolves with true once `revision` is reached, with false after `timeoutMs`; rejects when aborted. */
  waitFor(revision: number, options: { clock: Clock; timeoutMs: number; signal?: AbortSignal | undefined }): Promise<boolean> {
    if (revision <= this.#revision) return Promise.resolve(true);
    const { clock, timeoutMs, signal } = options;
    return abortable(signal, (resolve) => {
      const leave = (): void => {
        timer.cancel();
        this.#waiters = this.#waiters.filter((candidate) => candidate.settle !== settle);
      };
      const settle = (reached: boolean): void => {
        leave();
        resolve(reached);
      };
      this.#waiters.push({ revision, settle });
      const timer = clock.after(timeoutMs, () => settle(false));
      return leave;
    });
  }
}
