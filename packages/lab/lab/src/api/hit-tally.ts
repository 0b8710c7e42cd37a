import { KeyedLock } from "@lenj/base";
import type { HitCounters } from "../backends/backend.js";

/** Adds up how much a backend's counters grow. */
export class HitTally {
  hits = 0;
  readonly #last = new Map<string, number>();
  readonly #lock = new KeyedLock();

  constructor(readonly read: () => HitCounters | Promise<HitCounters>) {}

  /** What the counters hold now is not counted. */
  async start(): Promise<void> {
    await this.update();
    this.hits = 0;
  }

  /** Counters that cannot be read now are counted by a later update. */
  update(): Promise<void> {
    return this.#lock
      .run("", async () => {
        for (const [name, value] of Object.entries(await this.read())) {
          const last = this.#last.get(name) ?? 0;
          this.hits += value >= last ? value - last : value;
          this.#last.set(name, value);
        }
      })
      .catch(() => {});
  }
}
