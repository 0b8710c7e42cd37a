// A three-way merge of a user's edit into an object that others may have changed since. Lists are merged as a whole. Pure.
import { isJSONObject, ownValue } from "@lenj/apimachinery";
import { equalJSON } from "@lenj/base";

/** In a custom resource, an empty list differs from a missing one. The order of keys can differ between two API servers. */
const isSame = equalJSON;

/** At the paths in `conflicts`, both sides made different changes, and `merged` has the user's. */
export function mergeEdit(original: unknown, edited: unknown, current: unknown): { merged: unknown; conflicts: string[] } {
  const conflicts: string[] = [];
  const merge = (base: unknown, mine: unknown, theirs: unknown, path: readonly string[]): unknown => {
    if (isSame(base, mine)) return theirs;
    if (isSame(base, theirs) || isSame(mine, theirs)) return mine;
    if (!isJSONObject(mine) || !isJSONObject(theirs)) {
      conflicts.push(path.join("."));
      return mine;
    }
    const entries = Object.keys({ ...theirs, ...mine }).map((key) => {
      const before = isJSONObject(base) ? ownValue(base, key) : undefined;
      return [key, merge(before, ownValue(mine, key), ownValue(theirs, key), [...path, key])];
    });
    return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
  };
  return { merged: merge(original, edited, current, []), conflicts };
}
