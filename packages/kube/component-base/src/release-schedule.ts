// When a process returns memory to the kernel. Pure.
//
// R1. Only while it is idle, because a full collection stops it for tens of milliseconds.
// R2. After it has grown, and a few more times after that, because caches let go of a burst's data only when that has aged.

export interface ProcessSample {
  readonly atMs: number;
  /** Of the event loop since the last sample, from 0 to 1. */
  readonly utilization: number;
  readonly residentBytes: number;
}

const idleUtilizationMax = 0.05;
const growthBytesMin = 2e6;
const repeatMs = 60_000;
/** The longest that a cache keeps its data, and one more release. */
const agingMs = 270_000;

export class ReleaseSchedule {
  #released = { atMs: 0, residentBytes: 0 };
  #busyMs = Number.NEGATIVE_INFINITY;

  isDue({ atMs, utilization, residentBytes }: ProcessSample): boolean {
    if (utilization > idleUtilizationMax) {
      this.#busyMs = atMs;
      return false;
    }
    const hasGrown = residentBytes - this.#released.residentBytes > Math.max(growthBytesMin, this.#released.residentBytes / 30);
    return atMs - this.#released.atMs >= repeatMs ? hasGrown || atMs - this.#busyMs < agingMs : this.#released.residentBytes === 0;
  }

  onReleased(atMs: number, residentBytes: number): void {
    this.#released = { atMs, residentBytes };
  }
}
