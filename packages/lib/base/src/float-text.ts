// Numbers that a request wrote as floats. 3.0 and 1e1 are whole numbers to the engine, but Go reads no integer from them. The text is kept
// beside the object or list that holds the number, so JSON, comparisons and copies by cloneJSON do not see it.

type Key = string | number;

const texts = new WeakMap<object, Map<string, string>>();

export function markFloat(owner: object, key: Key, text: string | undefined): void {
  if (text === undefined) texts.get(owner)?.delete(String(key));
  else texts.set(owner, (texts.get(owner) ?? new Map<string, string>()).set(String(key), text));
}

/** Undefined if the number was written as an integer, or has changed since. */
export function floatTextOf(owner: object, key: Key): string | undefined {
  const text = texts.get(owner)?.get(String(key));
  return text !== undefined && Number(text) === Reflect.get(owner, key) ? text : undefined;
}

/** Gives the members of `to` the marks of those of `from`. */
export function withFloatsOf<T extends object>(from: object, to: T): T {
  for (const [key, text] of texts.get(from) ?? []) markFloat(to, key, text);
  return to;
}

/** As withFloatsOf, at every depth. */
export function withAllFloatsOf<T>(from: unknown, to: T): T {
  if (typeof from !== "object" || from === null || typeof to !== "object" || to === null) return to;
  for (const [key, child] of Object.entries(from)) if (Object.hasOwn(to, key)) withAllFloatsOf(child, Reflect.get(to, key));
  return withFloatsOf(from, to);
}
