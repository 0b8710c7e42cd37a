// Writes down deletions of very many keys, some of them a turn, so that others are served meanwhile.
//
// Owns:  that nothing later becomes durable before the deletion is complete, and that its watchers hear of it then.
// D1. What cannot be written is told to the owner, and nothing more is written.
// D2. It rests between turns, so that those who serve requests get a processor. Not while applying waits for it to end.
import type { Clock, Timer } from "@lenj/base";
import type { KeySpace, WatchHub } from "@lenj/mvcc";
import type { DurableBackend, NextTurn } from "./ports.js";

const keysMinDefault = 2_000;
/** Of a deletion that is just large enough, so much is written a turn. */
const turnsMin = 8;
const restMs = 2;

export interface DeletionWriterParts {
  readonly space: KeySpace;
  readonly backend: Pick<DurableBackend, "hold" | "release" | "isCongested">;
  readonly watches: WatchHub;
  readonly clock: Clock;
  readonly nextTurn: NextTurn;
  readonly keysMin?: number;
  readonly onFailed: (error: unknown) => void;
}

export class DeletionWriter {
  #isAtWork = false;
  #isClosed = false;
  #rest: Timer | undefined;
  readonly #keysPerTurn: number;

  constructor(private readonly parts: DeletionWriterParts) {
    const { space, keysMin = keysMinDefault } = parts;
    space.deferredDeletionMin = keysMin;
    this.#keysPerTurn = Math.ceil(keysMin / turnsMin);
  }

  /** To be called in the turn in which commands were applied, before watchers hear of them; `revisionBefore` is that before the first. */
  onApplied(revisionBefore: number): void {
    const { space, backend, watches } = this.parts;
    if (space.deferredRanges.length === 0) return;
    watches.holdBack(space.deferredRanges, revisionBefore + 1);
    space.deferredRanges = [];
    if (this.#isAtWork) return;
    this.#isAtWork = true;
    backend.hold();
    this.#continueLater();
  }

  /** What is not written down yet is in the log, from which the next start takes it. Who waits for the count gets it. */
  close(): void {
    this.#isClosed = true;
    this.#rest?.cancel();
    this.parts.space.deletion?.findSome(Number.POSITIVE_INFINITY);
  }

  #continueLater(): void {
    const { backend, clock, nextTurn } = this.parts;
    const goOn = (): void => {
      if (!this.#isClosed) this.#continue();
    };
    if (backend.isCongested) nextTurn(goOn);
    else this.#rest = clock.after(restMs, goOn);
  }

  #continue(): void {
    const { space, backend, watches, onFailed } = this.parts;
    try {
      if (space.continueDeletion(this.#keysPerTurn)) {
        this.#continueLater();
        return;
      }
    } catch (error) {
      onFailed(error);
      return;
    }
    this.#isAtWork = false;
    backend.release();
    watches.wake();
  }
}
