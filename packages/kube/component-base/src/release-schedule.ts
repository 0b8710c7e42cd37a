// When a process returns memory to the kernel. Pure.
//
// R1. Only while it is idle, because a full collection stops it for tens of milliseconds.
// R2. After it has grown, and a few more times after that, because caches let go of a burst's data only when that has aged.
// R3. Compiled code goes only after a longer rest, and only if collections have left the process larger than it was without that code.
//     V8 compiles a function again at its next call.

export interface ProcessSample {
  readonly atMs: number;
  /** Of the event loop since the last sample, from 0 to 1. */
  readonly utilization: number;
  readonly residentBytes: number;
}

/** "code" includes the garbage. */
export type Release = "garbage" | "code";

const idleUtilizationMax = 0.05;
const growthBytesMin = 2e6;
const repeatMs = 60_000;
/** The longest that a cache keeps its data, and one more release. */
const agingMs = 270_000;
const restMs = 100_000;
const codeBytesMin = 3e6;
/** Light use does not count as busy, and must not have its code compiled again all the time. */
const codeRepeatMs = 240_000;

export class ReleaseSchedule {
  #released = { atMs: 0, residentBytes: 0 };
  #withoutCode = { atMs: restMs - codeRepeatMs, residentBytes: 0 };
  #busyMs = Number.NEGATIVE_INFINITY;

  plan({ atMs, utilization, residentBytes }: ProcessSample): Release | undefined {
    if (utilization > idleUtilizationMax) {
      this.#busyMs = atMs;
      return undefined;
    }
    const [released, withoutCode] = [this.#released, this.#withoutCode];
    const hasRested = atMs - this.#busyMs >= restMs && atMs - withoutCode.atMs >= codeRepeatMs;
    if (hasRested && released.residentBytes - withoutCode.residentBytes > codeBytesMin) return "code";
    const hasGrown = residentBytes - released.residentBytes > Math.max(growthBytesMin, released.residentBytes / 30);
    const isDue = atMs - released.atMs >= repeatMs ? hasGrown || atMs - this.#busyMs < agingMs : released.residentBytes === 0;
    return isDue ? "garbage" : undefined;
  }

  onReleased(release: Release, atMs: number, residentBytes: number): void {
    this.#released = { atMs, residentBytes };
    this.#withoutCode =
      release === "code"
        ? this.#released
        : { ...this.#withoutCode, residentBytes: Math.min(this.#withoutCode.residentBytes, residentBytes) };
  }
}
