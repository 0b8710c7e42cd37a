// What the server asks of the store behind it: a flat key space with revisions, as etcd v3 has it.
//
// Revisions are positive integers that grow over the whole store; a record's revision is that of its last write.

export interface StoredRecord {
  readonly key: string;
  readonly value: Uint8Array;
  readonly revision: number;
}

export interface ListPage {
  /** In key order. */
  readonly records: readonly StoredRecord[];
  /** The revision that the page shows. */
  readonly revision: number;
  readonly more: boolean;
  /** Number of keys in the range from `startKey` on, those of this page included. */
  readonly count: number;
}

export interface ListRange {
  /** Every key that starts so. */
  readonly prefix: string;
  /** Leaves out smaller keys. */
  readonly startKey?: string | undefined;
  /** A page can end earlier, for its size in bytes. 0 or absent: the whole range. */
  readonly limit?: number | undefined;
  /** Shows the past; absent: now. */
  readonly revision?: number | undefined;
}

/** The outcome of a conditional write. On failure `current` is what is there instead (undefined: nothing). */
export type WriteOutcome =
  { readonly done: true; readonly revision: number } | { readonly done: false; readonly current: StoredRecord | undefined };

export interface StorageChange {
  readonly type: "put" | "delete";
  readonly key: string;
  /** Empty for deletes. */
  readonly value: Uint8Array;
  readonly revision: number;
  /** In a replay: what the key held before, if anything. */
  readonly previous?: StoredRecord | undefined;
}

export interface StorageWatchOptions {
  /** A short watch that reads history, beside the one that feeds the caches. Its changes have `previous`. */
  readonly isReplay?: boolean;
}

export interface StorageMessage {
  /** Every change up to this revision has been delivered once this message is processed. */
  readonly revision: number;
  readonly changes: readonly StorageChange[];
}

export interface StorageCallOptions {
  readonly signal?: AbortSignal | undefined;
}

export interface ObjectStorage {
  get(key: string, options?: StorageCallOptions): Promise<{ record: StoredRecord | undefined; revision: number }>;
  list(range: ListRange, options?: StorageCallOptions): Promise<ListPage>;
  /** Succeeds only where nothing is. */
  create(key: string, value: Uint8Array, options?: StorageCallOptions & { ttlSeconds?: number | undefined }): Promise<WriteOutcome>;
  /** Succeeds only on exactly this revision. */
  replace(
    key: string,
    value: Uint8Array,
    expectedRevision: number,
    options?: StorageCallOptions & { ttlSeconds?: number | undefined },
  ): Promise<WriteOutcome>;
  /** Succeeds only on exactly this revision. */
  delete(key: string, expectedRevision: number, options?: StorageCallOptions): Promise<WriteOutcome>;
  /** The store's revision now, linearizable. */
  currentRevision(options?: StorageCallOptions): Promise<number>;
  /** Changes after `afterRevision` under `prefix`, in revision order; throws StorageError COMPACTED when they are gone. */
  watch(prefix: string, afterRevision: number, signal: AbortSignal, options?: StorageWatchOptions): AsyncIterable<StorageMessage>;
  /** Asks for a message that says how far the watches are. */
  requestProgress(): void;
  /** Whether a value that this storage gave lies there otherwise than it would be written now, such as under an old key. */
  isOutdated?(value: Uint8Array): boolean;
  /** Whether what was written at `key` in `revision` may lie there otherwise than it would be written now. */
  hasNewKey?(key: string, revision: number): boolean;
  /** Throws Error when values cannot be written for want of a key. */
  checkKeys?(): Promise<void>;
}

/**
 * - COMPACTED: the revision asked for is gone.
 * - FUTURE_REVISION: it is not there yet.
 * - TOO_LARGE: the store refuses a value of this size.
 * - NO_SPACE: the store is over its quota.
 * - REJECTED: it refuses the request for another reason, which the message gives.
 * - UNAVAILABLE: the store was not reached, or it has no leader.
 * - TIMEOUT: a write was sent, and it is unknown whether it took effect or still will.
 */
export type StorageErrorCode = "COMPACTED" | "FUTURE_REVISION" | "TOO_LARGE" | "NO_SPACE" | "REJECTED" | "UNAVAILABLE" | "TIMEOUT";

export class StorageError extends Error {
  override readonly name = "StorageError";

  constructor(
    readonly code: StorageErrorCode,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

export const isStorageError = (error: unknown, code?: StorageErrorCode): error is StorageError =>
  error instanceof StorageError && (code === undefined || error.code === code);
