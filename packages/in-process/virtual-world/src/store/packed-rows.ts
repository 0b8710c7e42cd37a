// The rows of a database in one buffer, which a structured clone copies much faster than thousands of arrays.
import { concatBytes } from "@lenj/base/bytes";
import type { Rows } from "./simulated-engine.js";

export interface PackedRows {
  readonly keys: readonly string[];
  readonly lengths: Uint32Array;
  readonly values: Uint8Array;
}

export function packRows(rows: Rows): PackedRows {
  const values = [...rows.values()];
  return { keys: [...rows.keys()], lengths: Uint32Array.from(values, ({ length }) => length), values: concatBytes(values) };
}

export function unpackRows({ keys, lengths, values }: PackedRows): Rows {
  let end = 0;
  return new Map(keys.map((key, index) => [key, new Uint8Array(values.subarray(end, (end += lengths[index] ?? 0)))]));
}
