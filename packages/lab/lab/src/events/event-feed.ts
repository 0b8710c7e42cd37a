// The recent events of a lab, and their delivery to clients that follow them.
import type { Clock } from "@lenj/base";
import type { EventOptions, LabEvent, NewEvent } from "../api/lab-client.js";

/** A follower that falls further behind misses events. */
const retainedMax = 10_000;

/** A line of `lenj events`. */
export const formatEvent = ({ timeMs, subject, text }: LabEvent): string =>
  `${new Date(timeMs).toISOString()}  ${subject.padEnd(20)}  ${text}\n`;

export class EventFeed {
  readonly #events: LabEvent[];
  /** How many events have been dropped from the front. */
  #dropped = 0;
  readonly #followers = new Set<() => void>();

  constructor(
    readonly clock: Clock,
    past: readonly LabEvent[] = [],
  ) {
    this.#events = past.slice(-retainedMax);
  }

  /** The wall time of the latest event; 0 without one. */
  get lastMs(): number {
    return this.#events.at(-1)?.timeMs ?? 0;
  }

  /** Oldest first. */
  get retained(): readonly LabEvent[] {
    return this.#events;
  }

  add(given: NewEvent): LabEvent {
    const event = { timeMs: this.clock.wallMs(), ...given };
    if (this.#events.push(event) > retainedMax) {
      this.#events.shift();
      this.#dropped++;
    }
    for (const wake of this.#followers) wake();
    return event;
  }

  /** "New" events are those added after this call, even if the iteration starts later. */
  read({ sinceMs, follow = false, signal }: EventOptions = {}): AsyncIterable<LabEvent> {
    const first = sinceMs === undefined ? -1 : this.#events.findIndex(({ timeMs }) => timeMs >= sinceMs);
    return this.#from(this.#dropped + (first === -1 ? this.#events.length : first), follow, signal);
  }

  async *#from(start: number, follow: boolean, signal: AbortSignal | undefined): AsyncIterable<LabEvent> {
    for (let position = start; signal?.aborted !== true;) {
      position = Math.max(position, this.#dropped);
      const event = this.#events[position - this.#dropped];
      if (event !== undefined) {
        position++;
        yield event;
      } else if (follow) await this.#next(signal);
      else return;
    }
  }

  #next(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        this.#followers.delete(wake);
        signal?.removeEventListener("abort", wake);
        resolve();
      };
      this.#followers.add(wake);
      signal?.addEventListener("abort", wake);
    });
  }
}
