// Durations in the syntax of Go's time.ParseDuration.

const durationUnitsNs: Readonly<Record<string, bigint>> = {
  ns: 1n,
  us: 1_000n,
  µs: 1_000n,
  μs: 1_000n,
  ms: 1_000_000n,
  s: 1_000_000_000n,
  m: 60_000_000_000n,
  h: 3_600_000_000_000n,
};

/** Parses "1m30s" or "1.5h". Throws Error with Go's messages. */
export function parseDurationNs(text: string): bigint {
  const invalid = (why = "invalid duration"): Error => new Error(`time: ${why} ${JSON.stringify(text)}`);
  const negative = text.startsWith("-");
  let rest = /^[+-]/.test(text) ? text.slice(1) : text;
  if (rest === "0") return 0n;
  if (rest === "") throw invalid();
  let total = 0n;
  while (rest !== "") {
    const match = /^(\d*)(?:\.(\d*))?([^\d.]*)/.exec(rest);
    const [all = "", whole = "", fraction = "", unit = ""] = match ?? [];
    if (whole + fraction === "" || BigInt(whole) > 1n << 63n) throw invalid();
    if (unit === "") throw invalid("missing unit in duration");
    const size = Object.hasOwn(durationUnitsNs, unit) ? durationUnitsNs[unit] : undefined;
    if (size === undefined) throw invalid(`unknown unit ${JSON.stringify(unit)} in duration`);
    total += BigInt(whole || "0") * size;
    // In floating point, as Go does: a third of an hour with enough digits is 20m.
    const digits = fraction.slice(0, BigInt(fraction.slice(0, 19)) > 1n << 63n ? 18 : 19);
    total += BigInt(Math.trunc(Number(digits) * (Number(size) / Number(`1e${digits.length}`))));
    if (total > 1n << 63n) throw invalid();
    rest = rest.slice(all.length);
  }
  if (total === 1n << 63n && !negative) throw invalid();
  return negative ? -total : total;
}

/** Nanoseconds -> the shortest Go duration text: 90s -> "1m30s", 0 -> "0s". */
export function formatDurationNs(nanoseconds: bigint): string {
  if (nanoseconds === 0n) return "0s";
  const sign = nanoseconds < 0n ? "-" : "";
  const value = nanoseconds < 0n ? -nanoseconds : nanoseconds;
  if (value < 1_000n) return `${sign}${value}ns`;
  if (value < 1_000_000n) return `${sign}${decimal(value, 3)}µs`;
  if (value < 1_000_000_000n) return `${sign}${decimal(value, 6)}ms`;
  const hours = value / 3_600_000_000_000n;
  const minutes = (value / 60_000_000_000n) % 60n;
  const seconds = decimal(value % 60_000_000_000n, 9);
  if (hours > 0n) return `${sign}${hours}h${minutes}m${seconds}s`;
  return minutes > 0n ? `${sign}${minutes}m${seconds}s` : `${sign}${seconds}s`;
}

function decimal(value: bigint, digits: number): string {
  const text = String(value).padStart(digits + 1, "0");
  const fraction = text.slice(-digits).replace(/0+$/, "");
  return fraction === "" ? text.slice(0, -digits) : `${text.slice(0, -digits)}.${fraction}`;
}
