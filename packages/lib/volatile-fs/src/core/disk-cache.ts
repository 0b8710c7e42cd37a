// What a file system has accepted and its disk has not: file data, and a journal of all other changes.
//
// Owns:  what is needed to undo both, and a hold on every file that they concern.
// D1. The journal reaches the disk in order, so a cut keeps a prefix of it.
// D2. Syncing a file or directory commits its data, or the pages of a range, and the journal up to its last change.
// D3. A file keeps no unsynced data unless all its changes in the journal are kept.
// D4. At a limit, everything is written back, as Linux does under memory pressure.
import { type Random, SeededRandom } from "@lenj/base";
import { type ByteRange, type Content, UnsyncedFile } from "./unsynced-file.js";

export const savedBytesMax = 64 * 2 ** 20;
/** Changes and unsynced files. Each may keep a file descriptor open. */
export const entriesMax = 4_096;

/**
 * "all": nothing unsynced has reached the disk. "data": the names and sizes of unsynced files have, but not their data.
 * "torn": a part of the journal and a part of the data have.
 */
export const lossModes = ["all", "data", "torn"] as const;
export type LossMode = (typeof lossModes)[number];

export interface File extends Content {
  /** Relative to the root. Undefined if it has no name. */
  path(): string | undefined;
  hold(): void;
  release(): void;
}

export interface Change {
  /** The first is its subject, and the others are directories and replaced files. */
  readonly files: readonly File[];
  /** Such as "rename of a to b". Called while the change is the latest. */
  describe(): string;
  undo(): void;
  /** Of a resize. */
  readonly size?: number;
}

export interface Loss {
  /** What the cut came to. It is "all" if the chosen mode had nothing to keep. */
  readonly mode: LossMode;
  /** Bytes that were appended, or that differ from what the disk has. */
  readonly files: readonly { readonly path: string; readonly lostBytes: number }[];
  /** Oldest first. */
  readonly changes: readonly string[];
  /** How long before the disk stopped everything was last written back. */
  readonly writtenBackAgoMs?: number;
}

export class DiskCache {
  readonly #files = new Map<File, UnsyncedFile>();
  readonly #journal: Change[] = [];
  #savedBytes = 0;

  /** `onWriteback` is called when writes are saved without a sync of their file. */
  constructor(private readonly onWriteback: () => void = () => {}) {}

  beforeWrite(file: File, offset: number, length: number): void {
    this.#makeRoom(length);
    this.#change(file, (unsynced) => unsynced.beforeWrite(offset, length));
  }

  /** Calls `resize`, which gives the file that size. */
  resize(file: File, size: number, resize: () => void): void {
    const neededBytes = this.#files.get(file)?.bytesAbove(size) ?? Math.max(0, file.size() - size);
    this.#makeRoom(neededBytes);
    if (neededBytes > savedBytesMax) {
      resize();
      return;
    }
    this.#change(file, (unsynced) => unsynced.beforeResize(size));
    resize();
    this.#append({
      files: [file],
      describe: () => `resize of ${file.path() ?? "a deleted file"} to ${size} bytes`,
      // Its data has the old size.
      undo: () => {},
      size,
    });
  }

  /** For a change that has been made. */
  record(change: Change): void {
    this.#append(change);
    this.#makeRoom(0);
  }

  /** D2 */
  sync(file: File, range?: ByteRange): void {
    this.#commitChangesOf(file);
    if (range === undefined || !this.#change(file, (unsynced) => unsynced.onSynced(range))) this.#discard(file);
    else this.#makeRoom(0);
  }

  isDirty(file: File): boolean {
    return this.#files.get(file)?.isWritten === true;
  }

  /** A writeback has failed. The file keeps its size, but loses its unsynced data. Returns how many bytes that were. */
  drop(file: File): number {
    this.#commitChangesOf(file);
    const size = file.size();
    const lostBytes = this.#files.get(file)?.rollBack().lostBytes ?? 0;
    file.resize(size);
    this.#discard(file);
    return lostBytes;
  }

  syncAll(): void {
    if (this.#journal.length + this.#files.size > 0) this.onWriteback();
    this.#commit(this.#journal.length);
    for (const file of this.#files.keys()) this.#discard(file);
  }

  /** Leaves the files as the disk has them after a power cut. The cache cannot be used afterwards. */
  cut(seed: number, given?: LossMode): Loss {
    const random = new SeededRandom(seed);
    const mode = given ?? (lossModes[random.below(lossModes.length)] as LossMode);
    const keptChanges = this.#planPrefix(mode, random);
    this.#commit(keptChanges);
    const changed = new Set(this.#journal.flatMap(({ files }) => files));
    const losses = [...this.#files].map(([file, unsynced]) => ({
      file,
      path: file.path(),
      ...unsynced.rollBack(mode === "torn" && !changed.has(file) ? random : undefined), // D3
    }));
    const changes = this.#journal.toReversed().map((change) => {
      const text = change.describe();
      change.undo();
      return text;
    });
    return {
      mode: keptChanges > 0 || losses.some(({ keptBytes }) => keptBytes > 0) ? mode : "all",
      files: losses.flatMap(({ file, path = file.path(), lostBytes }) => (path !== undefined && lostBytes > 0 ? { path, lostBytes } : [])),
      changes: changes.reverse(),
    };
  }

  /** Every mode loses something if anything is unsynced. */
  #planPrefix(mode: LossMode, random: Random): number {
    if (mode === "all" || this.#journal.length === 0) return 0;
    const untilData = this.#journal.findLastIndex(({ files: [file] }) => file?.path() !== undefined && this.isDirty(file)) + 1;
    // By D3, a new file is torn only with that prefix.
    return mode === "data" || (untilData > 0 && random.below(2) === 0) ? untilData : random.below(this.#journal.length);
  }

  #append(change: Change): void {
    for (const file of change.files) file.hold();
    this.#journal.push(change);
  }

  #commitChangesOf(file: File): void {
    this.#commit(this.#journal.findLastIndex(({ files }) => files.includes(file)) + 1);
  }

  #commit(count: number): void {
    for (const { files, size } of this.#journal.splice(0, count))
      for (const file of files) {
        if (size !== undefined) this.#change(file, (unsynced) => unsynced.onResized(size));
        file.release();
      }
  }

  #discard(file: File): void {
    this.#savedBytes -= this.#files.get(file)?.savedBytes ?? 0;
    if (this.#files.delete(file)) file.release();
  }

  #change<T>(file: File, change: (unsynced: UnsyncedFile) => T): T {
    let unsynced = this.#files.get(file);
    if (unsynced === undefined) {
      unsynced = new UnsyncedFile(file);
      this.#files.set(file, unsynced);
      file.hold();
    }
    const before = unsynced.savedBytes;
    const result = change(unsynced);
    this.#savedBytes += unsynced.savedBytes - before;
    return result;
  }

  /** D4 */
  #makeRoom(bytes: number): void {
    if (this.#savedBytes + bytes > savedBytesMax || this.#journal.length + this.#files.size >= entriesMax) this.syncAll();
  }
}
