// A journal of the pending append to a container's log, so that the next runtime can complete it after a crash.
//
// J1. The order is journal, log, acknowledgement to the shim, so each piece of output is logged exactly once.
// J2. Entries take turns in two places of the file; one that was cut short lacks its last word and the entry before it counts.
import { closeSync, constants, fstatSync, openSync, readSync, writeSync } from "node:fs";
import type { LogStream } from "../../core/log-format.js";
import type { LogPosition } from "./log-file.js";

export interface JournalEntry {
  /** Number of the piece of output (core/output-frames.ts). */
  readonly sequence: bigint;
  readonly stream: LogStream;
  readonly timestamp: string;
  readonly start: LogPosition;
  /** Text without newline of this stream before the piece, and of both after it. */
  readonly heldBefore: Uint8Array;
  readonly heldAfter: Readonly<Record<LogStream, Uint8Array>>;
}

/** Size of an entry: a little more than three log lines (log-format.ts). */
const placeBytes = 64 * 1024;
const wordBytes = 8;

export class OutputJournal {
  readonly #descriptor: number;

  /** Throws the file system's error. */
  constructor(path: string) {
    this.#descriptor = openSync(path, constants.O_RDWR | constants.O_CREAT, 0o600);
  }

  /** The newest complete entry. */
  read(): JournalEntry | undefined {
    if (fstatSync(this.#descriptor).size === 0) return undefined;
    const entries = [0, 1].map((place) => {
      const bytes = Buffer.alloc(placeBytes);
      const length = readSync(this.#descriptor, bytes, 0, placeBytes, place * placeBytes);
      return decode(bytes.subarray(0, length));
    });
    return entries.reduce((newest, entry) => ((entry?.sequence ?? 0n) > (newest?.sequence ?? 0n) ? entry : newest), undefined);
  }

  write(entry: JournalEntry): void {
    const bytes = encode(entry);
    writeSync(this.#descriptor, bytes, 0, bytes.length, Number(entry.sequence % 2n) * placeBytes);
  }

  close(): void {
    closeSync(this.#descriptor);
  }
}

function encode(entry: JournalEntry): Buffer {
  const parts = [Buffer.from(entry.timestamp), entry.heldBefore, entry.heldAfter.stdout, entry.heldAfter.stderr];
  const numbers = [
    entry.sequence,
    entry.stream === "stdout" ? 0n : 1n,
    entry.start.inode,
    entry.start.sizeBytes,
    ...parts.map(({ length }) => BigInt(length)),
  ];
  return Buffer.concat([words(numbers), ...parts, words([entry.sequence])]);
}

function decode(bytes: Buffer): JournalEntry | undefined {
  if (bytes.length < 9 * wordBytes) return undefined;
  const word = (position: number): bigint => bytes.readBigUInt64LE(position * wordBytes);
  let at = 8 * wordBytes;
  const [timestamp, heldBefore, stdout, stderr] = [4, 5, 6, 7].map((position) => {
    const part = bytes.subarray(at, at + Number(word(position)));
    at += Number(word(position));
    return part;
  }) as [Buffer, Buffer, Buffer, Buffer];
  if (at + wordBytes > bytes.length || bytes.readBigUInt64LE(at) !== word(0) || word(0) === 0n) return undefined;
  return {
    sequence: word(0),
    stream: word(1) === 0n ? "stdout" : "stderr",
    timestamp: timestamp.toString(),
    start: { inode: word(2), sizeBytes: word(3) },
    heldBefore,
    heldAfter: { stdout, stderr },
  };
}

function words(numbers: readonly bigint[]): Buffer {
  const bytes = Buffer.alloc(numbers.length * wordBytes);
  for (const [position, number] of numbers.entries()) bytes.writeBigUInt64LE(number, position * wordBytes);
  return bytes;
}
