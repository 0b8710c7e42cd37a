// When a process returns memory to the kernel. Pure.
//
// R1. Only while it is idle, because a full collection stops it for tens of milliseconds.
// R2. After it has grown, and a few more times after that, because caches let go of a burst's data only when that has aged.
// R3. Compiled code goes only after a longer rest, and only if R2 has called for a release since it last went. The process's size does not
//     tell how much of it is code. V8 compiles a function again at its next call.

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
/** Light use does not count as busy, and must not have its code compiled again all the time. */
const codeRepeatMs = 240_000;

export class ReleaseSchedule {
  #released = { atMs: 0, residentBytes: 0 };
  #codeMs = restMs - codeRepeatMs;
  #isCodeDue = false;
  #busyMs = Number.NEGATIVE_INFINITY;

  plan({ atMs, utilization, residentBytes }: ProcessSample): Release | undefined {
    if (utilization > idleUtilizationMax) {
      this.#busyMs = atMs;
      return undefined;
    }
    const released = this.#released;
    const hasGrown = residentBytes - released.residentBytes > Math.max(growthBytesMin, released.residentBytes / 30);
    const isDue = atMs - released.atMs >= repeatMs ? hasGrown || atMs - this.#busyMs < agingMs : released.residentBytes === 0;
    const hasRested = atMs - this.#busyMs >= restMs && atMs - this.#codeMs >= codeRepeatMs;
    if (hasRested && (isDue || this.#isCodeDue)) return "code";
    return isDue ? "garbage" : undefined;
  }

  onReleased(release: Release, atMs: number, residentBytes: number): void {
    this.#released = { atMs, residentBytes };
    this.#isCodeDue = release !== "code";
    if (release === "code") this.#codeMs = atMs;
  }
}
