// The events of one served version from the store's history, as its watch cache would have had them.
//
// P1. A span is decoded once for all watchers, in batches between which other requests are served.
// P2. A state that cannot be decoded any more, such as one under a retired encryption key, counts as history that is gone.
import { isStatusError, type KubernetesObject, newExpired } from "@lenj/apimachinery";
import { type Clock, delay, getOrInsert, type Logger, nextTurn, unlessAborted } from "@lenj/base";
import { type CacheEvent, eventOf } from "../core/cache-event.js";
import type { CachedObject } from "../core/cached-object.js";
import type { StoredRecord } from "../core/storage.js";
import type { Span, StoreHistory } from "./store-history.js";
import { describeUnreadable } from "./unreadable.js";
import type { VersionForm } from "./version-form.js";
import { stamp } from "./written-states.js";

const batchSize = 200;
const retryMs = 1_000;

export interface PastEventsOptions {
  readonly history: StoreHistory;
  readonly form: VersionForm;
  /** `/registry/<prefix>/`. */
  readonly keyPrefix: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

const idOf = ({ key, revision }: StoredRecord): string => `${revision} ${key}`;

export class PastEvents {
  readonly #options: PastEventsOptions;
  readonly #decoded = new WeakMap<Span, Promise<readonly CacheEvent[]>>();

  constructor(options: PastEventsOptions) {
    this.#options = options;
  }

  /** The events of the revisions in (`after`, `through`], in order and in batches. Throws as StoreHistory does. */
  async *between(after: number, through: number, signal: AbortSignal): AsyncIterable<readonly CacheEvent[]> {
    let position = after;
    for await (const span of this.#options.history.spans(after, through, signal)) {
      const events = await this.#eventsOf(span, signal);
      yield events.filter(({ revision }) => position < revision && revision <= through);
      position = span.through;
    }
  }

  /** Waits while a conversion webhook fails, as the cache does. */
  async #eventsOf(span: Span, signal: AbortSignal): Promise<readonly CacheEvent[]> {
    for (;;) {
      const decoding = getOrInsert(this.#decoded, span, () => this.#decode(span));
      try {
        return await unlessAborted(decoding, signal);
      } catch (error) {
        if (signal.aborted || isStatusError(error, "Expired")) throw error;
        const { clock, logger, keyPrefix } = this.#options;
        if (this.#decoded.delete(span)) logger.warn("Cannot convert stored objects, trying again", { resource: keyPrefix, error, retryMs });
        await delay(clock, retryMs, signal);
      }
    }
  }

  async #decode(span: Span): Promise<readonly CacheEvent[]> {
    const { form, keyPrefix, clock } = this.#options;
    const changes = span.changes.filter(({ key }) => key.startsWith(keyPrefix));
    // Most previous values are the values of earlier changes.
    const records = new Map<string, StoredRecord>();
    for (const change of changes)
      for (const record of [change.previous, change.type === "put" ? change : undefined])
        if (record !== undefined) records.set(idOf(record), record);
    const states = new Map<string, CachedObject>();
    for (const waiting = [...records.values()]; waiting.length > 0; await nextTurn(clock)) {
      const batch = waiting.splice(0, batchSize);
      const served = await form.toServed(batch.map((record) => this.#read(record)));
      for (const [at, record] of batch.entries())
        states.set(idOf(record), stamp(record.key.slice(keyPrefix.length), served[at] as KubernetesObject, record.revision));
    }
    return changes.flatMap(
      (change) => eventOf(change.revision, change.previous && states.get(idOf(change.previous)), states.get(idOf(change))) ?? [],
    );
  }

  #read({ key, value, revision }: StoredRecord): KubernetesObject {
    try {
      return this.#options.form.read(value);
    } catch (error) {
      throw newExpired(`too old resource version: cannot read ${key} at ${revision}: ${describeUnreadable(value, error)}`);
    }
  }
}
