// What the disk holds of a file that has been written since its last sync. The file itself has the new content.
//
// U1. The disk has `size` bytes. Below `validBytes` they are the saved pages, or else the file's own. Above, they are zeros.
import type { Random } from "@lenj/base";

export const pageBytes = 4_096;
const sectorBytes = 512;

export interface Content {
  size(): number;
  /** Padded with zeros beyond the end. */
  read(offset: number, length: number): Uint8Array;
  write(offset: number, bytes: Uint8Array): void;
  resize(size: number): void;
}

export interface DataLoss {
  readonly lostBytes: number;
  readonly keptBytes: number;
}

export interface ByteRange {
  readonly from: number;
  readonly until: number;
}

/** Unsynced appends below a synced range, holes included. A longer gap is synced with the range. */
const gapBytesMax = 16 * 2 ** 20;

const countDifferences = (one: Uint8Array, other: Uint8Array): number =>
  one.reduce((count, byte, at) => count + Number(byte !== other[at]), 0);

export class UnsyncedFile {
  #size: number;
  #validBytes: number;
  /** The end of the highest write that the file still has. */
  #writtenBytes = 0;
  /** The sum of all writes. The holes between them are no loss. */
  #totalBytes = 0;
  #lastPage: number | undefined;
  /** By offset. */
  readonly #saved = new Map<number, Uint8Array>();

  constructor(private readonly content: Content) {
    this.#size = this.#validBytes = content.size();
  }

  get savedBytes(): number {
    return this.#saved.size * pageBytes;
  }

  get isWritten(): boolean {
    return this.#writtenBytes > 0;
  }

  /** The memory that `beforeResize` may need. */
  bytesAbove(size: number): number {
    return Math.max(0, this.#validBytes - size);
  }

  beforeWrite(offset: number, length: number): void {
    const last = offset + length - 1;
    this.#writtenBytes = Math.max(this.#writtenBytes, last + 1);
    this.#totalBytes += length;
    this.#lastPage = last - (last % pageBytes);
    this.#save(offset, last + 1);
  }

  beforeResize(size: number): void {
    this.#writtenBytes = Math.min(this.#writtenBytes, size);
    this.#save(size, this.#validBytes);
  }

  /** A change of size has reached the disk. */
  onResized(size: number): void {
    this.#size = size;
    this.#validBytes = Math.min(this.#validBytes, size);
    for (const offset of this.#saved.keys()) if (offset >= size) this.#saved.delete(offset);
  }

  /** The pages of this range have reached the disk, after all resizes. Returns whether any data is still unsynced. */
  onSynced(range: ByteRange): boolean {
    const valid = this.#validBytes;
    const start = range.from - valid > gapBytesMax ? valid : range.from;
    const [from, until] = [start - (start % pageBytes), Math.min(Math.ceil(range.until / pageBytes) * pageBytes, this.content.size())];
    if (from >= until) return this.isWritten;
    for (let offset = valid - (valid % pageBytes); offset < from; offset += pageBytes) {
      const now = this.content.read(offset, pageBytes);
      const old = Uint8Array.from(this.#saved.get(offset) ?? now).fill(0, Math.max(0, valid - offset));
      if (this.#saved.has(offset) || countDifferences(old, now) > 0) this.#saved.set(offset, old);
    }
    for (const offset of this.#saved.keys()) if (offset >= from && offset < until) this.#saved.delete(offset);
    [this.#size, this.#validBytes] = [Math.max(this.#size, until), Math.max(valid, until)];
    return this.#saved.size > 0 || this.#writtenBytes > this.#validBytes;
  }

  /**
   * Gives the file the content that the disk has. With `random`, the disk had got part of the way: appends up to a page boundary,
   * any of the overwritten pages, and the first sectors of the last one.
   */
  rollBack(random?: Random): DataLoss {
    const valid = this.#validBytes;
    const firstBoundary = Math.floor(valid / pageBytes) + 1;
    const boundaries = Math.ceil(this.#writtenBytes / pageBytes) - firstBoundary;
    const keptUntil = random !== undefined && boundaries > 0 ? (firstBoundary + random.below(boundaries)) * pageBytes : valid;
    let [lostBytes, keptBytes] = [Math.min(this.#totalBytes, Math.max(0, this.#writtenBytes - keptUntil)), keptUntil - valid];
    const presentBytes = this.content.size();
    this.content.resize(keptUntil);
    for (const [offset, page] of this.#saved) {
      const old = page.subarray(0, valid - offset);
      const now = this.content.read(offset, old.length);
      // A page is written as a whole, so one that the kept appends begin in has its other changes too.
      const from = keptUntil > valid && old.length < pageBytes ? old.length : this.#keptOf(offset, old, now, random);
      const writtenUntil = Math.max(from, Math.min(presentBytes, this.#writtenBytes) - offset);
      keptBytes += countDifferences(old.subarray(0, from), now);
      lostBytes += countDifferences(old.subarray(from, writtenUntil), now.subarray(from));
      this.content.write(offset + from, old.subarray(from));
    }
    this.content.resize(Math.max(this.#size, keptUntil));
    return { lostBytes, keptBytes };
  }

  /** How many bytes of an overwritten page are new on the disk. */
  #keptOf(offset: number, old: Uint8Array, now: Uint8Array, random: Random | undefined): number {
    if (random === undefined) return 0;
    if (offset !== this.#lastPage) return random.below(2) * old.length;
    const changed = Array.from({ length: pageBytes / sectorBytes }, (_, index) => index * sectorBytes).filter(
      (at) => countDifferences(old.subarray(at, at + sectorBytes), now.subarray(at)) > 0,
    );
    return changed.length < 2 ? 0 : (changed[1 + random.below(changed.length - 1)] as number);
  }

  #save(from: number, until: number): void {
    const end = Math.min(until, this.#validBytes);
    if (from >= end) return;
    for (let offset = from - (from % pageBytes); offset < end; offset += pageBytes)
      if (!this.#saved.has(offset)) this.#saved.set(offset, this.content.read(offset, pageBytes));
  }
}
