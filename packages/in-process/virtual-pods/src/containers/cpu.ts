// The CPU time of a container: one thread that works through a queue, and steady loads. They share the container's limit.
//
// C1. Reading the usage changes nothing, so an observer cannot change the simulation.
import type { Clock } from "@lenj/base";

const averageOverMs = 10_000;

export type CPUPeriod = Readonly<Record<"startMs" | "usedMs" | "idleCores" | "busyCores" | "busyUntilMs", number>>;

export class CPU {
  /** Oldest first. Each holds until the next. */
  #periods: CPUPeriod[] = [{ startMs: 0, usedMs: 0, idleCores: 0, busyCores: 0, busyUntilMs: 0 }];
  #limitCores = 0;
  #loadMillicores = 0;
  #busyUntilMs = 0;

  constructor(readonly clock: Clock) {}

  get usedMs(): number {
    return this.#usedMsAt(this.clock.monotonicMs());
  }

  get millicores(): number {
    return Math.round(((this.usedMs - this.#usedMsAt(this.clock.monotonicMs() - averageOverMs)) / averageOverMs) * 1000);
  }

  /** The usage so far, without the loads. */
  save(): readonly CPUPeriod[] {
    return [...this.#periods];
  }

  restore(periods: readonly CPUPeriod[]): void {
    this.#periods = [...periods];
  }

  setLimit(cores: number): void {
    this.#limitCores = cores;
    this.#startPeriod();
  }

  /** A negative amount removes load. */
  addLoad(millicores: number): void {
    this.#loadMillicores += millicores;
    this.#startPeriod();
  }

  /** Returns the milliseconds until the work is done. */
  enqueue(cpuMs: number): number {
    const nowMs = this.clock.monotonicMs();
    const slowdown = Math.max((1 + this.#loadMillicores / 1000) / this.#limitCores, 1);
    this.#busyUntilMs = Math.max(this.#busyUntilMs, nowMs) + cpuMs * slowdown;
    this.#startPeriod();
    return this.#busyUntilMs - nowMs;
  }

  #startPeriod(): void {
    const startMs = this.clock.monotonicMs();
    const cores = (threads: number): number => Math.min(threads + this.#loadMillicores / 1000, this.#limitCores);
    this.#periods.push({ startMs, usedMs: this.usedMs, idleCores: cores(0), busyCores: cores(1), busyUntilMs: this.#busyUntilMs });
    while ((this.#periods[1]?.startMs ?? startMs) < startMs - averageOverMs) this.#periods.shift();
  }

  #usedMsAt(timeMs: number): number {
    const period = this.#periods.findLast(({ startMs }) => startMs <= timeMs);
    if (period === undefined) return 0;
    const busyMs = Math.max(Math.min(period.busyUntilMs, timeMs) - period.startMs, 0);
    return period.usedMs + busyMs * period.busyCores + (timeMs - period.startMs - busyMs) * period.idleCores;
  }
}
