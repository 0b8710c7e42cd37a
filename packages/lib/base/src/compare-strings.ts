/** Orders by UTF-16 code units. Unlike localeCompare, it depends on neither the engine nor the user's language. */
export function compareStrings(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}
