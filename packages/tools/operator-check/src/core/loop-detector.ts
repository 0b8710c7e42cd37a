// Tells a hot loop from polling and from retries with backoff. A slow host can hide a loop, but cannot feign one.

/** One request, repeated this often while the operator never sleeps. */
const restlessRequestsMax = 200;
/** One write, repeated this often within the window. This finds loops that a client's rate limiter slows down. */
const writesMax = 50;
const windowMs = 10_000;

export class LoopDetector {
  /** The request that loops. */
  found: string | undefined;
  readonly #restless = new Map<string, number>();
  readonly #writeTimes = new Map<string, number[]>();

  onRequest(request: string): void {
    const count = (this.#restless.get(request) ?? 0) + 1;
    this.#restless.set(request, count);
    if (count >= restlessRequestsMax) this.found ??= request;
  }

  onWrite(request: string, nowMs: number): void {
    const times = [...(this.#writeTimes.get(request) ?? []), nowMs].filter((timeMs) => nowMs - timeMs < windowMs);
    this.#writeTimes.set(request, times);
    if (times.length >= writesMax) this.found ??= request;
  }

  onIdle(): void {
    this.#restless.clear();
  }
}
