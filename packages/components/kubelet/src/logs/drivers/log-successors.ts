// The files that take a log's place as it is rotated, for a reader that may be far behind.
//
// Owns:  the watch on the log's directory and the files opened for the reader.
// N1. A new file is opened as soon as it is seen: an open file can be read also after it was compressed or removed.
import { once } from "node:events";
import { type FSWatcher, watch } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { basename, dirname } from "node:path";

/** A file watch can miss changes, so the log and the container state are also polled. Upstream: stateCheckPeriod is 5 s. */
const quietCheckMs = 1_000;

export class LogSuccessors {
  readonly #watcher: FSWatcher;
  readonly #waiting: FileHandle[] = [];
  #newest: Promise<bigint>;
  #isChanged = false;
  #isClosed = false;

  constructor(
    private readonly path: string,
    current: FileHandle,
  ) {
    this.#newest = inodeOf(current);
    this.#watcher = watch(dirname(path), { persistent: false }, (kind, name) => {
      this.#isChanged = true;
      if (kind === "rename" && (name === null || name === basename(path))) this.#look();
    });
    this.#watcher.on("error", () => {
      // The directory was removed with its pod. The next poll finds that the container is gone.
    });
  }

  /** The next file, if there is one; it belongs to the caller. */
  async take(): Promise<FileHandle | undefined> {
    this.#look();
    await this.#newest;
    return this.#waiting.shift();
  }

  /** Resolves after something changed since the last call, or after a while. */
  async change(signal: AbortSignal): Promise<void> {
    const timeout = AbortSignal.any([signal, AbortSignal.timeout(quietCheckMs)]);
    if (!this.#isChanged) await once(this.#watcher, "change", { signal: timeout }).catch(() => undefined);
    this.#isChanged = false;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#watcher.close();
    await this.#newest;
    for (const file of this.#waiting) await file.close();
  }

  // Scans are serialized: each compares with the newest file known so far.
  #look(): void {
    this.#newest = this.#newest.then(async (newest) => {
      if (this.#isClosed) return newest;
      const file = await open(this.path, "r").catch(() => undefined);
      if (file === undefined) return newest;
      const inode = await inodeOf(file);
      if (inode === newest) await file.close();
      else this.#waiting.push(file);
      return inode;
    });
  }
}

async function inodeOf(file: FileHandle): Promise<bigint> {
  return (await file.stat({ bigint: true })).ino;
}
