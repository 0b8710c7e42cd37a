/** Equal as JSON, whatever the order of keys. Goes no further than the first difference: caches ask it for each change of an object. */
export function isSameJSON(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return (a ?? null) === (b ?? null);
  if (Array.isArray(a) || Array.isArray(b))
    return Array.isArray(a) && Array.isArray(b) && a.length === b.length && a.every((item, position) => isSameJSON(item, b[position]));
  const [own, other] = [a, b] as [Readonly<Record<string, unknown>>, Readonly<Record<string, unknown>>];
  for (const key of Object.keys(own)) if (own[key] !== undefined && !isMember(other, key, own[key])) return false;
  return Object.keys(other).every((key) => other[key] === undefined || (Object.hasOwn(own, key) && own[key] !== undefined));
}

/** A member that is null is one; one that is undefined is none. */
const isMember = (object: Readonly<Record<string, unknown>>, key: string, value: unknown): boolean =>
  Object.hasOwn(object, key) && object[key] !== undefined && isSameJSON(object[key], value);
