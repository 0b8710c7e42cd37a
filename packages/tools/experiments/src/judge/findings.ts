// Collects what the parts of the judge measure and find. Pure.
import type { Percentile } from "../experiment.js";
import type { RequestRecord } from "../record.js";

/** What a bound can limit. */
export type Measure =
  | "availability"
  | `longest outage${"" | " of a key" | " after a fault"}`
  | `${Percentile} latency`
  | "longest gap"
  | "consistency"
  | "consistency violations"
  | "before the run"
  | "after the run"
  | "healthy after the end";

/** A row of "expected against measured". A figure without a bound has neither `expected` nor `isMet`. */
export interface Measurement {
  readonly subject: string;
  readonly name: Measure;
  readonly measured: string;
  readonly expected?: string;
  readonly isMet?: boolean;
}

export const checkOf = (subject: string, name: Measure): string => `${subject}: ${name}`;
export const isConsistency = ({ name }: Measurement): boolean => name === "consistency" || name === "consistency violations";
export const withoutBound = ({ subject, name, measured }: Measurement): Measurement => ({ subject, name, measured });

/** Operations that are shown on each side of a violation. */
export const contextCount = 6;

export interface OperationRow {
  /** Of its invocation, in the client's output. Of a request or check, its number. */
  readonly line: number;
  readonly atMs: number;
  readonly endMs: number;
  readonly process: string;
  readonly text: string;
  readonly outcome: string;
  readonly role?: "violation" | "witness";
}

export interface Finding {
  /** The measurement that it violates. The same failure has the same value in another run. */
  readonly check: string;
  readonly atMs: number;
  readonly untilMs?: number;
  readonly text: string;
  /** The operations around it. */
  readonly operations?: readonly OperationRow[];
}

interface Bound {
  readonly expected: string;
  readonly isMet: boolean;
  /** Reported unless the bound is met. */
  readonly findings?: readonly Omit<Finding, "check">[];
}

export class Findings {
  readonly measurements: Measurement[] = [];
  readonly violations: Finding[] = [];
  readonly inconclusive: string[] = [];
  readonly notChecked: string[] = [];

  measure(subject: string, name: Measure, measured: string, bound: Bound | false = false): void {
    this.measurements.push({ subject, name, measured, ...(bound && { expected: bound.expected, isMet: bound.isMet }) });
    if (bound && !bound.isMet)
      for (const finding of bound.findings ?? []) this.violations.push({ check: checkOf(subject, name), ...finding });
  }

  isViolated(subject: string, name: Measure): boolean {
    return this.violations.some(({ check }) => check === checkOf(subject, name));
  }

  /** Turns violated bounds into doubts, because of a failure of the run itself. That excuses no inconsistency. False if there are none. */
  withdraw(reason: string, isDoubted: (measurement: Measurement) => boolean = () => true): boolean {
    const checks = new Set<string>();
    for (const [at, one] of this.measurements.entries()) {
      if (one.isMet !== false || isConsistency(one) || !isDoubted(one)) continue;
      checks.add(checkOf(one.subject, one.name));
      this.measurements[at] = withoutBound(one);
    }
    const doubted = this.violations.filter(({ check }) => checks.has(check));
    if (doubted.length === 0) return false;
    this.violations.splice(0, this.violations.length, ...this.violations.filter((one) => !doubted.includes(one)));
    this.inconclusive.push(reason, ...abridge(doubted.map(({ text }) => `that may have caused this: ${text}`)));
    return true;
  }

  /** Adds what was found on the assumption that all unobserved calls went well. That can violate a bound, but cannot meet one. */
  addBestCase({ measurements, violations, inconclusive, notChecked }: Findings): void {
    for (const { subject, name, measured, expected, isMet } of measurements)
      this.measure(subject, name, `at best ${measured}`, expected !== undefined && !isMet && { expected, isMet: false });
    this.violations.push(...violations);
    this.inconclusive.push(...inconclusive);
    this.notChecked.push(...notChecked);
  }
}

/** The first few entries, and a count of the rest. */
export function abridge(texts: readonly string[], shownMax = 5): string[] {
  return texts.length <= shownMax ? [...texts] : [...texts.slice(0, shownMax), `and ${texts.length - shownMax} more`];
}

export const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1).replace("-0.0", "0.0")} s`;

export function callsAround(calls: readonly RequestRecord[], violationMs: number): OperationRow[] {
  const position = calls.findIndex(({ atMs }) => atMs >= violationMs);
  const first = Math.max(0, position - contextCount);
  return calls.slice(first, position + contextCount + 1).map(({ atMs, tookMs, error, isUnobserved }, index) => ({
    line: first + index + 1,
    atMs,
    endMs: atMs + tookMs,
    process: "",
    text: "call",
    outcome: error ?? (isUnobserved ? "not observed" : "ok"),
    ...(first + index === position && { role: "violation" }),
  }));
}
