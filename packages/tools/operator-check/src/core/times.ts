// Tells the timestamps that a run has read from a clock from those that are data.

export interface RunTime {
  /** When the run began. Without it, every time with colons counts as one of the run. */
  readonly wallMs?: number | undefined;
  /** The timestamps in the setup and the steps, which are the same in every run. */
  readonly givenTimes?: readonly string[] | undefined;
}

/** Stands for a timestamp of the run. */
export const anyTime = "<time>";

const formats = [
  // RFC 3339.
  /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z| ?[+-]\d\d:?\d\d)?/,
  // The same digits, at least up to the minute, with other separators or none, as in a name.
  /(?<!\d)20\d\d([-_./]?\d\d){2}[-_.Tt ]?[0-2]\d([-_.:]?[0-5]\d){1,2}(?![\da-y])/,
  // RFC 1123.
  /[A-Z][a-z]{2}, \d\d [A-Z][a-z]{2} \d{4} \d\d:\d\d:\d\d/,
  // Unix time in seconds, milliseconds, microseconds or nanoseconds.
  /\b\d{10}(\d{3}){0,3}(\.\d+)?\b/,
];
const times = new RegExp(formats.map(({ source }) => source).join("|"), "g");
/** It covers every time zone, and clocks that run ahead. */
const runSpanMs = 36 * 3_600_000;
/** Of "2006-01-02T15:04:05". A copy may write the rest differently. */
const secondsLength = 19;

export const findTimes = (value: unknown): string[] => JSON.stringify(value ?? {}).match(times) ?? [];

export function isOfRun(time: string, { wallMs, givenTimes = [] }: RunTime): boolean {
  if (givenTimes.some((given) => given.startsWith(time.slice(0, secondsLength)))) return false;
  if (wallMs === undefined) return time.includes(":");
  const noon = time.replace(/\D/g, "").replace(/(....)(..)(..).*/, "$1-$2-$3T12:00Z");
  return [Date.parse(/^\d/.test(time) ? noon : time), 1_000 * Number(time.slice(0, 10))].some(
    (timeMs) => Math.abs(timeMs - wallMs) < runSpanMs,
  );
}

export const maskTimes = (text: string, run: RunTime = {}, mask: string = anyTime): string =>
  text.replace(times, (time) => (isOfRun(time, run) ? mask : time));
