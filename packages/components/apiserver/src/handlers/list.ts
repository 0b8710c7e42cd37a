// Lists: from the cache where it can show what is asked for, else page by page from the store.
// Source: k8s.io/apiserver pkg/storage/cacher (delegation rules), pkg/storage/etcd3 GetList.

import { newExpired, newResourceVersionTooLarge, type StatusError } from "@lenj/apimachinery";
import type { Steps } from "@lenj/base";
import type { Selection } from "../core/cache-event.js";
import type { CachedObject } from "../core/cached-object.js";
import { encodeContinueToken } from "../core/continue-token.js";
import { type ListOptions, type ListPlan, type ListResult, planList, validateListOptions } from "../core/list-options.js";
import { isStorageError } from "../core/storage.js";
import type { ObjectStore } from "../resources/object-store.js";
import { storeOf } from "../resources/served-resources.js";
import { type Call, staleRevisionOf } from "./call.js";
import { listComputed } from "./computed.js";
import { decorated } from "./decorated.js";
import type { HandlerContext } from "./handler-context.js";
import { selectionOf } from "./selection.js";

/** How long a read waits for the caches to catch up. Source: cacher blockTimeout. */
export const freshnessTimeoutMs = 3_000;
/** Keys read from the store at once where a selector may discard many of them. */
const storePageSize = 500;
const matchesPerStep = 128;

const continueExpired =
  "The provided continue parameter is too old to display a consistent list result. You can start a new list without the continue parameter, or use the continue token in this response to retrieve the remainder of the results. Continuing with the provided token results in an inconsistent list - objects that were created, modified, or deleted between the time the first chunk was returned and now may show up in the list.";

export async function listObjects(context: HandlerContext, call: Call, options: ListOptions): Promise<ListResult> {
  const result = await listStored(context, call, options);
  return call.endpoint.declaration.decorate === undefined
    ? result
    : { ...result, states: result.states.map((state) => decorated(call, state)) };
}

async function listStored(context: HandlerContext, call: Call, given: ListOptions): Promise<ListResult> {
  validateListOptions(given);
  if (call.endpoint.declaration.storage === undefined) return listComputed(context, call, given);
  const store = storeOf(call.endpoint.resource);
  const selection = selectionOf(call, given, store);
  // A list of one name has no pages, though a token that comes with it must be a good one.
  if (given.continue !== "") planList(given);
  const options = selection.exactKey === undefined ? given : { ...given, limit: 0, continue: "" };
  const plan = planList(options);
  // A cache "as it is" has no need of pages. Source: cacher ignores the limit of resourceVersion=0.
  const hasCache = context.hasWatchCache !== false && call.endpoint.declaration.storage.ttlSeconds === undefined;
  const isAfterCompaction = plan.from === "cache" && "token" in plan;
  const limit = options.resourceVersion === "0" && !isAfterCompaction && hasCache ? 0 : options.limit;
  const isSelective = options.labelSelector !== "" || options.fieldSelector !== "";
  const page = { selection, limit, isSelective };
  const revision = plan.from === "cache" ? staleRevisionOf(call, options.resourceVersion) : undefined;
  if (revision !== undefined) return listFromStore(store, page, { ...storeStart(plan), revision }, call.signal);
  if (plan.from === "store" || !store.cache.isReady) return listFromStore(store, page, storeStart(plan), call.signal);
  if (!(await isFreshEnough(store, plan, call.signal))) {
    if (plan.freshness === "atLeast") throw tooLargeResourceVersion(store, plan.revision);
    // The caches are late: the store answers by itself.
    return listFromStore(store, page, storeStart(plan), call.signal);
  }
  store.checkReadable(selection);
  return listFromCache(context, call, page, "token" in plan ? plan.token.startKey : undefined);
}

export function tooLargeResourceVersion({ freshness }: Pick<ObjectStore, "freshness">, revision: number): StatusError {
  return newResourceVersionTooLarge(revision, freshness.revision);
}

interface Page {
  readonly selection: Selection;
  readonly limit: number;
  readonly isSelective: boolean;
}

function storeStart(plan: ListPlan): { revision: number | undefined; startKey: string | undefined } {
  if (plan.from === "store") return { revision: plan.revision, startKey: plan.token?.startKey };
  return { revision: undefined, startKey: "token" in plan ? plan.token.startKey : undefined };
}

async function isFreshEnough(
  { freshness, storage }: ObjectStore,
  plan: Extract<ListPlan, { from: "cache" }>,
  signal: AbortSignal,
): Promise<boolean> {
  const revision = plan.freshness === "atLeast" ? plan.revision : await storage.currentRevision({ signal });
  return freshness.waitFor(revision, { timeoutMs: freshnessTimeoutMs, signal });
}

/** The states of `snapshot` that match; not many more than `max`. */
function* select(snapshot: readonly CachedObject[], matches: NonNullable<Selection["matches"]>, max: number): Steps<CachedObject[]> {
  const found: CachedObject[] = [];
  for (let at = 0; at < snapshot.length && found.length < max; at += matchesPerStep) {
    found.push(...snapshot.slice(at, at + matchesPerStep).filter(({ object }) => matches(object)));
    yield;
  }
  return found;
}

async function listFromCache({ slicer }: HandlerContext, call: Call, page: Page, startKey: string | undefined): Promise<ListResult> {
  const { cache } = storeOf(call.endpoint.resource);
  const { revision } = cache;
  const { matches } = page.selection;
  // How many are left is told of whole ranges only, so a selector may stop looking after the page.
  const max = page.isSelective && page.limit > 0 ? page.limit : Number.POSITIVE_INFINITY;
  // The cache can change between steps, so the selector runs on a snapshot.
  const snapshot = cache.list({ ...page.selection, matches: undefined }, startKey, matches === undefined ? max : undefined);
  const found = matches === undefined ? snapshot : await slicer.run(snapshot, select(snapshot, matches, max), call.signal);
  // As upstream, a full page has a token unless it ends the range, even if nothing after it matches.
  if (page.limit <= 0 || found.length < page.limit || found[page.limit - 1] === snapshot.at(-1))
    return { states: found, revision, continue: "", remainingItemCount: undefined };
  const states = found.slice(0, page.limit);
  return {
    states,
    revision,
    continue: encodeContinueToken(revision, (states.at(-1) as CachedObject).key),
    remainingItemCount: page.isSelective ? undefined : found.length - states.length,
  };
}

async function listFromStore(
  store: ObjectStore,
  page: Page,
  start: { revision: number | undefined; startKey: string | undefined },
  signal: AbortSignal,
): Promise<ListResult> {
  const { keyPrefix, matches, exactKey } = page.selection;
  const states: CachedObject[] = [];
  let { revision, startKey } = start;
  for (;;) {
    const chunk = await readChunk(
      store,
      {
        keyPrefix,
        startKey,
        limit: page.limit > 0 ? Math.max(page.limit - states.length, page.isSelective ? storePageSize : 1) : storePageSize,
        revision,
      },
      signal,
    );
    revision = chunk.revision;
    for (const [position, state] of chunk.states.entries()) {
      startKey = `${state.key}\u0000`;
      if ((exactKey !== undefined && state.key !== exactKey) || (matches !== undefined && !matches(state.object))) continue;
      states.push(state);
      const isEnd = position === chunk.states.length - 1 && !chunk.more;
      if (page.limit > 0 && states.length >= page.limit && !isEnd) {
        const remaining = chunk.count - position - 1;
        return {
          states,
          revision,
          continue: encodeContinueToken(revision, state.key),
          remainingItemCount: page.isSelective ? undefined : remaining,
        };
      }
    }
    if (!chunk.more) return { states, revision, continue: "", remainingItemCount: undefined };
  }
}

async function readChunk(
  store: ObjectStore,
  range: Parameters<ObjectStore["listAt"]>[0],
  signal: AbortSignal,
): ReturnType<ObjectStore["listAt"]> {
  try {
    return await store.listAt(range, signal);
  } catch (error) {
    if (isStorageError(error, "COMPACTED")) {
      if (range.startKey === undefined) throw newExpired("The resourceVersion for the provided list is too old.");
      throw newExpired(continueExpired, encodeContinueToken(-1, range.startKey.replace(/\u0000$/, "")));
    }
    if (isStorageError(error, "FUTURE_REVISION")) throw newResourceVersionTooLarge(range.revision ?? 0, store.cache.revision);
    throw error;
  }
}
