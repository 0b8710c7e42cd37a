// The storage port on an etcd v3 store. It uses only the standard etcd API, but its transactions differ from kube-apiserver's: a
// conditional write also compares and updates a receipt key (guarded-write.ts).
//
// Owns:  translation between the port and etcd's messages, the leases of keys that expire.
// Not:   the client's connections (closed by who made it).
// Source: k8s.io/apiserver pkg/storage/etcd3.
import { type Clock, type Logger, nextTurn, type Random, silentLogger } from "@lenj/base";
import { decodeUTF8, encodeUTF8 } from "@lenj/base/bytes";
import { type EtcdClient, EtcdError, formatRejection, isEtcdError, isRejection, prefixEnd } from "@lenj/etcd-client";
import type { etcdserverpb, mvccpb } from "@lenj/proto/etcd";
import { isProgressReliable } from "../../core/progress-support.js";
import {
  isStorageError,
  type ListPage,
  type ListRange,
  type ObjectStorage,
  type StorageCallOptions,
  type StorageChange,
  StorageError,
  type StorageMessage,
  type StorageWatchOptions,
  type StoredRecord,
  type WriteOutcome,
} from "../../core/storage.js";
import { type GuardedWrite, GuardedWriter } from "./guarded-write.js";
import { PagedReader } from "./paged-reader.js";
import { RollbackGuard } from "./rollback-guard.js";

/** One lease serves the keys of this window: a lease a key would drown the store. Source: etcd3 lease_manager.go. */
const leaseReuseMs = 60_000;
const leaseReuseCountMax = 1_000;

/** Below the prefix of all objects, where no resource lies. */
const progressKey = "lenj-progress";
const statusTimeoutMs = 2_000;

type FollowOptions = Omit<Parameters<EtcdClient["watch"]>[0], "key"> & { readonly startRevision: number };

export class EtcdStorage implements ObjectStorage {
  readonly #client: EtcdClient;
  readonly #clock: Clock;
  readonly #leases = new Map<number, { id: bigint; untilMs: number; uses: number }>();
  readonly #endpoints: readonly string[];
  /** By endpoint, for those whose version is known. */
  readonly #reliableProgress = new Map<string, boolean>();
  readonly #writer: GuardedWriter;
  readonly #reader = new PagedReader((...args) => this.#range(...args));
  readonly #rollbacks: RollbackGuard;
  readonly #logger: Logger;
  #watchedPrefix = "";
  #revisionAsked: Promise<number> | undefined;

  /** `endpoints`: the members whose versions decide what may be relied on. Default: whichever answers. */
  constructor(
    client: EtcdClient,
    clock: Clock,
    endpoints: readonly string[] = [""],
    logger: Logger = silentLogger,
    keyRoot = "",
    random?: Random,
  ) {
    this.#client = client;
    this.#clock = clock;
    this.#endpoints = endpoints;
    this.#writer = new GuardedWriter({ client, clock, keyRoot, random });
    this.#rollbacks = new RollbackGuard(logger);
    this.#logger = logger;
  }

  async get(key: string, options: StorageCallOptions = {}): Promise<{ record: StoredRecord | undefined; revision: number }> {
    const response = await this.#range({ key: encodeUTF8(key) }, callOptions(options));
    await this.#rollbacks.relisted(options.signal);
    const pair = response.kvs[0];
    return { record: pair === undefined ? undefined : recordOf(pair), revision: response.header?.revision ?? 0 };
  }

  async list(range: ListRange, options: StorageCallOptions = {}): Promise<ListPage> {
    const { pairs, ...page } = await this.#reader.read(range, options.signal);
    return { ...page, records: pairs.map(recordOf) };
  }

  create(key: string, value: Uint8Array, options: StorageCallOptions & { ttlSeconds?: number | undefined } = {}): Promise<WriteOutcome> {
    return this.replace(key, value, 0, options);
  }

  async replace(
    key: string,
    value: Uint8Array,
    expectedRevision: number,
    options: StorageCallOptions & { ttlSeconds?: number | undefined } = {},
  ): Promise<WriteOutcome> {
    const { ttlSeconds } = options;
    if (ttlSeconds === undefined) return this.#write({ key, expectedRevision, value, lease: 0n, options });
    const write = async (): Promise<WriteOutcome> =>
      this.#write({ key, expectedRevision, value, lease: await this.#leaseFor(ttlSeconds), options });
    return write().catch((error: unknown) => {
      if (!isStorageError(error) || !isEtcdError(error.cause, "LEASE_NOT_FOUND")) throw error;
      // A restored store does not have the leases that were granted after its snapshot.
      this.#leases.clear();
      return write();
    });
  }

  delete(key: string, expectedRevision: number, options: StorageCallOptions = {}): Promise<WriteOutcome> {
    return this.#write({ key, expectedRevision, value: undefined, lease: 0n, options });
  }

  async currentRevision({ signal }: StorageCallOptions = {}): Promise<number> {
    signal?.throwIfAborted();
    // Whoever asks before the question leaves may share its answer.
    this.#revisionAsked ??= nextTurn(this.#clock).then(() => {
      this.#revisionAsked = undefined;
      return this.#askRevision();
    });
    const revision = await this.#revisionAsked;
    await this.#rollbacks.relisted(signal);
    signal?.throwIfAborted();
    return revision;
  }

  async #askRevision(): Promise<number> {
    // Any linearizable read tells; a key that does not exist is the cheapest.
    const response = await this.#range({ key: encodeUTF8("\u0000"), countOnly: true });
    return response.header?.revision ?? 0;
  }

  async #range(...args: Parameters<EtcdClient["range"]>): Promise<etcdserverpb.RangeResponse> {
    const sentAt = this.#rollbacks.position;
    const response = await this.#call(() => this.#client.range(...args));
    this.#rollbacks.check(sentAt, response.header?.revision ?? 0);
    return response;
  }

  async *watch(
    prefix: string,
    afterRevision: number,
    signal: AbortSignal,
    options: StorageWatchOptions = {},
  ): AsyncIterable<StorageMessage> {
    if (options.isReplay === true) return yield* this.#replay(prefix, afterRevision, signal);
    this.#watchedPrefix = prefix;
    void this.#learnVersions(signal);
    const rollback = this.#rollbacks.startWatch();
    try {
      yield* this.#follow(prefix, { startRevision: afterRevision + 1, progressNotify: true, signal: AbortSignal.any([signal, rollback]) });
    } catch (error) {
      if (error === rollback.reason) this.#rollbacks.onReported();
      throw error;
    }
  }

  async *#replay(prefix: string, afterRevision: number, signal: AbortSignal): AsyncIterable<StorageMessage> {
    await this.#rollbacks.relisted(signal);
    // It starts one revision early: a compaction at the first wanted revision removes previous values, and in etcd 3.4 deletions too.
    const options = { startRevision: afterRevision, prevKv: true, signal: AbortSignal.any([signal, this.#rollbacks.signal]) };
    let hasChanges = false;
    for await (const { revision, changes } of this.#follow(prefix, options)) {
      // Progress is reported for the whole stream. Before the first event, it may be from before this watch was created.
      hasChanges ||= changes.length > 0;
      if (hasChanges) yield { revision, changes: changes.filter((change) => change.revision > afterRevision) };
    }
  }

  async *#follow(prefix: string, options: FollowOptions): AsyncIterable<StorageMessage> {
    const key = encodeUTF8(prefix);
    const startedAt = this.#rollbacks.position;
    /** The changes of a revision that may continue in the next fragment. */
    let held: StorageChange[] = [];
    try {
      // Without fragments, etcd sends up to 1,000 revisions in one message, whatever their size.
      for await (const message of this.#client.watch({ ...options, key, rangeEnd: prefixEnd(key), fragment: true })) {
        // Either this member lags or the store was rolled back. A linearizable read tells which.
        if (message.created && message.revision < this.#rollbacks.position.revision) await this.#askRevision();
        if (message.created) continue;
        if (options.prevKv === true && message.events.some((event) => lacksPrevious(event, options.startRevision)))
          throw new StorageError("COMPACTED", "a previous value has been compacted");
        const changes = held.concat(message.events.map(changeOf));
        const lastRevision = changes.at(-1)?.revision;
        held = message.fragment ? changes.splice(changes.findIndex((change) => change.revision === lastRevision)) : [];
        // The header may be ahead of events still to come, so the last event counts.
        const revision = message.progress ? message.revision : changes.at(-1)?.revision;
        if (revision === undefined) continue;
        this.#rollbacks.observe(startedAt, revision);
        yield { revision, changes };
      }
    } catch (error) {
      throw translate(error);
    }
  }

  #isProgressReliable(): boolean {
    const known = [...this.#reliableProgress.values()];
    return known.length > 0 && !known.includes(false);
  }

  requestProgress(): void {
    if (this.#isProgressReliable()) return this.#client.requestProgress();
    // An event never overtakes others, so a store whose progress may be early is given one to deliver.
    const key = encodeUTF8(`${this.#watchedPrefix}${progressKey}`);
    this.#client.put({ key }).catch(() => {
      // Asked again as long as somebody waits.
    });
  }

  /** Members that do not answer now are asked at the next watch. */
  async #learnVersions(signal: AbortSignal): Promise<void> {
    const unknown = this.#endpoints.filter((endpoint) => !this.#reliableProgress.has(endpoint));
    await Promise.all(
      unknown.map(async (endpoint) => {
        try {
          const { version } = await this.#client.status({ ...(endpoint !== "" && { endpoint }), signal, timeoutMs: statusTimeoutMs });
          this.#reliableProgress.set(endpoint, isProgressReliable(version));
        } catch {
          // It is unknown until then.
        }
      }),
    );
  }

  async #write(write: Omit<GuardedWrite, "key" | "signal"> & { key: string; options: StorageCallOptions }): Promise<WriteOutcome> {
    const { options, ...rest } = write;
    await this.#rollbacks.relisted(options.signal);
    const sentAt = this.#rollbacks.position;
    const startMs = this.#clock.monotonicMs();
    try {
      const outcome = await this.#writer.write({ ...rest, key: encodeUTF8(write.key), signal: options.signal });
      if (!outcome.done) return { done: false, current: outcome.found === undefined ? undefined : recordOf(outcome.found) };
      this.#rollbacks.check({ ...sentAt, revision: sentAt.revision + 1 }, outcome.revision);
      return outcome;
    } catch (cause) {
      const error = translate(cause);
      if (isStorageError(error) && error.code !== "TOO_LARGE") {
        const tookMs = Math.round(this.#clock.monotonicMs() - startMs);
        this.#logger.warn("A write to the store failed", { key: write.key, tookMs, reason: error.message });
      }
      throw error;
    }
  }

  async #leaseFor(ttlSeconds: number): Promise<bigint> {
    const nowMs = this.#clock.monotonicMs();
    const known = this.#leases.get(ttlSeconds);
    if (known !== undefined && known.untilMs > nowMs && known.uses < leaseReuseCountMax) {
      known.uses += 1;
      return known.id;
    }
    // What lives shorter than the window must not live longer for being grouped.
    const isShort = ttlSeconds * 1_000 <= leaseReuseMs;
    const granted = await this.#call(() => this.#client.leaseGrant({ TTL: isShort ? ttlSeconds : ttlSeconds + leaseReuseMs / 1_000 }));
    if (isShort) return granted.ID;
    this.#leases.set(ttlSeconds, { id: granted.ID, untilMs: nowMs + leaseReuseMs, uses: 1 });
    return granted.ID;
  }

  async #call<T>(call: () => Promise<T>): Promise<T> {
    try {
      return await call();
    } catch (error) {
      throw translate(error);
    }
  }
}

function callOptions(options: StorageCallOptions): { signal?: AbortSignal } {
  return options.signal === undefined ? {} : { signal: options.signal };
}

function recordOf(pair: mvccpb.KeyValue): StoredRecord {
  return { key: decodeUTF8(pair.key), value: pair.value, revision: pair.modRevision };
}

function changeOf(event: mvccpb.Event): StorageChange {
  const pair = event.kv as mvccpb.KeyValue;
  return {
    type: Number(event.type) === 1 ? "delete" : "put",
    key: decodeUTF8(pair.key),
    value: pair.value,
    revision: pair.modRevision,
    previous: event.prevKv && recordOf(event.prevKv),
  };
}

/** The store leaves out a previous value that was compacted while the watch ran. */
function lacksPrevious({ kv, prevKv }: mvccpb.Event, afterRevision: number): boolean {
  return kv !== undefined && prevKv === undefined && kv.modRevision > afterRevision && kv.createRevision !== kv.modRevision;
}

function translate(error: unknown): unknown {
  if (!(error instanceof EtcdError)) return error;
  switch (error.code) {
    case "COMPACTED":
      return new StorageError("COMPACTED", error.message, { cause: error });
    case "FUTURE_REVISION":
      return new StorageError("FUTURE_REVISION", error.message, { cause: error });
    case "REQUEST_TOO_LARGE":
    case "RESOURCE_EXHAUSTED":
      return new StorageError("TOO_LARGE", formatRejection(error), { cause: error });
    case "NO_SPACE":
      return new StorageError("NO_SPACE", error.message, { cause: error });
    case "UNAVAILABLE":
    case "TIMEOUT":
      return new StorageError("UNAVAILABLE", error.message, { cause: error });
    default:
      return isRejection(error) ? new StorageError("REJECTED", formatRejection(error), { cause: error }) : error;
  }
}
