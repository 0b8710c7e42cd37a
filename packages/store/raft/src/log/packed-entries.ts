// A list of log entries without an object for each. The data of an arriving entry is a view that keeps a whole network buffer alive, and
// thousands of retained objects keep the garbage collector busy. So data is copied into slabs, and the other fields are kept in columns.
//
// E1. Bytes in a slab are never overwritten, so an entry that was returned stays valid.
import type { Entry, EntryType, LogIndex, Term } from "../types.js";

const slabBytes = 32 * 1024;
/** Larger data is not copied: it is its own slab. */
const sharedBytesMax = 4 * 1024;

export class PackedEntries {
  readonly #terms: Term[] = [];
  readonly #types: EntryType[] = [];
  readonly #slabs: Uint8Array[] = [];
  readonly #starts: number[] = [];
  readonly #ends: number[] = [];
  #open = new Uint8Array(0);
  #usedBytes = 0;

  get length(): number {
    return this.#terms.length;
  }

  termAt(position: number): Term | undefined {
    return this.#terms[position];
  }

  /** `position` is within the list, and `index` is its log index. */
  at(position: number, index: LogIndex): Entry {
    const data = (this.#slabs[position] as Uint8Array).subarray(this.#starts[position], this.#ends[position]);
    return { term: this.#terms[position] as Term, index, type: this.#types[position] as EntryType, data };
  }

  push({ term, type, data }: Entry): void {
    const isShared = data.length <= sharedBytesMax;
    const start = isShared ? this.#copy(data) : 0;
    this.#terms.push(term);
    this.#types.push(type);
    this.#slabs.push(isShared ? this.#open : data);
    this.#starts.push(start);
    this.#ends.push(start + data.length);
  }

  /** Removes positions [from, to). */
  remove(from: number, to: number = this.length): void {
    if (from < to) for (const column of [this.#terms, this.#types, this.#slabs, this.#starts, this.#ends]) column.splice(from, to - from);
  }

  /** Returns where the copy starts in the open slab. */
  #copy(data: Uint8Array): number {
    if (this.#usedBytes + data.length > this.#open.length) {
      this.#open = new Uint8Array(slabBytes);
      this.#usedBytes = 0;
    }
    const start = this.#usedBytes;
    this.#open.set(data, start);
    this.#usedBytes += data.length;
    return start;
  }
}
