import type { Clock, Timer } from "@lenj/base";
import { SimulatedProcess } from "@lenj/virtual-world";
import type { LabLoop } from "./lab-loop.js";

/** A process from its start to its exit. */
export class Incarnation extends SimulatedProcess {
  readonly clock: Clock;
  /** "node-1" for the process "node-1/kubelet". */
  readonly host: string;

  constructor(
    override readonly loop: LabLoop,
    readonly name: string,
    skewMs = 0,
  ) {
    super(loop);
    this.host = name.split("/")[0] as string;
    this.clock = {
      monotonicMs: () => loop.nowMs,
      wallMs: () => loop.wallMs() + skewMs,
      after: (delayMs, run) => this.after(delayMs, run),
      nextTurn: (run) => void this.after(0, run),
    };
  }

  override after(delayMs: number, action: () => void): Timer {
    return super.after(delayMs, () => {
      this.loop.describe(delayMs > 0 ? `${this.name}: a timer of ${Math.round(delayMs)} ms fires` : `${this.name} processes queued work`);
      action();
    });
  }

  override run(action: () => void): void {
    super.run(action);
    if (this.isAlive) this.loop.describe(`${this.name} ${this.isPaused ? "is paused" : "processes queued work"}`);
  }
}
