// Writers, readers and a watcher at the api-server. They record the history that check-history.ts judges.
//
// Each writer alternates between a counter of its own and a counter that all share; each counter is a ConfigMap. A round reads the
// counter, updates it and reads it again. The update of the shared counter is sent twice at once, with identical bodies: at most one may win.

import { type Clock, delay, pollUntil } from "@lenj/base";
import { allowListeners } from "@lenj/base/listeners";
import { type ApiClient, ApiError, isExpired, isNotFound, type ListResult, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { WriteLoad } from "../experiment.js";
import type { CounterCall, CounterState, History, WatchedChange, WriteOutcome } from "../record.js";
import { withDeadline } from "./waiting.js";

const retryMs = 50;
const sharedKey = "shared";
/** How long a healthy cluster gets to answer the last LIST, and then for the watch to catch up with it. */
const settleMsDefault = 30_000;

export interface WriteLoadOptions {
  readonly load: WriteLoad;
  readonly client: ApiClient;
  readonly clock: Clock;
  /** An empty namespace for the counters. */
  readonly namespace: string;
  readonly nowMs: () => number;
}

interface Watch {
  readonly fromVersion: number;
  untilVersion: number;
  readonly changes: WatchedChange[];
}

export class Writers {
  readonly #calls = new Map<string, CounterCall[]>();
  readonly #watches: Watch[] = [];
  readonly #stop = new AbortController();
  readonly #stopWatch = new AbortController();
  #writers: Promise<unknown> = Promise.resolve();
  #watcher: Promise<void> = Promise.resolve();
  #acknowledgedMs: number | undefined;

  constructor(readonly options: WriteLoadOptions) {}

  /** When the latest acknowledgement arrived. */
  get acknowledgedMs(): number | undefined {
    return this.#acknowledgedMs;
  }

  get calls(): History["calls"] {
    return this.#calls;
  }

  /** Creates the counters. */
  async prepare(): Promise<void> {
    const { client, namespace, load } = this.options;
    const keys = [sharedKey, ...Array.from({ length: load.clients }, (_, index) => ownKey(index))];
    await Promise.all(
      keys.map((name) => {
        this.#calls.set(name, []);
        const counter = { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace }, data: { value: "0" } };
        return client.create<corev1.ConfigMap>(resources.configMaps, counter);
      }),
    );
    this.#beginWatch(await client.list(resources.configMaps, { namespace }));
  }

  start(): void {
    allowListeners(this.#stop.signal);
    this.#watcher = this.#watch();
    this.#writers = Promise.all(Array.from({ length: this.options.load.clients }, (_, index) => this.#runWriter(index)));
  }

  /** Stops the load and returns what it saw. An unhealthy cluster gets one attempt at the last LIST, and its watch may lag. */
  async finish(isHealthy: boolean, settleMs: number = settleMsDefault): Promise<History> {
    const { clock } = this.options;
    const stoppedMs = this.options.nowMs();
    this.#stop.abort();
    await this.#writers;
    const polling = { clock, intervalMs: retryMs, timeoutMs: isHealthy ? settleMs : 0 };
    const atMs = this.options.nowMs();
    const list = await pollUntil(() => this.#list(undefined, isHealthy ? settleMs : this.options.load.timeoutMs), polling);
    const counters = list?.items;
    const lastVersion = Math.max(0, ...(counters ?? []).map((counter) => stateOf(counter).resourceVersion));
    await pollUntil(() => this.#currentWatch.untilVersion >= lastVersion, polling);
    await this.close();
    if (isHealthy) this.#currentWatch.untilVersion = Math.max(this.#currentWatch.untilVersion, lastVersion);
    const values = counters && new Map(counters.map((counter) => [nameOf(counter), stateOf(counter).value]));
    return { calls: this.#calls, watches: this.#watches, stoppedMs, ...(values && { final: { atMs, values } }) };
  }

  async close(): Promise<void> {
    this.#stop.abort();
    this.#stopWatch.abort();
    await Promise.all([this.#writers, this.#watcher]);
  }

  get #currentWatch(): Watch {
    return this.#watches.at(-1) as Watch;
  }

  async #runWriter(index: number): Promise<void> {
    const { load, clock, nowMs } = this.options;
    const { signal } = this.#stop;
    const intervalMs = (1_000 * load.clients) / load.perSecond;
    const pause = (ms: number): Promise<void> => delay(clock, Math.max(0, ms), signal).catch(() => {}); // Stopped.
    await pause((index * intervalMs) / load.clients);
    for (let round = index; !signal.aborted; round++) {
      const atMs = nowMs();
      const key = round % 2 === 0 ? sharedKey : ownKey(index);
      const counter = await this.#get(key);
      if (counter !== undefined) {
        await Promise.all(Array.from({ length: key === sharedKey ? 2 : 1 }, () => this.#increment(counter)));
        // An api-server answers GET and LIST by different paths.
        await (round % 4 < 2 ? this.#get(key) : this.#list(key, load.timeoutMs));
      }
      await pause(atMs + intervalMs - nowMs());
    }
  }

  async #increment(counter: corev1.ConfigMap): Promise<void> {
    const { client, load, clock, nowMs } = this.options;
    const [atMs, value] = [nowMs(), stateOf(counter).value + 1];
    const record = (result: { outcome: WriteOutcome; resourceVersion?: number }): void =>
      void this.#calls.get(nameOf(counter))?.push({ type: "write", atMs, endMs: nowMs(), value, ...result });
    try {
      const desired = { ...counter, data: { value: String(value) } };
      const written = await withDeadline(clock, load.timeoutMs, (signal) => client.update(resources.configMaps, desired, { signal }));
      record({ outcome: "acknowledged", resourceVersion: stateOf(written).resourceVersion });
      this.#acknowledgedMs = nowMs();
    } catch (error) {
      record({ outcome: outcomeOf(error) });
    }
  }

  /** Undefined if there is no response or no object. */
  async #get(name: string): Promise<corev1.ConfigMap | undefined> {
    const { client, namespace, load, clock, nowMs } = this.options;
    const atMs = nowMs();
    try {
      const counter = await withDeadline(clock, load.timeoutMs, (signal) =>
        client.get<corev1.ConfigMap>(resources.configMaps, { namespace, name }, { signal }),
      );
      this.#recordRead(name, atMs, counter);
      return counter;
    } catch (error) {
      if (isNotFound(error)) this.#recordRead(name, atMs, undefined);
      return undefined;
    }
  }

  /** Lists one counter, or all. Undefined if there is no response. */
  async #list(name: string | undefined, timeoutMs: number): Promise<ListResult<corev1.ConfigMap> | undefined> {
    const { client, namespace, clock, nowMs } = this.options;
    const atMs = nowMs();
    const options = { namespace, ...(name !== undefined && { fieldSelector: `metadata.name=${name}` }) };
    const list = await withDeadline(clock, timeoutMs, (signal) =>
      client.list<corev1.ConfigMap>(resources.configMaps, { ...options, signal }),
    ).catch(() => undefined);
    if (list === undefined) return undefined;
    const counters = new Map(list.items.filter((item) => this.#calls.has(nameOf(item))).map((item) => [nameOf(item), item]));
    for (const key of name === undefined ? this.#calls.keys() : [name]) this.#recordRead(key, atMs, counters.get(key));
    return { ...list, items: [...counters.values()] };
  }

  #recordRead(key: string, atMs: number, counter: corev1.ConfigMap | undefined): void {
    this.#calls.get(key)?.push({ type: "read", atMs, endMs: this.options.nowMs(), ...(counter && { state: stateOf(counter) }) });
  }

  #beginWatch({ resourceVersion }: ListResult<unknown>): void {
    this.#watches.push({ fromVersion: Number(resourceVersion), untilVersion: Number(resourceVersion), changes: [] });
  }

  /** Resumes as an informer does, and relists after 410 Gone. */
  async #watch(): Promise<void> {
    const { client, namespace, clock, nowMs } = this.options;
    const { signal } = this.#stopWatch;
    while (!signal.aborted) {
      const watch = this.#currentWatch;
      const options = { namespace, resourceVersion: String(watch.untilVersion), allowBookmarks: true, signal };
      try {
        for await (const event of client.watch<corev1.ConfigMap>(resources.configMaps, options)) {
          if (event.type === "ERROR") throw new ApiError(event.object);
          const [key, state] = [nameOf(event.object), stateOf(event.object)];
          watch.untilVersion = Math.max(watch.untilVersion, state.resourceVersion);
          if (event.type !== "BOOKMARK" && this.#calls.has(key)) watch.changes.push({ atMs: nowMs(), key, ...state });
        }
      } catch (error) {
        const list = isExpired(error) ? await this.#list(undefined, this.options.load.timeoutMs) : undefined;
        if (list !== undefined) this.#beginWatch(list);
      }
      await delay(clock, retryMs);
    }
  }
}

/** Only a 4xx proves that a write was not applied; 408 and 499 report a timeout or a cancellation. */
function outcomeOf(error: unknown): WriteOutcome {
  if (!(error instanceof ApiError) || error.code < 400 || error.code >= 499 || error.code === 408) return "unknown";
  return error.code === 409 ? "conflict" : "refused";
}

const ownKey = (index: number): string => `writer-${index + 1}`;
const nameOf = (object: corev1.ConfigMap): string => object.metadata?.name ?? "";
const stateOf = ({ data, metadata }: corev1.ConfigMap): CounterState => ({
  value: Number(data?.["value"]),
  resourceVersion: Number(metadata?.resourceVersion),
});
