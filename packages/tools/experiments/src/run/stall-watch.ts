// Notices when this process does not run: it is suspended, busy, or waits for a CPU.
import type { Clock, Timer } from "@lenj/base";
import type { Stall } from "../record.js";
import { repeat } from "./waiting.js";

const [beatMs, lateMsMin] = [20, 10];

export class StallWatch {
  readonly #stalls: Stall[] = [];
  readonly #timer: Timer;
  #dueMs: number;

  constructor(
    clock: Clock,
    readonly nowMs: () => number,
  ) {
    this.#dueMs = nowMs() + beatMs;
    this.#timer = repeat(clock, beatMs, () => this.#onBeat());
  }

  close(): Stall[] {
    this.#timer.cancel();
    this.#onBeat();
    return [...this.#stalls];
  }

  /** The stall may have begun just after the previous beat. */
  #onBeat(): void {
    const untilMs = this.nowMs();
    if (untilMs - this.#dueMs >= lateMsMin) this.#stalls.push({ fromMs: this.#dueMs - beatMs, untilMs });
    this.#dueMs = untilMs + beatMs;
  }
}
