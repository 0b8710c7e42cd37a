// Optional lists and maps that a request gave as [] or {}. The normal form leaves them out, but a few of upstream's rules tell them from
// absent ones. The mark is a symbol, so that JSON, comparisons and copies by cloneJSON do not see it.
import { withFloatsOf } from "@lenj/base";

const givenEmpty: unique symbol = Symbol("given empty");
type Marked = Record<string, unknown> & { [givenEmpty]?: readonly string[] };

export function markGivenEmpty(owner: Marked, field: string): void {
  owner[givenEmpty] = [...(owner[givenEmpty] ?? []), field];
}

export function unmarkGivenEmpty(owner: Marked): void {
  if (givenEmpty in owner) delete owner[givenEmpty];
}

export function isGivenEmpty<T extends object>(owner: T | undefined, field: keyof T & string): boolean {
  return (owner as Marked | undefined)?.[givenEmpty]?.includes(field) === true;
}

/** At any depth. A field that has got a default since then does not count. */
export function hasGivenEmpty(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  const owner = value as Marked;
  return owner[givenEmpty]?.some((field) => owner[field] === undefined) === true || Object.values(owner).some(hasGivenEmpty);
}

/** As cloneJSON, but the copy has the marks. */
export function cloneRequest<T>(value: T): T {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(cloneRequest) as T;
  const copy = { ...value } as Marked;
  for (const key of Object.keys(copy)) copy[key] = cloneRequest(copy[key]);
  return withFloatsOf(value, copy) as T;
}
