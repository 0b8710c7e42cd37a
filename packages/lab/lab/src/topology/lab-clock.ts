// Which time of day a lab has: `lenj up --clock` and `--clock-start`. Pure.
import type { ClockSpeed } from "@lenj/base";

export interface ClockOptions {
  /** How many times as fast as the machine's the cluster's time of day goes. */
  readonly clock?: number;
  /** What it shows at the lab's first start, in milliseconds since 1970. */
  readonly clockStart?: number;
}

/** `--clock-speed` has twelve digits for the difference. */
const skewYearsMax = 30;
const yearMs = 365.25 * 86_400_000;

/** Of a new lab; undefined: the machine's. Throws Error for a start that is too far away. */
export function planClock({ clock, clockStart }: ClockOptions, nowMs: number): ClockSpeed | undefined {
  if (clockStart === undefined) return clock === undefined ? undefined : { rate: clock, sinceMs: nowMs };
  if (Math.abs(clockStart - nowMs) > skewYearsMax * yearMs) throw new Error(`--clock-start must be within ${skewYearsMax} years of now`);
  return { rate: clock ?? 1, sinceMs: nowMs, skewMs: clockStart - nowMs };
}

/** Whether a lab with this clock is not what is wished for. */
export function isOtherClock({ clock, clockStart }: ClockOptions, has: ClockSpeed | undefined): boolean {
  return (clock !== undefined && clock !== has?.rate) || (clockStart !== undefined && clockStart !== startMsOf(has));
}

const startMsOf = (clock: ClockSpeed | undefined): number | undefined =>
  clock?.skewMs === undefined ? undefined : clock.sinceMs + clock.skewMs;

/** By the flags that made it. */
export function describeClock(clock: ClockSpeed | undefined): string {
  if (clock === undefined) return "the host's clock";
  const startMs = startMsOf(clock);
  return [
    ...(clock.rate === 1 ? [] : [`--clock x${clock.rate}`]),
    ...(startMs === undefined ? [] : [`--clock-start ${new Date(startMs).toISOString().replace(".000", "")}`]),
  ].join(" ");
}
