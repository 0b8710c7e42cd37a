// A deletion of very many keys: done at once for who reads and writes, counted and written down a few keys at a time.
//
// Owns:  its keys, and how far it has come with them.
// D1. To readers, compares and writers all its keys are gone from the start (see KeyIndex); older revisions have them.
// D2. A key's number within the revision is its place in the order of keys: equal on all members, however far each of them is.
// D3. Nothing of its revision or a later one may become durable before it ends, nor be told to who watches its keys: the owner sees to it.
import { countBefore } from "@lenj/base";
import { findChange, type KeyEntry } from "./key-entry.js";
import type { KeyIndex } from "./key-index.js";
import type { Key, KeyRange } from "./key-range.js";

/** Finding a key costs so much less than writing its deletion. */
const foundForOneWritten = 8;

export class DeferredDeletion {
  /** In key order. */
  readonly #entries: KeyEntry[] = [];
  /** Where the search goes on; undefined when all are found. */
  #next: Key | undefined;
  #written = 0;
  #onCounted: (() => void)[] = [];

  constructor(
    readonly main: number,
    private readonly firstSub: number,
    private readonly range: KeyRange,
    private readonly index: Pick<KeyIndex, "visit">,
    private readonly write: (entry: KeyEntry, main: number, sub: number) => void,
  ) {
    this.#next = range.start;
  }

  get isCounted(): boolean {
    return this.#next === undefined;
  }

  /** How many keys it deletes, once they are counted. */
  get count(): number {
    return this.#entries.length;
  }

  /** Calls `tell` once all keys are counted. */
  whenCounted(tell: () => void): void {
    if (this.isCounted) tell();
    else this.#onCounted.push(tell);
  }

  /** Counts and writes down some more keys: at most `limit` are written. Returns whether there are more. */
  continue(limit: number): boolean {
    if (!this.isCounted) {
      this.findSome(limit * foundForOneWritten);
      return true;
    }
    const end = Math.min(this.#written + limit, this.count);
    for (; this.#written < end; this.#written += 1) this.#writeOnce(this.#written);
    return end < this.count;
  }

  /** Looks for up to `limit` further keys. */
  findSome(limit: number): void {
    if (this.#next === undefined) return;
    const start = this.#next;
    this.#next = undefined;
    let rest = limit;
    this.index.visit({ start, end: this.range.end }, this.main - 1, (entry) => {
      if (rest === 0) this.#next = entry.key;
      else this.#entries.push(entry);
      rest -= 1;
      return this.#next === undefined;
    });
    if (this.isCounted) for (const tell of this.#onCounted.splice(0)) tell();
  }

  /** Writes down the deletion of this key, one of its own, because something is to follow in its history. */
  settle(entry: KeyEntry): void {
    this.findSome(Number.POSITIVE_INFINITY);
    this.#writeOnce(countBefore(this.#entries, ({ key }) => key < entry.key));
  }

  #writeOnce(position: number): void {
    const entry = this.#entries[position] as KeyEntry;
    if (entry.history[findChange(entry, this.main)] !== this.main) this.write(entry, this.main, this.firstSub + position);
  }
}
