/** Plain JSON data, the in-memory form of every API object. */
export type JSONValue = null | boolean | number | string | JSONValue[] | JSONObject;

export interface JSONObject {
  [key: string]: JSONValue;
}

/** True for objects that are neither null nor arrays. */
export function isJSONObject(value: unknown): value is JSONObject {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** What `map` itself holds under a key that users chose: `constructor` and `__proto__` are names like others. */
export function ownValue<T>(map: Readonly<Record<string, T>> | undefined, key: string): T | undefined {
  return map !== undefined && Object.hasOwn(map, key) ? map[key] : undefined;
}

/**
 * `value` with every null property left out; itself where there is none. In the normal form of an object null says "nothing given" for
 * fields that are always shown, which is what an absent field says, too.
 */
export function withoutNulls<T>(value: T): T {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) {
    const items = value.map(withoutNulls);
    return items.every((item, i) => item === value[i]) ? value : (items as T);
  }
  let copy: Record<string, unknown> | undefined;
  for (const [key, child] of Object.entries(value)) {
    const kept = withoutNulls(child);
    if (kept !== null && kept === child) continue;
    copy ??= { ...value } as Record<string, unknown>;
    if (kept === null) delete copy[key];
    else copy[key] = kept;
  }
  return (copy ?? value) as T;
}

/** Deep copy of plain JSON data. Faster than structuredClone, which also looks for cycles and exotic types. */
export function cloneJSON<T>(value: T): T {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(cloneJSON) as T;
  const copy: Record<string, unknown> = {};
  for (const key of Object.keys(value)) {
    const child = cloneJSON((value as Record<string, unknown>)[key]);
    // A legal key of a ConfigMap; assigned like others it would change the prototype.
    if (key === "__proto__") Object.defineProperty(copy, key, { value: child, enumerable: true, configurable: true, writable: true });
    else copy[key] = child;
  }
  return copy as T;
}
