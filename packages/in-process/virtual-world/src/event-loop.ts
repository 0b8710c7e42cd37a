import { ManualClock, SeededRandom, type Timer } from "@lenj/base";
import { createHash } from "@lenj/base/hash";
import { settled } from "./drivers/settled.js";

/** What a wall clock shows when a run begins, unless the run says otherwise. */
export const startWallMs = Date.UTC(2026, 0, 1);

/**
 * Virtual time: events run in order of due time and then of scheduling. Everything random in a run comes from `random`, and
 * every event leaves a line in the trace, so that two runs of one seed can be compared by hash.
 *
 * V1. Time never goes back, and nothing runs except as an event.
 */
export class EventLoop extends ManualClock {
  readonly random: SeededRandom;
  eventsRun = 0;
  /** For whom the event at hand happens, where somebody wants to know; what it schedules is theirs, too. */
  actor: string | undefined;
  /** Gets each trace line; for looking at a failing seed. */
  onTrace: ((line: string) => void) | undefined;
  readonly #hash = createHash("sha256");

  constructor(seed: number, epochWallMs = startWallMs) {
    super(epochWallMs);
    this.random = new SeededRandom(seed);
  }

  get nowMs(): number {
    return this.monotonicMs();
  }

  override after(delayMs: number, run: () => void): Timer {
    const { actor } = this;
    if (actor === undefined) return super.after(delayMs, run);
    return super.after(delayMs, () => {
      this.actor = actor;
      run();
    });
  }

  /** Names the running event, for a loop that shows its events. */
  describe(_text: string): void {}

  /** A whole number of milliseconds in [low, high]. */
  between(low: number, high: number): number {
    return low + this.random.below(high - low + 1);
  }

  /** True with the given chance in a thousand. */
  chance(perMille: number): boolean {
    return this.random.below(1000) < perMille;
  }

  pick<T>(items: readonly T[]): T {
    return items[this.random.below(items.length)] as T;
  }

  /** Records something that happened; the run's identity is the sequence of these. */
  trace(line: string): void {
    const full = `${this.nowMs} ${line}\n`;
    this.#hash.update(full);
    this.onTrace?.(full);
  }

  /** As runUntil, for events whose work goes on in promises: all of it is over before the next event begins. Ends early when told so. */
  async runSettledUntil(endMs: number, isOver: () => boolean): Promise<void> {
    for (let run = this.takeNext(endMs); run !== undefined; run = this.takeNext(endMs)) {
      run();
      await settled();
      if (isOver()) return;
    }
    this.skipTo(endMs);
    this.actor = undefined;
  }

  override takeNext(endMs: number): (() => void) | undefined {
    const run = super.takeNext(endMs);
    if (run === undefined) return undefined;
    this.eventsRun += 1;
    this.actor = undefined;
    return run;
  }

  traceHash(): string {
    return this.#hash.copy().digest("hex").slice(0, 16);
  }
}
