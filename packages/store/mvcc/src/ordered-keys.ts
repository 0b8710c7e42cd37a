// Items in the order of their keys: sorted runs, and a sorted list of where each begins.
//
// O1. There is always a run, and none but an only one is empty. `#starts[n]` is at most the first key of run n, and above all keys before.
// O2. The run that was used last is tried first, and in it the end: keys mostly come beside others, and a start reads a million of them.
// O3. `#summaries[n]` is what somebody made of run n, and is forgotten when an item of it comes, goes or changes.
import type { Key } from "./key-range.js";

/** Moving so many items costs less than the comparisons that find their place. */
const runLengthMaxDefault = 256;

/** For runs that are in a range as a whole. */
export interface Shortcut<Item, Summary> {
  /** Always the same for the same items. */
  summarize(run: readonly Item[]): Summary;
  /** True spares the visits of the run's items. */
  take(summary: Summary): boolean;
}

export class OrderedKeys<Item extends { readonly key: Key }, Summary = never> {
  readonly #runs: Item[][] = [[]];
  readonly #starts: Key[] = [""];
  readonly #summaries: (Summary | undefined)[] = [undefined];
  #lastUsed = 0;
  #size = 0;

  constructor(private readonly runLengthMax: number = runLengthMaxDefault) {}

  get size(): number {
    return this.#size;
  }

  get(key: Key): Item | undefined {
    const run = this.#runFor(key);
    const item = run[placeIn(run, key)];
    return item?.key === key ? item : undefined;
  }

  /** Returns the item that has this key from now on: one that was there stays. */
  add(item: Item): Item {
    const run = this.#runFor(item.key);
    const place = placeIn(run, item.key);
    if (place === run.length) run.push(item);
    else if ((run[place] as Item).key === item.key) return run[place] as Item;
    else run.splice(place, 0, item);
    this.#size += 1;
    this.#summaries[this.#lastUsed] = undefined;
    if (run.length > this.runLengthMax) this.#split(run);
    return item;
  }

  /** The item of this key is not what it was. */
  onChanged(key: Key): void {
    this.#runFor(key);
    this.#summaries[this.#lastUsed] = undefined;
  }

  delete(key: Key): void {
    const run = this.#runFor(key);
    const place = placeIn(run, key);
    if (run[place]?.key !== key) return;
    run.splice(place, 1);
    this.#size -= 1;
    this.#summaries[this.#lastUsed] = undefined;
    // Else keys that come and go would leave ever more runs of a few.
    const first = Math.max(0, this.#lastUsed - 1);
    const [one, next] = [this.#runs[first] as Item[], this.#runs[first + 1]];
    if (next === undefined || (run.length > 0 && one.length + next.length > this.runLengthMax / 2)) return;
    one.push(...next);
    this.#runs.splice(first + 1, 1);
    this.#starts.splice(first + 1, 1);
    this.#summaries.splice(first, 2, undefined);
    this.#lastUsed = first;
  }

  /** Items of [start, end) in order, until told false. `visit` adds and deletes nothing. */
  forRange(start: Key, end: Key, visit: (item: Item) => boolean, shortcut?: Shortcut<Item, Summary>): void {
    let place = placeIn(this.#runFor(start), start);
    for (let number = this.#lastUsed; number < this.#runs.length; number += 1) {
      const run = this.#runs[number] as Item[];
      const until = placeIn(run, end);
      if (shortcut !== undefined && place === 0 && until === run.length) {
        const summary = this.#summaries[number] ?? shortcut.summarize(run);
        this.#summaries[number] = summary;
        if (shortcut.take(summary)) continue;
      }
      for (; place < until; place += 1) if (!visit(run[place] as Item)) return;
      if (until < run.length) return;
      place = 0;
    }
  }

  /** Leaves its number in `#lastUsed`. */
  #runFor(key: Key): Item[] {
    const starts = this.#starts;
    const next = this.#lastUsed + 1;
    if (key < (starts[next - 1] as Key) || (next < starts.length && key >= (starts[next] as Key))) {
      let low = 1;
      let high = starts.length;
      while (low < high) {
        const middle = (low + high) >>> 1;
        if ((starts[middle] as Key) <= key) low = middle + 1;
        else high = middle;
      }
      this.#lastUsed = low - 1;
    }
    return this.#runs[this.#lastUsed] as Item[];
  }

  /** Into copies, which keep no room to grow. */
  #split(run: Item[]): void {
    const half = run.length >>> 1;
    this.#runs.splice(this.#lastUsed, 1, run.slice(0, half), run.slice(half));
    this.#summaries.splice(this.#lastUsed, 0, undefined);
    this.#starts.splice(this.#lastUsed + 1, 0, (run[half] as Item).key);
  }
}

/** Of the first item whose key is not below `key`. */
function placeIn(run: readonly { readonly key: Key }[], key: Key): number {
  let high = run.length - 1;
  if (high < 0 || (run[high] as { readonly key: Key }).key < key) return run.length;
  let low = 0;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((run[middle] as { readonly key: Key }).key < key) low = middle + 1;
    else high = middle;
  }
  return low;
}
