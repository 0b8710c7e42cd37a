// When the failed pods of a node may go: a kubelet that refuses pod after pod gets the next one later and later.
//
// FP1. A pod has one time, however often it is asked for.
// Source: pkg/controller/daemon failedPodsBackoff.
const FIRST_DELAY_MS = 1_000;
const DELAY_MAX_MS = 900_000;

interface Failure {
  readonly uid: string;
  readonly dueMs: number;
  /** Until the next one may go. */
  readonly delayMs: number;
}

export class FailedPods {
  readonly #last = new Map<string, Failure>();

  /** `place` names a node and what is to run there. */
  dueMs(place: string, uid: string, nowMs: number): number {
    const last = this.#last.get(place);
    if (last?.uid === uid) return last.dueMs;
    this.#forgetOld(nowMs);
    const known = this.#last.get(place);
    const dueMs = known === undefined ? nowMs : Math.max(nowMs, known.dueMs + known.delayMs);
    this.#last.set(place, { uid, dueMs, delayMs: known === undefined ? FIRST_DELAY_MS : Math.min(2 * known.delayMs, DELAY_MAX_MS) });
    return dueMs;
  }

  /** Nothing failed there for twice the longest delay. */
  #forgetOld(nowMs: number): void {
    for (const [place, { dueMs }] of this.#last) if (nowMs - dueMs > 2 * DELAY_MAX_MS) this.#last.delete(place);
  }
}
