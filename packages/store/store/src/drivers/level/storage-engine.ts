// The port between a database and the engine that stores its rows.

export type WriteOperation =
  { readonly type: "put"; readonly key: Uint8Array; readonly value: Uint8Array } | { readonly type: "del"; readonly key: Uint8Array };

/** What is used of the LevelDB library: its own interface, less what nobody here calls. The simulator brings one in memory. */
export interface StorageEngine {
  getSync(key: Uint8Array): Uint8Array | undefined;
  /** Atomic; with `sync`, durable once it resolves. */
  batch(operations: readonly WriteOperation[], options: { readonly sync: boolean }): Promise<void>;
  /** A consistent view of the rows in [gte, lt), in key order. */
  iterator(options: EngineRange): EngineIterator;
  /** What is written now, for iterators to read from. */
  snapshot(): DatabaseView;
  approximateSize(start: Uint8Array, end: Uint8Array): Promise<number>;
  compactRange(start: Uint8Array, end: Uint8Array): Promise<void>;
  close(): Promise<void>;
  /** Yields to other work while a large batch is prepared. An engine in virtual time has no need to. */
  nextTurn?(): Promise<void>;
}

export interface EngineRange {
  readonly gte: Uint8Array;
  readonly lt: Uint8Array;
  readonly highWaterMarkBytes: number;
  readonly fillCache: boolean;
  /** Left out: a view taken now. */
  readonly snapshot?: DatabaseView;
}

/** A consistent view of a database; closed by who took it. */
export interface DatabaseView {
  close(): Promise<void>;
}

export interface EngineIterator {
  /** Up to `size` more rows; none at the end. */
  nextv(size: number): Promise<[key: Uint8Array, value: Uint8Array][]>;
  close(): Promise<void>;
}

export interface LevelDatabaseOptions {
  /** LevelDB's memtable, in bytes. */
  readonly writeBufferBytes: number;
  /** LevelDB's block cache, in bytes. */
  readonly cacheBytes: number;
}

/** A larger batch is made ready in several turns of the event loop. A large value counts once for each KiB. */
export const operationsPerTurn = 2_000;

export function workOf(operation: WriteOperation): number {
  return operation.type === "put" ? Math.max(1, operation.value.length >>> 10) : 1;
}
