/** Milliseconds since the epoch, or undefined for a missing time. */
export function parseTime(text: string | undefined | null): number | undefined {
  return text === undefined || text === null || text === "" ? undefined : Date.parse(text);
}
