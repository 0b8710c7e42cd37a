// Notices when this process does not run, when the relay that all calls pass is slow, and when the host is saturated.
import type { Timer } from "@lenj/base";
import type { BlindSpan } from "../record.js";
import type { RunPorts } from "./ports.js";
import { repeat, withDeadline } from "./waiting.js";

const [beatMs, lateMsMin] = [20, 25];
const [pingEveryMs, pingMsMax, pingTimeoutMs] = [250, 100, 1_000];
/** The host is saturated while nearly all of so many samples find more runnable tasks for each CPU. Pods that start cause shorter bursts. */
const [tasksMax, samplesCount, shareMin] = [3, 50, 0.9];
const sampleEveryMs = 100;
/** A call is judged by the second before its end, also in the first second of a run. */
const leadMs = 1_000;

export class BlindWatch {
  readonly #delays: BlindSpan[] = [];
  readonly #timers: Timer[];
  /** Each with the number of overloaded ones up to it. */
  readonly #samples: { readonly atMs: number; readonly overloaded: number }[] = [];
  #dueMs: number;

  constructor(
    readonly ports: Pick<RunPorts, "clock" | "network" | "readRunQueue">,
    readonly nowMs: () => number,
  ) {
    const { clock } = ports;
    this.#dueMs = nowMs() + beatMs;
    this.#timers = [
      repeat(clock, beatMs, () => this.#onBeat()),
      repeat(clock, pingEveryMs, () => void this.#ping()),
      repeat(clock, sampleEveryMs, () => this.#sample()),
    ];
  }

  /** So far. A run that has fewer samples is judged by those. */
  get spans(): BlindSpan[] {
    const count = Math.min(samplesCount, this.#samples.length);
    const saturated = this.#samples.slice(count - 1).flatMap(({ atMs, overloaded }, first): BlindSpan[] => {
      if (overloaded - (this.#samples[first - 1]?.overloaded ?? 0) < shareMin * count) return [];
      return [{ cause: "saturation", fromMs: Number(this.#samples[first]?.atMs) - leadMs, untilMs: atMs + sampleEveryMs }];
    });
    return [...this.#delays, ...saturated];
  }

  close(): void {
    for (const timer of this.#timers) timer.cancel();
  }

  #onBeat(): void {
    const untilMs = this.nowMs();
    if (untilMs - this.#dueMs >= lateMsMin) this.#delays.push({ cause: "stall", fromMs: this.#dueMs, untilMs });
    this.#dueMs = untilMs + beatMs;
  }

  /** A ping stands for the time until the next. */
  async #ping(): Promise<void> {
    const { clock, network } = this.ports;
    const fromMs = this.nowMs();
    await withDeadline(clock, pingTimeoutMs, async (signal) => network.pingRelay?.(signal)).catch(() => {});
    if (this.nowMs() - fromMs > pingMsMax)
      this.#delays.push({ cause: "relay", fromMs, untilMs: Math.max(this.nowMs(), fromMs + pingEveryMs) });
  }

  #sample(): void {
    const isOverloaded = Number(this.ports.readRunQueue?.()) > tasksMax;
    this.#samples.push({ atMs: this.nowMs(), overloaded: (this.#samples.at(-1)?.overloaded ?? 0) + Number(isOverloaded) });
  }
}
