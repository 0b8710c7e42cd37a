// What autoscalers asked for and did lately: windows and rates look back on it. And which pods each counts.
//
// AM1. A new autoscaler starts with the number of pods that it finds: it does not scale down at once after a restart.
// AM2. A history belongs to a name, so it survives if the autoscaler is replaced within one period. A selector belongs to a UID.
import type { Selector } from "@lenj/apimachinery";
import type { History, Recommendation, Rescale } from "./behavior.js";

/** The longest window that a behaviour may have. */
const AGE_MAX_MS = 3_600_000;

export class AutoscalerMemory {
  readonly #histories = new Map<string, { recommendations: Recommendation[]; rescales: Rescale[] }>();
  readonly #selectors = new Map<string, Selector>();

  selectorOf(uid: string): Selector | undefined {
    return this.#selectors.get(uid);
  }

  /** The last one stays known while the target cannot be read. */
  onSelector(uid: string, selector: Selector): void {
    this.#selectors.set(uid, selector);
  }

  of(name: string, current: number, nowMs: number): History {
    const known = this.#histories.get(name);
    if (known !== undefined) return known;
    const fresh = { recommendations: [{ replicas: current, atMs: nowMs }], rescales: [] };
    this.#histories.set(name, fresh);
    return fresh;
  }

  recommend(name: string, replicas: number, atMs: number): void {
    const history = this.#histories.get(name);
    if (history !== undefined) history.recommendations = [...recent(history.recommendations, atMs), { replicas, atMs }];
  }

  onRescaled(name: string, change: number, atMs: number): void {
    const history = this.#histories.get(name);
    if (history !== undefined) history.rescales = [...recent(history.rescales, atMs), { change, atMs }];
  }

  forgetHistory(name: string): void {
    this.#histories.delete(name);
  }

  forgetSelector(uid: string): void {
    this.#selectors.delete(uid);
  }
}

function recent<T extends { readonly atMs: number }>(entries: readonly T[], nowMs: number): T[] {
  return entries.filter(({ atMs }) => atMs > nowMs - AGE_MAX_MS);
}
