// How rows of the key table stand one after the other, in memory and in a page: revision (17 bytes), length of the row (4), row.

import { type Bytes, readUint32, writeUint32 } from "@lenj/base/bytes";
import { readUint64, revisionBytes } from "@lenj/mvcc";

export const recordHeadBytes: number = revisionBytes + 4;

export interface Revision {
  readonly main: number;
  readonly sub: number;
}

/** Of a record, or of any bytes that have a revision there. */
export function revisionAt(bytes: Uint8Array, at: number): Revision {
  return { main: readUint64(bytes, at), sub: readUint64(bytes, at + 9) };
}

export const compareRevisions = (one: Revision, other: Revision): number => one.main - other.main || one.sub - other.sub;

export const endOfRecord = (records: Bytes, at: number): number => at + recordHeadBytes + readUint32(records, at + revisionBytes);

/** Views, both. */
export const keyOfRecord = (records: Bytes, at: number): Bytes => records.subarray(at, at + revisionBytes);
export const rowOfRecord = (records: Bytes, at: number): Bytes => records.subarray(at + recordHeadBytes, endOfRecord(records, at));

/** Returns where it ends. */
export function writeRecord(records: Bytes, at: number, key: Uint8Array, row: Uint8Array): number {
  records.set(key, at);
  writeUint32(records, row.length, at + revisionBytes);
  records.set(row, at + recordHeadBytes);
  return at + recordHeadBytes + row.length;
}

/** Where it begins; undefined when there is none. */
export function findRecord(records: Bytes, revision: Revision): number | undefined {
  for (let at = 0; at < records.length; at = endOfRecord(records, at))
    if (compareRevisions(revisionAt(records, at), revision) === 0) return at;
  return undefined;
}
