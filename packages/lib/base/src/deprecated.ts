// Former names, kept for programs that were written against earlier releases.
import { Notifier } from "./async/notifier.js";
import type { Clock } from "./time/clock.js";

/** @deprecated Use {@link Notifier}. */
export class Doorbell extends Notifier {
  /** @deprecated Use `notify`. */
  ring(): void {
    this.notify();
  }

  /** @deprecated Use `wait`. */
  sleep(clock: Clock, forMs: number | undefined, signal: AbortSignal): Promise<void> {
    return this.wait(clock, forMs, signal);
  }
}
