// The states of a cache by their value in the indexed field of their resource: a kubelet asks for the pods of its node, not for all.

import { getOrInsert } from "@lenj/base";
import type { CachedObject } from "./cached-object.js";
import type { IndexOf } from "./watcher-groups.js";

export class ObjectIndex {
  readonly #indexOf: IndexOf;
  readonly #byValue = new Map<string, Map<string, CachedObject>>();

  constructor(indexOf: IndexOf) {
    this.#indexOf = indexOf;
  }

  replace(before: CachedObject | undefined, after: CachedObject | undefined): void {
    if (before !== undefined) {
      const value = this.#indexOf(before.object);
      const states = this.#byValue.get(value);
      states?.delete(before.key);
      if (states?.size === 0) this.#byValue.delete(value);
    }
    if (after === undefined) return;
    const value = this.#indexOf(after.object);
    const states = getOrInsert(this.#byValue, value, () => new Map());
    states.set(after.key, after);
  }

  /** In key order. */
  of(value: string): CachedObject[] {
    return [...(this.#byValue.get(value)?.values() ?? [])].sort((a, b) => (a.key < b.key ? -1 : 1));
  }
}
