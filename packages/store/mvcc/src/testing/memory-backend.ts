import { getOrInsert } from "@lenj/base";
import type { Backend, Table } from "../backend.js";
import { type Key, keyFromBytes, keyToBytes } from "../key-range.js";

/** A backend in memory, for tests and the simulator. */
export class MemoryBackend implements Backend {
  readonly #tables = new Map<Table, Map<Key, Uint8Array>>();

  get(table: Table, key: Uint8Array): Uint8Array | undefined {
    return this.#rows(table).get(keyFromBytes(key));
  }

  put(table: Table, key: Uint8Array, value: Uint8Array): void {
    this.#rows(table).set(keyFromBytes(key), Uint8Array.from(value));
  }

  delete(table: Table, key: Uint8Array): void {
    this.#rows(table).delete(keyFromBytes(key));
  }

  /** All rows of a table in key order. */
  rows(table: Table): [key: Uint8Array, value: Uint8Array][] {
    return [...this.#rows(table)].sort(([one], [other]) => (one < other ? -1 : 1)).map(([key, value]) => [keyToBytes(key), value]);
  }

  #rows(table: Table): Map<Key, Uint8Array> {
    const rows = getOrInsert(this.#tables, table, () => new Map());
    return rows;
  }
}
