// Shares the event loop between long computations and all other requests.
//
// Owns:  the queue of long computations.
// T1. Queued computations take turns, and together use one slice per turn of the event loop, however many there are.
// T2. A step that far exceeds a slice is followed by a pause, because a small request needs several turns and a round trip to the store.
// T3. Only synchronous work is timed. It takes no virtual time, so a simulation never pauses.
// T4. Work on a small object never pauses: if it is slow, the cause is cold code, garbage collection or a busy host.
// T5. A slice grows with the time that other requests took in the last turn, so that computations advance on a busy server too.
import { type Clock, delay, finishSteps, KeyedLock, nextTurn, type Steps } from "@lenj/base";

const sliceMs = 2;
const sliceMsMax = 8;
const overrunMsMax = 3;
const pauseMsMax = 10;
/** As JSON, roughly. */
const smallBytesMax = 32 * 1024;

export class TimeSlicer {
  readonly #queue = new KeyedLock();
  /** By queued computations, since the last pause. */
  #spentMs = 0;
  #sliceMs = sliceMs;

  constructor(private readonly clock: Clock) {}

  /** Runs `work`, an indivisible pass over `subject`, and pauses afterwards if it took long. */
  stage<T>(subject: unknown, work: () => T | Promise<T>): T | Promise<T> {
    const startMs = this.clock.monotonicMs();
    const result = work();
    const spentMs = this.clock.monotonicMs() - startMs;
    return spentMs < sliceMs || isSmall(subject) ? result : this.#pauseAfter(result, spentMs);
  }

  async #pauseAfter<T>(result: T | Promise<T>, spentMs: number): Promise<T> {
    try {
      return await result;
    } finally {
      await this.#pause(spentMs);
    }
  }

  /** For steps over `subject` that are usually short: the first slice runs at once, and the rest is queued. */
  run<T>(subject: unknown, steps: Steps<T>, signal: AbortSignal): T | Promise<T> {
    const { step, spentMs } = this.#advance(steps, sliceMs);
    if (spentMs < sliceMs || isSmall(subject)) return step.done === true ? step.value : finishSteps(steps);
    return this.#pause(spentMs).then(() => (step.done === true ? step.value : this.enqueue(steps, signal)));
  }

  /** For steps that are usually long. Rejects with the reason of `signal` if it aborts first. */
  async enqueue<T>(steps: Steps<T>, signal?: AbortSignal): Promise<T> {
    for (;;) {
      signal?.throwIfAborted();
      const step = await this.#queue.run("", () => this.#takeTurn(steps));
      if (step.done === true) return step.value;
    }
  }

  async #takeTurn<T>(steps: Steps<T>): Promise<IteratorResult<void, T>> {
    const { step, spentMs } = this.#advance(steps, this.#sliceMs - this.#spentMs);
    this.#spentMs += spentMs;
    if (this.#spentMs >= this.#sliceMs) {
      const startMs = this.clock.monotonicMs();
      await this.#pause(this.#spentMs, this.#sliceMs);
      this.#sliceMs = Math.min(Math.max(this.clock.monotonicMs() - startMs, sliceMs), sliceMsMax);
      this.#spentMs = 0;
    }
    return step;
  }

  #advance<T>(steps: Steps<T>, allowedMs: number): { readonly step: IteratorResult<void, T>; readonly spentMs: number } {
    for (const startMs = this.clock.monotonicMs(); ;) {
      const step = steps.next();
      const spentMs = this.clock.monotonicMs() - startMs;
      if (step.done === true || spentMs >= allowedMs) return { step, spentMs };
    }
  }

  #pause(spentMs: number, allowedMs = sliceMs): Promise<void> {
    return spentMs < allowedMs + overrunMsMax ? nextTurn(this.clock) : delay(this.clock, Math.min(Math.ceil(spentMs / 2), pauseMsMax));
  }
}

function isSmall(subject: unknown): boolean {
  let leftBytes = smallBytesMax;
  const fits = (value: unknown): boolean => {
    if (typeof value === "string" || ArrayBuffer.isView(value)) return (leftBytes -= (value as string | Uint8Array).length + 16) > 0;
    if ((leftBytes -= 16) <= 0) return false;
    return typeof value !== "object" || value === null || (Array.isArray(value) ? value : Object.values(value)).every(fits);
  };
  return fits(subject);
}
