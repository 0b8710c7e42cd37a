import type { FaultType } from "@lenj/faults";
import type { EventLoop } from "@lenj/virtual-world";

/** Faults of the shared model. A suffix selects the target or a variant; the seed selects the rest. */
export type ModelFault<Name extends FaultType | `${FaultType}:${string}`> = Name;

/** Injects random faults at random times, and counts them. */
export abstract class FaultSchedule<Fault extends string> {
  readonly counts = new Map<Fault, number>();
  #isStopped = false;

  constructor(
    readonly loop: EventLoop,
    private readonly schedule: { readonly faultEveryMs: number; readonly faults: readonly Fault[] },
  ) {}

  /** One after the other, until it is stopped. */
  start(): void {
    const { loop, schedule } = this;
    loop.after(loop.between(1, 2 * schedule.faultEveryMs), () => {
      if (this.#isStopped) return;
      const kind = loop.pick(schedule.faults);
      loop.trace(`fault ${kind}`);
      this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1);
      this.inject(kind);
      this.start();
    });
  }

  protected abstract inject(kind: Fault): void;

  stop(): void {
    this.#isStopped = true;
  }

  /** Schedules a repair. It is skipped after stop(), whose caller repairs everything. */
  later(ms: number, repair: () => void): void {
    this.loop.after(ms, () => {
      if (!this.#isStopped) repair();
    });
  }
}
