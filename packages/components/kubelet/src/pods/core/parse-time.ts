const rfc3339 = /^(\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2})(\.\d+)?(Z|[+-]\d{2}:\d{2})$/;

/** Parses an RFC 3339 time into epoch milliseconds, keeping fractions of a millisecond. Returns undefined if it is invalid. */
export function parseTime(text: string): number | undefined {
  const [, seconds, fraction = "0", offset] = rfc3339.exec(text.toUpperCase()) ?? [];
  const wallMs = seconds === undefined ? Number.NaN : Date.parse(`${seconds}${offset}`);
  return Number.isNaN(wallMs) ? undefined : wallMs + Number(fraction) * 1000;
}
