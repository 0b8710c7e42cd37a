/** Compares two statuses as the api-server stores them: an absent field equals zero, false or empty, and key order is ignored. */
export function isSameStatus(a: unknown, b: unknown): boolean {
  return textOf(a) === textOf(b);
}

function textOf(value: unknown): string {
  if (Array.isArray(value)) return value.length === 0 ? "" : `[${value.map((item) => textOf(item)).join(",")}]`;
  if (typeof value !== "object" || value === null)
    return value === undefined || value === null || value === 0 || value === false || value === "" ? "" : JSON.stringify(value);
  const members = Object.entries(value)
    .map(([key, member]) => [key, textOf(member)] as const)
    .filter(([, text]) => text !== "")
    .sort(([x], [y]) => (x < y ? -1 : 1))
    .map(([key, text]) => `${JSON.stringify(key)}:${text}`);
  return members.length === 0 ? "" : `{${members.join(",")}}`;
}
