// Measures for how long a run has made no progress. In a long wait, what the operator changes periodically is not progress.
import type { Update } from "./trace.js";

/** After a silence of this length, changes come from a timer. */
const lateMsMin = 1_000;
/** A field of a kind that changes in more rounds than this may be periodic. */
const roundsMax = 5;
/** In a shorter wait, a rollout looks periodic too. */
const longWaitMsMin = 60_000;

const keyOf = ({ object, path }: Update): string => `${object.kind} ${path}`;

export class Silence {
  ms = 0;
  /** The longest silence that progress has ended. */
  endedMsMax = 0;
  readonly #late: Update[] = [];
  readonly #rounds = new Map<string, number>();
  readonly #periodic = new Set<string>();

  /** The changes of what was still changing in the second half of the wait. */
  get drift(): Update[] {
    return this.#late.filter((update) => this.#periodic.has(keyOf(update)));
  }

  /** Takes one round of a wait that ends after `waitMs` of silence. Returns whether the round is progress. */
  onRound(updates: readonly Update[], hasOtherProgress: boolean, waitMs: number): boolean {
    const keys = [...new Set(updates.map(keyOf)), ...(hasOtherProgress ? ["other"] : [])];
    if (this.ms >= lateMsMin || this.#late.length > 0) {
      this.#late.push(...updates);
      for (const key of keys) this.#rounds.set(key, (this.#rounds.get(key) ?? 0) + 1);
    }
    if (waitMs >= longWaitMsMin && keys.every((key) => (this.#rounds.get(key) ?? 0) > roundsMax)) {
      if (this.ms >= waitMs / 2) for (const key of keys) this.#periodic.add(key);
      return false;
    }
    if (updates.length > 0) this.endedMsMax = Math.max(this.endedMsMax, this.ms);
    this.ms = 0;
    return true;
  }
}
