// Keeps the value that a read gives, and its freshness.
import type { KubeObject } from "@lenj/client";
import { type Freshness, failed, live, loading } from "../../model/freshness.js";
import type { Query, Stream } from "../../protocol/calls.js";
import type { ObjectChanges } from "../../protocol/reads.js";
import type { DataSource } from "../../protocol/source.js";

const retryMs = 1_000;
/** A read without a response for this long is reported, and continues to wait. */
const responseMsMax = 15_000;

export interface Loaded<T> {
  readonly value: T;
  readonly freshness: Freshness;
}

interface Attempt<T> {
  readonly onValue: (value: T) => void;
  readonly onEnd: (error?: Error) => void;
  /** The other end is new, so what it sends may be about another cluster. */
  readonly onReset: () => void;
}

/** Repeats a read that fails. Its last value stays meanwhile, as stale. `start` and the result return a function that stops it. */
function keep<T>(first: Loaded<T>, empty: T, start: (attempt: Attempt<T>) => () => void, onChange: (state: Loaded<T>) => void): () => void {
  let state = first;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let stop: () => void;
  const set = (value: T, freshness: Freshness): void => {
    clearTimeout(timer);
    state = { value, freshness };
    onChange(state);
  };
  const fail = (reason: string): void => set(state.value, failed(state.freshness, reason, Date.now()));
  const awaitResponse = (): void => {
    timer = setTimeout(() => fail("The cluster has not responded yet"), responseMsMax);
  };
  const attempt = (): void => {
    awaitResponse();
    stop = start({
      onValue: (value) => set(value, live),
      onReset: () => {
        set(empty, loading);
        awaitResponse();
      },
      onEnd: (error) => {
        if (error === undefined) return set(state.value, { state: "gone", reason: "The stream has ended" });
        fail(error.message);
        timer = setTimeout(attempt, retryMs);
      },
    });
  };
  attempt();
  return () => {
    clearTimeout(timer);
    stop();
  };
}

/** Returns a function that stops it. */
export function follow<Params, Item, T>(
  source: DataSource,
  stream: Stream<Params, Item>,
  params: Params,
  { initial, reduce }: { readonly initial: T; readonly reduce: (value: T, item: Item) => T },
  onChange: (state: Loaded<T>) => void,
): () => void {
  const start = ({ onValue, onEnd, onReset }: Attempt<T>): (() => void) => {
    let value = initial;
    let isOpen = true;
    const cancel = source.subscribe(stream, params, {
      onItem: (item) => onValue((value = reduce(value, item))),
      onEnd: (error) => isOpen && onEnd(error),
      onReset: () => {
        value = initial;
        onReset();
      },
    });
    return () => {
      isOpen = false;
      cancel();
    };
  };
  return keep({ value: initial, freshness: loading }, initial, start, onChange);
}

/** Runs a query until it succeeds. Returns a function that stops it. */
export function load<Params, Result>(
  source: DataSource,
  query: Query<Params, Result>,
  params: Params,
  previous: Loaded<Result | undefined>,
  onChange: (state: Loaded<Result | undefined>) => void,
): () => void {
  const start = ({ onValue, onEnd }: Attempt<Result | undefined>): (() => void) => {
    let isOpen = true;
    source.query(query, params).then(
      (value) => isOpen && onValue(value),
      (error: Error) => isOpen && onEnd(error),
    );
    return () => (isOpen = false);
  };
  return keep(previous, undefined, start, onChange);
}

export function applyChanges<T extends KubeObject>(objects: readonly T[] | undefined, { changed, gone }: ObjectChanges): readonly T[] {
  const byUID = new Map([...(objects ?? []), ...(changed as T[])].map((object) => [object.metadata?.uid, object]));
  for (const uid of gone) byUID.delete(uid);
  return [...byUID.values()];
}
