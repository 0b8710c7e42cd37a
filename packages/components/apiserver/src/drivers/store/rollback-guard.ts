// Notices that the store's revision went backwards, as it does when the store is restored from a snapshot under a running api-server.
//
// B1. A linearizable response never has a lower revision than one that was seen before its request was sent.
// B2. After a rollback the caches hold objects that the store no longer has. The watch that feeds them is ended, and requests wait until the
//     caches have been filled again, which the next watch shows.

import type { Logger } from "@lenj/base";
import { abortable } from "@lenj/base";
import { StorageError } from "../../core/storage.js";

/** What was known of the store when a request was sent. */
export interface Position {
  readonly rollbacks: number;
  readonly revision: number;
}

export class RollbackGuard {
  #position: Position = { rollbacks: 0, revision: 0 };
  #rollback = new AbortController();
  /** Defined from a rollback until the caches have been filled again. */
  #waiting: Set<() => void> | undefined;

  constructor(private readonly logger: Logger) {}

  get position(): Position {
    return this.#position;
  }

  /** Aborts at the next rollback. */
  get signal(): AbortSignal {
    return this.#rollback.signal;
  }

  /** Takes a revision from any response to a request that was sent at `sentAt`. */
  observe(sentAt: Position, revision: number): void {
    const { rollbacks } = this.#position;
    if (sentAt.rollbacks === rollbacks && revision > this.#position.revision) this.#position = { rollbacks, revision };
  }

  /** B1. Takes the revision of a linearizable response. */
  check(sentAt: Position, revision: number): void {
    if (revision >= sentAt.revision) return this.observe(sentAt, revision);
    if (sentAt.rollbacks !== this.#position.rollbacks) return;
    this.logger.warn("The store's revision went backwards, so it was probably restored from a snapshot. Listing all objects again", {
      from: sentAt.revision,
      to: revision,
    });
    this.#position = { rollbacks: sentAt.rollbacks + 1, revision };
    this.#waiting ??= new Set();
    this.#rollback.abort(new StorageError("COMPACTED", "the store's revision went backwards"));
  }

  /** Call when a watch starts. The signal aborts at a rollback, or at once if no watch has reported the last one. */
  startWatch(): AbortSignal {
    if (!this.#rollback.signal.aborted) {
      for (const resume of this.#waiting ?? []) resume();
      this.#waiting = undefined;
    }
    return this.#rollback.signal;
  }

  /** Call when a watch has thrown the reason of its signal. */
  onReported(): void {
    this.#rollback = new AbortController();
  }

  /** B2. Undefined if there is nothing to wait for. */
  relisted(signal: AbortSignal | undefined): Promise<void> | undefined {
    const waiting = this.#waiting;
    if (waiting === undefined) return undefined;
    return abortable(signal, (resume) => {
      waiting.add(resume);
      return () => waiting.delete(resume);
    });
  }
}
