// A component's recent decisions, in memory, for readers that poll.
//
// J1. It holds the newest `capacity` entries. Appending takes constant time; entries are formatted only when they are read.
// J2. A cursor of an earlier process reads from the start.
import type { Clock } from "./time/clock.js";

/** Where a component serves its journal over HTTP. The query parameter `cursor` continues a read. */
export const journalPath = "/debug/journal";

/** `timeMs` is the component's wall-clock time, in milliseconds since 1970. */
export type Timed<Entry> = Entry & { readonly timeMs: number };

export interface JournalPage<Entry = object> {
  /** Oldest first. */
  readonly entries: readonly Timed<Entry>[];
  /** Reads the entries after these. */
  readonly cursor: string;
}

export interface JournalReader<Entry = object> {
  read(cursor?: string | null): JournalPage<Entry>;
}

export class Journal<Stored, Entry = Stored> implements JournalReader<Entry> {
  readonly #entries: Stored[] = [];
  readonly #timesMs: number[] = [];
  readonly #epoch: string;
  #count = 0;

  constructor(
    private readonly clock: Clock,
    private readonly capacity: number,
    private readonly format: (stored: Stored) => Entry,
  ) {
    this.#epoch = `${Math.floor(clock.wallMs())}-`;
  }

  append(entry: Stored): void {
    const slot = this.#count++ % this.capacity;
    this.#entries[slot] = entry;
    this.#timesMs[slot] = this.clock.wallMs();
  }

  read(cursor?: string | null): JournalPage<Entry> {
    const seen = cursor?.startsWith(this.#epoch) ? Number.parseInt(cursor.slice(this.#epoch.length), 10) || 0 : 0;
    const entries: Timed<Entry>[] = [];
    for (let next = Math.max(0, seen, this.#count - this.capacity); next < this.#count; next++) {
      const slot = next % this.capacity;
      entries.push({ timeMs: this.#timesMs[slot] as number, ...this.format(this.#entries[slot] as Stored) });
    }
    return { entries, cursor: `${this.#epoch}${this.#count}` };
  }
}

/** An object that a controller keeps failing to reconcile. The controller manager's journal lists them. */
export interface FailingReconcile {
  /** The `controller` field of its log lines. */
  readonly controller: string;
  /** Empty if the controller has no single kind. */
  readonly kind: string;
  /** "namespace/name" or "name". Empty if the whole controller is affected. */
  readonly object: string;
  /** The last error. */
  readonly error: string;
  /** False if the request was refused for its content, as by a quota or a webhook, or the object lacks something that a user must add. */
  readonly isClusterFault: boolean;
  /** The number of consecutive failures. It is 0 while the controller only waits for its caches. */
  readonly attempts: number;
  readonly failingForMs: number;
  /** The time until the next attempt, unless a watch event comes first. */
  readonly retryInMs: number;
}
