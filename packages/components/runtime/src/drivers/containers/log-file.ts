// A container's log file: appended to by this runtime alone, renamed by the kubelet when it has grown.
import { closeSync, constants, fstatSync, mkdirSync, openSync, readdirSync, statSync, writeSync } from "node:fs";
import { dirname, join } from "node:path";

/** A place in a log, found again after a rename. */
export interface LogPosition {
  readonly inode: bigint;
  readonly sizeBytes: bigint;
}

export class LogFile {
  #descriptor: number;

  /** Throws the file system's error. */
  constructor(readonly path: string) {
    mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
    this.#descriptor = open(path);
  }

  /** Where the next line goes. */
  get position(): LogPosition {
    const { ino, size } = fstatSync(this.#descriptor, { bigint: true });
    return { inode: ino, sizeBytes: size };
  }

  /** Throws the file system's error; part of the bytes may be written then. */
  append(bytes: Buffer): void {
    appendAll(this.#descriptor, bytes);
  }

  /** Writes what is missing of `bytes`, which a runtime that was killed had begun to append at `start`. */
  completeAppend(bytes: Buffer, start: LogPosition): void {
    const here = this.position;
    if (here.inode === start.inode) return this.append(bytes.subarray(writtenOf(bytes, here.sizeBytes - start.sizeBytes)));
    const renamed = this.#findRenamed(start.inode);
    // A log that is gone takes its unfinished end with it.
    if (renamed === undefined) return;
    const descriptor = openSync(renamed, constants.O_WRONLY | constants.O_APPEND);
    try {
      appendAll(descriptor, bytes.subarray(writtenOf(bytes, fstatSync(descriptor, { bigint: true }).size - start.sizeBytes)));
    } finally {
      closeSync(descriptor);
    }
  }

  /** Reopens the file after it was rotated. Throws the file system's error. */
  reopen(): void {
    const next = open(this.path);
    closeSync(this.#descriptor);
    this.#descriptor = next;
  }

  close(): void {
    closeSync(this.#descriptor);
  }

  #findRenamed(inode: bigint): string | undefined {
    const directory = dirname(this.path);
    return readdirSync(directory)
      .map((name) => join(directory, name))
      .find((path) => statSync(path, { bigint: true, throwIfNoEntry: false })?.ino === inode);
  }
}

function open(path: string): number {
  return openSync(path, constants.O_WRONLY | constants.O_CREAT | constants.O_APPEND, 0o640);
}

function appendAll(descriptor: number, bytes: Buffer): void {
  for (let written = 0; written < bytes.length;) written += writeSync(descriptor, bytes, written);
}

function writtenOf(bytes: Buffer, grownBytes: bigint): number {
  return Math.min(Math.max(Number(grownBytes), 0), bytes.length);
}
