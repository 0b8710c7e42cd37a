// Reflector: feeds an informer from the api-server.
//
// R1. The first complete state comes from one watch with initial events (WatchList); a server that refuses that
//     gets list and watch requests from then on.
// R2. A broken or ended watch is resumed from the last resource version seen; only "too old" (410) leads to a new
//     complete state, which replaces the store in one step.
// R3. Every failure waits with backoff; a watch that delivered anything resets it. A healthy end is resumed at once.
// R4. An optional built-in resource that the server has never served counts as empty, and is checked again once a minute.
// R5. A wait for a server that did not respond ends as soon as it responds to another reflector of the same client.
// The only suspension points are the api-server's responses and the backoff wait.
// Upstream: client-go tools/cache/reflector.go.
import { type Clock, type Logger, messageOf, Notifier, pause, type Random } from "@lenj/base";
import type { ApiClient, KubeObject, SelectOptions, WatchEvent } from "../api-client.js";
import { ApiError, isApiError, isExpired, isNotFound, NO_RESPONSE_CODE } from "../errors.js";
import { isOptionalResource } from "../optional-resources.js";
import { objectName, qualifiedResource } from "../resources.js";
import { Backoff } from "./backoff.js";
import type { SharedInformer } from "./informer.js";

const INITIAL_EVENTS_END = "k8s.io/initial-events-end";
const LIST_PAGE_SIZE = 500;
/** A watch is ended by the server after five to ten minutes, so that load spreads over restarted servers again. */
const WATCH_SECONDS_MIN = 300;
const BACKOFF = { initialMs: 200, maxMs: 10_000 } as const;
const REPORT_EVERY_MS = 60_000;
const UNSERVED_RETRY_MS = 60_000;
/** A watch that ends sooner than this without an event did not work, whatever the server says. */
const SHORT_WATCH_MS = 1_000;

/** kube-apiserver responds with 500 if its etcd cannot report watch progress. */
const refusesWatchList = (error: unknown): boolean =>
  isApiError(error) && ([400, 405, 422].includes(error.code) || error.message.includes("a watch stream was requested"));

/** Other timeouts, such as a proxy's while the server restarts, say nothing about the resource version. */
const isFromTheFuture = (error: unknown): boolean =>
  isApiError(error) && error.status.details?.causes?.some(({ reason }) => reason === "ResourceVersionTooLarge") === true;

export interface ReflectorDependencies {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** The waits of the client's reflectors to which the server did not respond. */
  readonly unanswered: Set<Notifier>;
}

export class Reflector<T extends KubeObject> {
  readonly #informer: SharedInformer<T>;
  readonly #select: SelectOptions;
  readonly #deps: ReflectorDependencies;
  readonly #backoff: Backoff;
  /** Undefined: the next request asks for the complete state. */
  #position: string | undefined;
  #useWatchList = true;
  #reportedMs: number | undefined;

  constructor(informer: SharedInformer<T>, select: SelectOptions, deps: ReflectorDependencies) {
    this.#informer = informer;
    this.#select = select;
    this.#deps = deps;
    this.#backoff = new Backoff(BACKOFF, deps.random);
  }

  get #resourceVersion(): string | undefined {
    return this.#position;
  }

  set #resourceVersion(version: string | undefined) {
    this.#position = version;
    if (version !== undefined) this.#informer.applyRevision(version);
  }

  /** Until `signal` is aborted; never rejects for an API error. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const startedMs = this.#deps.clock.monotonicMs();
      try {
        if (this.#resourceVersion === undefined && !this.#useWatchList) await this.#list(signal);
        const eventCount = await this.#watch(signal);
        const isShort = this.#deps.clock.monotonicMs() - startedMs < SHORT_WATCH_MS && eventCount === 0;
        if (isShort) await pause(this.#deps.clock, this.#backoff.nextMs(), signal);
      } catch (error) {
        if (signal.aborted) return;
        await this.#onFailure(error, signal);
      }
    }
  }

  async #onFailure(error: unknown, signal: AbortSignal): Promise<void> {
    const fields = { resource: qualifiedResource(this.#informer.resource), error: messageOf(error) };
    if (isNotFound(error) && this.#informer.revision === 0 && isOptionalResource(this.#informer.resource)) {
      if (!this.#informer.hasSynced) this.#deps.logger.info("Resource is not served, treating it as empty", { resource: fields.resource });
      this.#informer.applyReplace([]);
      return pause(this.#deps.clock, UNSERVED_RETRY_MS, signal);
    }
    if (isExpired(error)) {
      this.#deps.logger.debug("Watch position is too old, listing again", fields);
      const isFirstTry = this.#resourceVersion !== undefined;
      this.#resourceVersion = undefined;
      if (isFirstTry) return;
    } else if (this.#resourceVersion === undefined && this.#useWatchList && refusesWatchList(error)) {
      this.#deps.logger.debug("Server refused initial events in a watch, falling back to list and watch", fields);
      this.#useWatchList = false;
      return;
    } else {
      this.#report(fields, isApiError(error) && error.code >= 400 && error.code < 500 && error.code !== 401);
      // A server that came back with an older history does not have this resource version: start over.
      if (isFromTheFuture(error)) this.#resourceVersion = undefined;
    }
    const wait = new Notifier();
    if (isApiError(error) && error.code === NO_RESPONSE_CODE) this.#deps.unanswered.add(wait);
    await wait.wait(this.#deps.clock, this.#backoff.nextMs(), signal);
    this.#deps.unanswered.delete(wait);
  }

  /** A rejected watch is logged once a minute. The client itself logs when there is no response. */
  #report(fields: { readonly resource: string; readonly error: string }, isRefusal: boolean): void {
    const nowMs = this.#deps.clock.monotonicMs();
    if (!isRefusal || (this.#reportedMs !== undefined && nowMs - this.#reportedMs < REPORT_EVERY_MS)) {
      this.#deps.logger.debug("Watch failed", fields);
      return;
    }
    this.#reportedMs = nowMs;
    this.#deps.logger.warn("Failed to watch", fields);
  }

  async #list(signal: AbortSignal): Promise<void> {
    const objects: T[] = [];
    let next: string | undefined;
    let resourceVersion: string;
    do {
      const page = await this.#deps.client.list<T>(this.#informer.resource, {
        ...this.#select,
        limit: LIST_PAGE_SIZE,
        ...(next !== undefined && { continue: next }),
        signal,
      });
      for (const object of page.items) objects.push(this.#informer.admit(object));
      next = page.continue;
      resourceVersion = page.resourceVersion;
    } while (next !== undefined);
    this.#informer.applyReplace(objects);
    this.#resourceVersion = resourceVersion;
  }

  /** Number of events delivered until the server ended the watch. */
  async #watch(signal: AbortSignal): Promise<number> {
    let pending = this.#resourceVersion === undefined ? new Map<string, T>() : undefined;
    const events = this.#deps.client.watch<T>(this.#informer.resource, {
      ...this.#select,
      allowBookmarks: true,
      timeoutSeconds: WATCH_SECONDS_MIN + this.#deps.random.below(WATCH_SECONDS_MIN),
      ...(this.#resourceVersion === undefined ? { sendInitialEvents: true } : { resourceVersion: this.#resourceVersion }),
      signal,
    });
    let eventCount = 0;
    for await (const event of events) {
      eventCount += 1;
      this.#backoff.reset();
      if (event.type === "ERROR") throw new ApiError(event.object);
      if (eventCount === 1) for (const wait of this.#deps.unanswered) wait.notify();
      if (pending === undefined) this.#onLiveEvent(event);
      else if (this.#onInitialEvent(pending, event)) {
        this.#informer.applyReplace(pending.values());
        this.#resourceVersion = event.object.metadata?.resourceVersion ?? "";
        pending = undefined;
      }
    }
    if (pending !== undefined) throw new Error("watch ended before its initial events did");
    return eventCount;
  }

  #onLiveEvent(event: Exclude<WatchEvent<T>, { type: "ERROR" }>): void {
    if (event.type === "DELETED") this.#informer.applyDelete(event.object);
    else if (event.type !== "BOOKMARK") this.#informer.applyPut(event.object);
    this.#resourceVersion = event.object.metadata?.resourceVersion ?? this.#resourceVersion;
  }

  /** True at the bookmark that ends the initial events. */
  #onInitialEvent(pending: Map<string, T>, event: Exclude<WatchEvent<T>, { type: "ERROR" }>): boolean {
    if (event.type === "BOOKMARK") return event.object.metadata?.annotations?.[INITIAL_EVENTS_END] === "true";
    if (event.type === "DELETED") pending.delete(objectName(event.object));
    else pending.set(objectName(event.object), this.#informer.admit(event.object));
    return false;
  }
}
