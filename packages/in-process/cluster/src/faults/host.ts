import type { Clock } from "@lenj/base";
import { VirtualProcess } from "@lenj/virtual-world";

/** A node or a control plane component, with the faults that currently affect it. */
export class Host {
  /** Pausing it holds back the host's timers, requests and responses. */
  readonly process: VirtualProcess;
  /** The clock of whatever runs on the host. */
  readonly clock: Clock;
  skewMs = 0;
  /** Added to each message that the host sends or receives. */
  delayMs = 0;
  isThrottled = false;
  /** The messages and requests that those two have affected. */
  readonly hits = { delay: 0, throttle: 0 };

  constructor(
    readonly name: string,
    clock: Clock,
  ) {
    this.process = new VirtualProcess({
      get nowMs() {
        return clock.monotonicMs();
      },
      after: (delayMs, run) => clock.after(delayMs, run),
    });
    this.clock = {
      monotonicMs: () => clock.monotonicMs(),
      wallMs: () => clock.wallMs() + this.skewMs,
      after: (delayMs, run) => this.process.after(delayMs, run),
    };
  }
}
