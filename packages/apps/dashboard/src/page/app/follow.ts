// Keeps the value that a stream's items add up to.
import type { KubeObject } from "@lenj/client";
import type { Stream } from "../../protocol/calls.js";
import type { ObjectChanges } from "../../protocol/reads.js";
import type { DataSource } from "../../protocol/source.js";

const retryMs = 2_000;

export interface Loaded<T> {
  readonly value: T;
  readonly error?: string | undefined;
}

/** A stream that fails is started again. Its last value stays until new items arrive. Returns a function that stops it. */
export function follow<Params, Item, T>(
  source: DataSource,
  stream: Stream<Params, Item>,
  params: Params,
  { initial, reduce }: { readonly initial: T; readonly reduce: (value: T, item: Item) => T },
  onChange: (state: Loaded<T>) => void,
): () => void {
  let value = initial;
  let stop: () => void;
  const start = (): void => {
    let isFirst = true;
    stop = source.subscribe(stream, params, {
      onReset: () => (isFirst = true),
      onItem: (item) => {
        value = reduce(isFirst ? initial : value, item);
        isFirst = false;
        onChange({ value });
      },
      onEnd: (error) => {
        if (error === undefined) return;
        const timer = setTimeout(start, retryMs);
        stop = () => clearTimeout(timer);
        onChange({ value, error: error.message });
      },
    });
  };
  start();
  return () => stop();
}

export function applyChanges<T extends KubeObject>(objects: readonly T[] | undefined, { changed, gone }: ObjectChanges): readonly T[] {
  const byUID = new Map([...(objects ?? []), ...(changed as T[])].map((object) => [object.metadata?.uid, object]));
  for (const uid of gone) byUID.delete(uid);
  return [...byUID.values()];
}
