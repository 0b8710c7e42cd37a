// The store of a cluster in a test: a key space in memory that remembers when it was written to.
import { createHash } from "node:crypto";
import { MemoryStorage } from "@lenj/apiserver/testing";
import type { Clock } from "@lenj/base";

/** One write that the store acknowledged. */
export interface HistoryEntry {
  readonly atMs: number;
  readonly type: "put" | "delete";
  /** "/pods/default/web". */
  readonly key: string;
  readonly revision: number;
}

const keyRoot = "/registry";

export class RecordedStorage extends MemoryStorage {
  readonly entries: HistoryEntry[] = [];
  /** Called before the writer gets its response. The value of a deletion is empty. */
  onWrite: ((entry: HistoryEntry, value: Uint8Array) => void) | undefined;
  readonly #hash = createHash("sha256");
  readonly #startMs: number;

  constructor(readonly clock: Clock) {
    super();
    this.#startMs = clock.monotonicMs();
  }

  override async replace(key: string, value: Uint8Array, expectedRevision: number): ReturnType<MemoryStorage["replace"]> {
    return this.#record("put", key, value, await super.replace(key, value, expectedRevision));
  }

  override async delete(key: string, expectedRevision: number): ReturnType<MemoryStorage["delete"]> {
    return this.#record("delete", key, new Uint8Array(), await super.delete(key, expectedRevision));
  }

  hash(): string {
    return this.#hash.copy().digest("hex").slice(0, 16);
  }

  #record<T extends Awaited<ReturnType<MemoryStorage["replace"]>>>(
    type: HistoryEntry["type"],
    key: string,
    value: Uint8Array,
    outcome: T,
  ): T {
    if (!outcome.done) return outcome;
    const atMs = this.clock.monotonicMs() - this.#startMs;
    const entry = { atMs, type, key: key.slice(keyRoot.length), revision: outcome.revision };
    this.entries.push(entry);
    this.onWrite?.(entry, value);
    this.#hash.update(`${atMs} ${type} ${key} `).update(value);
    return outcome;
  }
}
