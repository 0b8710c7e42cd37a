type Key = string | number | boolean;

export const compare = (a: Key, b: Key): number => (a < b ? -1 : Number(a > b));

/** A stable sort by one key, then by the next. */
export function sortBy<T>(items: readonly T[], ...keys: ((item: T) => Key)[]): T[] {
  return items.toSorted((a, b) => keys.reduce((order, key) => order || compare(key(a), key(b)), 0));
}

/** Leaves out undefined values, as JSON does. */
export function sortedEntries<T>(map: Readonly<Record<string, T>> | undefined | null): [string, T][] {
  return sortBy(
    Object.entries(map ?? {}).filter(([, value]) => value !== undefined),
    ([key]) => key,
  );
}

/** A sort key that puts "web-2" before "web-10". */
export const naturalKey = (text: string): string => text.replace(/\d+/g, (digits) => digits.padStart(20, "0"));
