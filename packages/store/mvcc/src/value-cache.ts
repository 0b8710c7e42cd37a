// Newest values of keys, kept in memory up to a bound. Small values share slabs, so a write leaves no long-lived object behind.
//
// C1. A cached value is the one at the last pair of `entry.history`.
// C2. Their sizes, plus a fixed cost each, sum to at most `bytesMax`; past it the oldest slab is evicted
//     (a value read again comes back at the cost of one read).
// C3. Bytes in a slab are never overwritten, so a value that was returned stays valid.
// C4. At least half of the used bytes of a full slab are live: below that, its values move to the open slab.
import type { KeyEntry, ValueSlab } from "./key-entry.js";
import type { EncodedKeyValue } from "./key-value.js";

const overheadBytes = 64;
const slabBytes = 32 * 1024;
/** A larger value is not copied: it is its own slab. */
const sharedBytesMax = 4 * 1024;

export class ValueCache {
  /** Oldest first. */
  readonly #slabs = new Set<ValueSlab>();
  #open: ValueSlab | undefined;
  #bytes = 0;

  constructor(private readonly bytesMax: number) {}

  get({ cacheSlab, cacheStart, cacheEnd }: KeyEntry): EncodedKeyValue | undefined {
    return cacheSlab?.bytes.subarray(cacheStart, cacheEnd);
  }

  set(entry: KeyEntry, value: EncodedKeyValue): void {
    this.forget(entry);
    this.#add(entry, value);
    if (this.#bytes > this.bytesMax) this.#evict();
  }

  forget(entry: KeyEntry): void {
    const slab = entry.cacheSlab;
    if (slab === undefined) return;
    this.#remove(entry, slab);
    if (slab !== this.#open) this.#compactIfSparse(slab);
  }

  #add(entry: KeyEntry, value: EncodedKeyValue): void {
    const slab = value.length > sharedBytesMax ? this.#addSlab(value) : this.#slabWithSpace(value.length);
    if (slab.bytes !== value) slab.bytes.set(value, slab.usedBytes);
    entry.cacheSlab = slab;
    entry.cacheStart = slab.usedBytes;
    entry.cacheEnd = slab.usedBytes + value.length;
    slab.entries.push(entry);
    slab.usedBytes += value.length;
    slab.liveBytes += value.length;
    this.#bytes += value.length + overheadBytes;
  }

  #remove(entry: KeyEntry, slab: ValueSlab): void {
    const length = entry.cacheEnd - entry.cacheStart;
    entry.cacheSlab = undefined;
    slab.liveBytes -= length;
    this.#bytes -= length + overheadBytes;
  }

  #slabWithSpace(length: number): ValueSlab {
    const last = this.#open;
    if (last !== undefined && last.usedBytes + length <= slabBytes) return last;
    this.#open = this.#addSlab(new Uint8Array(slabBytes));
    // This fills less than half of the new slab.
    if (last !== undefined) this.#compactIfSparse(last);
    return this.#open;
  }

  #addSlab(bytes: Uint8Array): ValueSlab {
    const slab: ValueSlab = { bytes, entries: [], usedBytes: 0, liveBytes: 0 };
    this.#slabs.add(slab);
    return slab;
  }

  #compactIfSparse(slab: ValueSlab): void {
    if (slab.liveBytes * 2 >= slab.usedBytes) return;
    this.#slabs.delete(slab);
    for (const entry of slab.entries) {
      if (entry.cacheSlab !== slab) continue;
      this.#remove(entry, slab);
      this.#add(entry, slab.bytes.subarray(entry.cacheStart, entry.cacheEnd));
    }
  }

  /** Frees a tenth more than needed, so that eviction is not done one by one at the bound. */
  #evict(): void {
    for (const slab of this.#slabs) {
      if (this.#bytes <= this.bytesMax * 0.9) return;
      this.#slabs.delete(slab);
      if (slab === this.#open) this.#open = undefined;
      for (const entry of slab.entries) if (entry.cacheSlab === slab) this.#remove(entry, slab);
    }
  }
}
