import type { Clock } from "@lenj/base";
import type { ProgressEvent } from "../../../api/control.js";

/** The steps of a start, replayed to whoever asks and followed until the end. */
export class Progress {
  readonly #events: ProgressEvent[] = [];
  #wake: (() => void)[] = [];
  readonly #startedMs: number;
  /** What the start is waiting for, where no other condition says it. */
  waitingFor: string | undefined;

  constructor(readonly clock: Clock) {
    this.#startedMs = clock.monotonicMs();
  }

  step(text: string): void {
    this.#add({ type: "step", text, elapsedMs: this.elapsedMs() });
  }

  ready(): void {
    this.#add({ type: "ready", elapsedMs: this.elapsedMs() });
  }

  failed(error: string): void {
    this.#add({ type: "failed", error });
  }

  get phase(): "starting" | "ready" | "failed" {
    const last = this.#events.at(-1)?.type;
    return last === "ready" || last === "failed" ? last : "starting";
  }

  async *follow(): AsyncIterable<ProgressEvent> {
    for (let position = 0; ; position++) {
      while (position >= this.#events.length) {
        if (this.phase !== "starting") return;
        await new Promise<void>((resolve) => this.#wake.push(resolve));
      }
      yield this.#events[position] as ProgressEvent;
    }
  }

  elapsedMs(): number {
    return Math.round(this.clock.monotonicMs() - this.#startedMs);
  }

  #add(event: ProgressEvent): void {
    this.waitingFor = undefined;
    this.#events.push(event);
    for (const wake of this.#wake.splice(0)) wake();
  }
}
