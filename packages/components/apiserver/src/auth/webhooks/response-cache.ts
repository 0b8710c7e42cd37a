import type { Clock } from "@lenj/base";

/** What others said, for as long as it counts. */
export class ExpiringAnswers<T> {
  readonly #entries = new Map<string, { readonly answer: T; readonly untilMs: number }>();

  constructor(
    private readonly clock: Clock,
    private readonly sizeMax: number,
  ) {}

  get(key: string): T | undefined {
    const entry = this.#entries.get(key);
    return entry === undefined || entry.untilMs <= this.clock.monotonicMs() ? undefined : entry.answer;
  }

  /** The oldest makes room. */
  set(key: string, answer: T, ttlMs: number): void {
    this.#entries.delete(key);
    if (this.#entries.size >= this.sizeMax) this.#entries.delete(this.#entries.keys().next().value as string);
    this.#entries.set(key, { answer, untilMs: this.clock.monotonicMs() + ttlMs });
  }
}
