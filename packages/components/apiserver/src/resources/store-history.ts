// The store's own history, for watches that resume from before what a watch cache holds: after a restart, that is all of them.
//
// Owns:  the spans of history that were read lately, and the one read that is under way.
// Not:   decoding (past-events.ts), the hand-over to the cache (handlers/watch.ts).
// H1. Nothing is read until a watch needs it.
// H2. A span has every change of its revisions, of all resources. Watches that return together therefore share a few reads.
// H3. One span is read at a time. Spans have a bounded size, and are kept for a bounded time and up to a bounded total.
// H4. History is not served across a compaction or a rollback: the watch ends with 410.
import { newExpired } from "@lenj/apimachinery";
import { type Clock, type Logger, pause, type Timer, unlessAborted } from "@lenj/base";
import { isStorageError, type ObjectStorage, type StorageChange } from "../core/storage.js";
import { WatcherEnded } from "../core/watch-cache.js";

/** A span ends with the message that takes it past this. */
const spanBytesMax = 4 * 1024 * 1024;
/** Past this, the oldest spans are dropped, and read again if a watch needs them. */
const keptBytesMax = 32 * 1024 * 1024;
/** What a change takes beside its values, roughly. */
const changeBytes = 256;
/** After the last read. Informers wait up to 30 s between attempts. */
const keptMs = 30_000;
const progressIntervalMs = 250;
const retryMs = 1_000;

export interface Span {
  readonly after: number;
  readonly through: number;
  /** With their previous values. */
  readonly changes: readonly StorageChange[];
  readonly bytes: number;
}

export interface StoreHistoryOptions {
  readonly storage: ObjectStorage;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Ends with a slash. */
  readonly keyRoot: string;
}

export class StoreHistory {
  readonly #options: StoreHistoryOptions;
  /** In the order in which they were read. */
  #spans: Span[] = [];
  #reading: Promise<void> | undefined;
  #expiry: Timer | undefined;
  /** What follows an earlier revision is known to be gone. */
  #oldest = 0;
  /** Ends the readers and the read. */
  #ended = new AbortController();

  constructor(options: StoreHistoryOptions) {
    this.#options = options;
  }

  /**
   * Spans that cover the revisions in (`after`, `through`] in order; they may overlap and reach further. Waits while the store is
   * unavailable. Throws StatusError Expired (H4), or WatcherEnded after `close`.
   */
  async *spans(after: number, through: number, signal: AbortSignal): AsyncIterable<Span> {
    const ended = this.#ended.signal;
    for (let position = after; position < through;) {
      ended.throwIfAborted();
      signal.throwIfAborted();
      const span = this.#spans.find((candidate) => candidate.after <= position && position < candidate.through);
      if (span !== undefined) {
        yield span;
        position = span.through;
      } else if (position < this.#oldest) throw newExpired(`too old resource version: ${position} (${through})`);
      else {
        this.#reading ??= this.#load(position, through, ended).finally(() => (this.#reading = undefined));
        await unlessAborted(this.#reading, signal);
      }
    }
  }

  /** H4. What clients saw before `revision` may not be the store's history any more. */
  expireBefore(revision: number): void {
    this.#end(newExpired(`too old resource version: the store's history begins at ${revision}`));
    this.#ended = new AbortController();
    this.#oldest = revision;
  }

  close(): void {
    this.#end(new WatcherEnded("stopped"));
  }

  #end(reason: Error): void {
    this.#ended.abort(reason);
    this.#expiry?.cancel();
    this.#spans = [];
  }

  /** Never rejects: each reader looks at what has come of it. */
  async #load(after: number, through: number, ended: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    try {
      const span = await this.#read(after, through, ended);
      if (!ended.aborted) this.#keep(span);
    } catch (error) {
      if (ended.aborted) return;
      if (isStorageError(error, "COMPACTED")) this.#oldest = after + 1;
      else {
        logger.warn("Cannot read the store's history, trying again", { revision: after, error, retryMs });
        await pause(clock, retryMs, ended);
      }
    }
  }

  async #read(after: number, through: number, ended: AbortSignal): Promise<Span> {
    const { storage, clock, keyRoot } = this.#options;
    const nextKept = Math.min(...this.#spans.map((span) => span.after).filter((revision) => revision > after));
    const changes: StorageChange[] = [];
    let bytes = changeBytes;
    // The revision to reach may have changed nothing below the root.
    const askForProgress = (): void => {
      storage.requestProgress();
      asking = clock.after(progressIntervalMs, askForProgress);
    };
    let asking = clock.after(progressIntervalMs, askForProgress);
    try {
      for await (const message of storage.watch(keyRoot, after, ended, { isReplay: true })) {
        for (const change of message.changes.filter(({ revision }) => revision <= nextKept)) {
          changes.push(change);
          bytes += changeBytes + change.value.length + (change.previous?.value.length ?? 0);
        }
        if (message.revision >= Math.min(through, nextKept) || bytes >= spanBytesMax)
          return { after, through: Math.min(message.revision, nextKept), changes, bytes };
      }
      throw new Error("the store ended the watch");
    } finally {
      asking.cancel();
    }
  }

  #keep(span: Span): void {
    let bytes = span.bytes;
    const firstKept = this.#spans.findLastIndex((older) => (bytes += older.bytes) > keptBytesMax) + 1;
    this.#spans = [...this.#spans.slice(firstKept), span];
    this.#expiry?.cancel();
    this.#expiry = this.#options.clock.after(keptMs, () => (this.#spans = []));
  }
}
