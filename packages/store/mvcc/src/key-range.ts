// Keys and ranges of keys inside the key space.
//
// A key is held as a latin-1 string: one character a byte, so that string order is byte order, maps and trees compare without copying,
// and a short key costs less than half of a Buffer. Conversions happen at the edge, in this file only.
import { type Bytes, decodeLatin1, encodeLatin1 } from "@lenj/base/bytes";

/** A key's bytes, one character each. */
export type Key = string;

/** Greater than every key: keys hold characters up to U+00FF. */
export const endOfKeys: Key = "\u0100";

export function keyFromBytes(bytes: Uint8Array, start = 0, end = bytes.length): Key {
  return decodeLatin1(bytes, start, end);
}

export function keyToBytes(key: Key): Bytes {
  return encodeLatin1(key);
}

/** One key (`end` undefined), or the half-open interval [start, end). */
export interface KeyRange {
  readonly start: Key;
  readonly end: Key | undefined;
}

/** etcd's conventions: an empty end names one key, an end of one zero byte means "to the last key". */
export function keyRangeFromWire(key: Uint8Array, rangeEnd: Uint8Array): KeyRange {
  const start = keyFromBytes(key);
  if (rangeEnd.length === 0) return { start, end: undefined };
  if (rangeEnd.length === 1 && rangeEnd[0] === 0) return { start, end: endOfKeys };
  return { start, end: keyFromBytes(rangeEnd) };
}

export function isInRange(range: KeyRange, key: Key): boolean {
  return range.end === undefined ? key === range.start : key >= range.start && key < range.end;
}
