// Watchers by what can concern them, so that a change costs as many questions as there are watchers that may want it.
//
// G1. A watcher is in exactly one group: the narrowest that holds every object of its selection.

import { getOrInsert } from "@lenj/base";
import type { CacheEvent, Selection } from "./cache-event.js";

interface Watching {
  readonly selection: Selection;
}

/** The value of an object in the indexed field of its resource. */
export type IndexOf = (object: NonNullable<CacheEvent["before"]>["object"]) => string;

export class WatcherGroups<W extends Watching> {
  readonly #groups = new Map<string, Set<W>>();
  readonly #indexOf: IndexOf | undefined;

  constructor(indexOf: IndexOf | undefined) {
    this.#indexOf = indexOf;
  }

  add(watcher: W): void {
    const name = groupOf(watcher.selection);
    const group = getOrInsert(this.#groups, name, () => new Set());
    group.add(watcher);
  }

  delete(watcher: W): void {
    const name = groupOf(watcher.selection);
    const group = this.#groups.get(name);
    group?.delete(watcher);
    if (group?.size === 0) this.#groups.delete(name);
  }

  /** Calls back for every watcher that the change may concern, once. Whoever is told may leave meanwhile. */
  tell({ before, after }: Pick<CacheEvent, "before" | "after">, onConcerned: (watcher: W) => void): void {
    const { key } = after;
    this.#tellGroup("all", onConcerned);
    this.#tellGroup(`key ${key}`, onConcerned);
    const slash = key.indexOf("/");
    if (slash > 0) this.#tellGroup(`below ${key.slice(0, slash + 1)}`, onConcerned);
    if (this.#indexOf === undefined) return;
    const now = this.#indexOf(after.object);
    const then = before === undefined ? now : this.#indexOf(before.object);
    this.#tellGroup(`index ${now}`, onConcerned);
    if (then !== now) this.#tellGroup(`index ${then}`, onConcerned);
  }

  #tellGroup(name: string, onConcerned: (watcher: W) => void): void {
    const group = this.#groups.get(name);
    if (group !== undefined) for (const watcher of [...group]) onConcerned(watcher);
  }
}

function groupOf({ exactKey, index, keyPrefix }: Selection): string {
  if (exactKey !== undefined) return `key ${exactKey}`;
  if (index !== undefined) return `index ${index}`;
  return keyPrefix === "" ? "all" : `below ${keyPrefix}`;
}
