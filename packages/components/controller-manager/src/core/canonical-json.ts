/** JSON with sorted keys and without undefined members, so that equal values give equal text. */
export function canonicalJSON(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonicalJSON).join(",")}]`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value) ?? "null";
  const members = Object.entries(value)
    .filter(([, member]) => member !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, member]) => `${JSON.stringify(key)}:${canonicalJSON(member)}`);
  return `{${members.join(",")}}`;
}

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
