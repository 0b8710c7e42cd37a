import type { Clock, Timer } from "./clock.js";

/** A time of day that goes faster than the machine's, and was the same at `sinceMs` (of the machine's wall clock), or is wrong besides. */
export interface ClockSpeed {
  readonly rate: number;
  readonly sinceMs: number;
  /** Ahead of the right time; less than 0: behind it. */
  readonly skewMs?: number;
}

/** Tells another time of day; what is measured and waited for stays in true milliseconds. */
export class FastClock implements Clock {
  readonly wallRate: number;

  constructor(
    readonly machine: Clock,
    readonly speed: ClockSpeed,
  ) {
    this.wallRate = speed.rate;
  }

  monotonicMs(): number {
    return this.machine.monotonicMs();
  }

  wallMs(): number {
    const { rate, sinceMs, skewMs = 0 } = this.speed;
    return Math.floor(sinceMs + (this.machine.wallMs() - sinceMs) * rate) + skewMs;
  }

  after(delayMs: number, callback: () => void): Timer {
    return this.machine.after(delayMs, callback);
  }
}

/** Shorter waits may be for something else than a time of day; a fast clock does not make them shorter. */
const shortestWaitMs = 100;

/** How long to wait until `clock.wallMs()` has gone on by `wallDelayMs`. */
export function untilWall({ wallRate = 1 }: Clock, wallDelayMs: number): number {
  return wallRate === 1 ? wallDelayMs : Math.max(wallDelayMs / wallRate, Math.min(wallDelayMs, shortestWaitMs));
}

/** `x60@1700000000000`, `x1@1700000000000-5000` for five seconds behind; undefined for anything else. */
export function parseClockSpeed(text: string): ClockSpeed | undefined {
  const [, rate, since, skew] = /^x(\d{1,4})@(\d{1,15})([+-]\d{1,12})?$/.exec(text) ?? [];
  if (rate === undefined || Number(rate) < 1) return undefined;
  return { rate: Number(rate), sinceMs: Number(since), ...(skew === undefined ? {} : { skewMs: Number(skew) }) };
}

export function formatClockSpeed({ rate, sinceMs, skewMs = 0 }: ClockSpeed): string {
  return `x${rate}@${sinceMs}${skewMs === 0 ? "" : `${skewMs > 0 ? "+" : ""}${skewMs}`}`;
}
