// What autoscalers asked for and did lately: windows and rates look back on it. And which pods each counts.
//
// AM1. A new autoscaler starts with the number of pods that it finds: it does not scale down at once after a restart.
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

  of(uid: string, current: number, nowMs: number): History {
    const known = this.#histories.get(uid);
    if (known !== undefined) return known;
    const fresh = { recommendations: [{ replicas: current, atMs: nowMs }], rescales: [] };
    this.#histories.set(uid, fresh);
    return fresh;
  }

  recommend(uid: string, replicas: number, atMs: number): void {
    const history = this.#histories.get(uid);
    if (history !== undefined) history.recommendations = [...recent(history.recommendations, atMs), { replicas, atMs }];
  }

  onRescaled(uid: string, change: number, atMs: number): void {
    const history = this.#histories.get(uid);
    if (history !== undefined) history.rescales = [...recent(history.rescales, atMs), { change, atMs }];
  }

  forgetOthers(uids: ReadonlySet<string>): void {
    for (const known of [this.#histories, this.#selectors]) for (const uid of known.keys()) if (!uids.has(uid)) known.delete(uid);
  }
}

function recent<T extends { readonly atMs: number }>(entries: readonly T[], nowMs: number): T[] {
  return entries.filter(({ atMs }) => atMs > nowMs - AGE_MAX_MS);
}
