// Watches: one stream of events from the cache, with bookmarks and an end.
//
// A watch from before the cache's history joins the cache at its oldest revision at once. What the cache has for it waits in its queue
// until the store's history up to that revision has been delivered, so nothing is missed or repeated, and no bookmark comes early.
// Source: k8s.io/apiserver pkg/storage/cacher, pkg/endpoints/handlers/get.go, KEP-3157.

import type { Timer } from "@lenj/base";
import type { Selection } from "../core/cache-event.js";
import { emptyListOptions, type ListOptions, requireRevision, validateListOptions } from "../core/list-options.js";
import { itemOf, type Watcher, WatcherEnded, type WatchItem } from "../core/watch-cache.js";
import { WatchGate } from "../request/interception.js";
import type { ObjectStore } from "../resources/object-store.js";
import { storeOf } from "../resources/served-resources.js";
import { type Call, staleRevisionOf } from "./call.js";
import { decorated } from "./decorated.js";
import type { HandlerContext } from "./handler-context.js";
import { freshnessTimeoutMs, listObjects, tooLargeResourceVersion } from "./list.js";
import { selectionOf } from "./selection.js";

/** Watches without a timeout of their own end after this and up to twice this, so that they spread over api-servers. Source: --min-request-timeout. */
export const minRequestTimeoutMs = 1_800_000;
const bookmarkIntervalMs = 60_000;
/** A bookmark is due this long before the end, so that the client resumes from there. */
const bookmarkBeforeEndMs = 2_000;

/**
 * The events of a watch. Bad options throw at once; what goes wrong later is thrown out of the iterator as StatusError
 * (to be sent as an ERROR event). Ends by timeout, when `call.signal` is aborted, or when the cache lost its history.
 * `taker` is offered each event while the loop over the others waits: what it takes at once costs no turn of its own.
 */
export function watchObjects(
  context: HandlerContext,
  call: Call,
  options: ListOptions,
  taker?: Watcher["taker"],
): AsyncIterable<WatchItem> {
  const hasWatchList = context.isGateOn("WatchList");
  validateListOptions(options, hasWatchList);
  const store = storeOf(call.endpoint.resource);
  const selection = selectionOf(call, options, store);
  const isInitialWanted = options.sendInitialEvents ?? (options.resourceVersion === "" || options.resourceVersion === "0");
  const after = options.resourceVersion === "" ? undefined : requireRevision(options.resourceVersion);
  return stream(context, call, {
    store,
    selection,
    options,
    isInitialWanted,
    after,
    taker,
    open: (from) => {
      if (from === "initial") store.checkReadable(selection);
      return store.cache.watch(selection, from, {
        markInitialEventsEnd: hasWatchList && options.watch && isInitialWanted && options.allowWatchBookmarks,
      });
    },
  });
}

interface WatchPlan {
  readonly store: ObjectStore;
  readonly selection: Selection;
  readonly options: ListOptions;
  readonly isInitialWanted: boolean;
  readonly after: number | undefined;
  readonly taker: Watcher["taker"];
  readonly open: (from: number | "initial") => Watcher;
}

async function* stream(context: HandlerContext, call: Call, plan: WatchPlan): AsyncIterable<WatchItem> {
  const { clock, random, minRequestTimeoutMs: minMs = minRequestTimeoutMs } = context;
  const timeoutMs =
    plan.options.timeoutSeconds !== undefined && plan.options.timeoutSeconds > 0
      ? plan.options.timeoutSeconds * 1_000
      : minMs + random.below(minMs);
  const from = await startOf(call, plan, timeoutMs);
  if (from === undefined) return;
  const staleRevision = from === "initial" ? staleRevisionOf(call, plan.options.resourceVersion) : undefined;
  if (staleRevision !== undefined) yield* staleInitialEvents(context, call, plan.options);
  const start = staleRevision ?? from;
  const { oldestWatchable } = plan.store.cache;
  let isInPast = start !== "initial" && start < oldestWatchable;
  const watcher = plan.open(isInPast ? oldestWatchable : start);
  const gate = new WatchGate();
  gate.ended.addEventListener("abort", () => watcher.close());
  const { taker } = plan;
  watcher.taker = taker && ((item) => gate.isClear && taker(item));
  const timers: Timer[] = [];
  const onAbort = (): void => gate.end();
  call.signal.addEventListener("abort", onAbort, { once: true });
  timers.push(clock.after(timeoutMs, () => (gate.isClear && !isInPast ? watcher.close() : gate.end())));
  if (plan.options.allowWatchBookmarks) {
    if (timeoutMs > bookmarkBeforeEndMs) timers.push(clock.after(timeoutMs - bookmarkBeforeEndMs, () => watcher.offerBookmark()));
    const bookmarkLater = (): void => {
      // Spread, so that many watches started together do not wake together for ever.
      timers[2] = clock.after(bookmarkIntervalMs * (0.9 + random.next() * 0.2), () => {
        watcher.offerBookmark();
        bookmarkLater();
      });
    };
    timers[1] ??= { cancel: () => {} };
    bookmarkLater();
  }
  try {
    const { ended, hold, end } = gate;
    if (call.intercepted !== undefined) context.interceptors.onWatch({ request: call.intercepted, ended, hold, end });
    if (isInPast) yield* pastItems(plan, start as number, oldestWatchable, gate);
    isInPast = false;
    for (const item of watcher.initial)
      if (gate.isClear || (await gate.pass(item))) yield item.type === "BOOKMARK" ? item : { ...item, state: decorated(call, item.state) };
    for await (const item of watcher.queue) if (gate.isClear || (await gate.pass(item))) yield item;
    gate.throwIfFailed();
  } catch (error) {
    // The client resumes from what it has seen.
    if (!(error instanceof WatcherEnded)) throw error;
  } finally {
    for (const timer of timers) timer.cancel();
    call.signal.removeEventListener("abort", onAbort);
    gate.end();
  }
}

/** Returns early only if the gate has ended, after which nothing passes it. */
async function* pastItems({ store, selection }: WatchPlan, after: number, through: number, gate: WatchGate): AsyncIterable<WatchItem> {
  try {
    for await (const events of store.past.between(after, through, gate.ended))
      for (const event of events) {
        const item = itemOf(event, selection);
        if (item !== undefined && (gate.isClear || (await gate.pass(item)))) yield item;
      }
  } catch (error) {
    if (!gate.ended.aborted) throw error;
  }
}

async function* staleInitialEvents(context: HandlerContext, call: Call, options: ListOptions): AsyncIterable<WatchItem> {
  const { labelSelector, fieldSelector } = options;
  const { states, revision } = await listObjects(context, call, { ...emptyListOptions, labelSelector, fieldSelector });
  for (const state of states) yield { type: "ADDED", state, event: undefined };
  if (options.allowWatchBookmarks) yield { type: "BOOKMARK", revision, endsInitialEvents: true };
}

/** Where the watch starts once the caches are far enough; undefined when its time was over before that. */
async function startOf(call: Call, plan: WatchPlan, timeoutMs: number): Promise<number | "initial" | undefined> {
  const { freshness, storage } = plan.store;
  const wait = async (revision: number): Promise<void> => {
    if (!(await freshness.waitFor(revision, { timeoutMs: freshnessTimeoutMs, signal: call.signal })))
      throw tooLargeResourceVersion(plan.store, revision);
  };
  if (plan.isInitialWanted) {
    // Without a resourceVersion the initial events are as fresh as a list is.
    const revision = plan.after ?? (await storage.currentRevision({ signal: call.signal }));
    await wait(revision);
    return "initial";
  }
  if (plan.after === undefined || plan.after === 0) {
    const revision = await storage.currentRevision({ signal: call.signal });
    await wait(revision);
    return revision;
  }
  // Events of the future are waited for as long as the watch lasts.
  const isReached = await freshness.waitFor(plan.after, { timeoutMs, signal: call.signal });
  return isReached ? plan.after : undefined;
}
