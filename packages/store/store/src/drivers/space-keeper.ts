// Gives the disk back what compactions freed: LevelDB keeps deleted rows until it happens to rewrite the files that hold them.
//
// S1. Files are rewritten in the background; reads and writes go on meanwhile.
// S2. At most one rewrite at a time, and none before much is to be won: a rewrite costs as much as it keeps.
import type { Clock, Logger, Timer } from "@lenj/base";
import type { LevelBackend } from "./level/level-backend.js";
import type { LevelLog } from "./level/level-log.js";

const lookEveryMs = 10_000;
/** The least gain, besides as many bytes as are in use. It is small because LevelDB maps its files, so unused rows also take memory. */
const wonBytesMin = 4 * 1024 * 1024;
/** The same after a rewrite that left as much behind: leases do not count as in use, and an open snapshot keeps deleted rows. */
const retryBytesMin = 32 * 1024 * 1024;
/** Written to the log between two looks. */
const busyBytesMin = 1024 * 1024;
export const everything = [new Uint8Array(0), Uint8Array.of(0xff)] as const;

/** While the log is written quickly, all of it counts as in use: a rewrite would slow the writes, and its gain would not last. */
export function bytesInUseOf(log: Pick<LevelLog, "writtenBytes" | "heldBytes">): () => Promise<number> {
  let seenBytes = log.writtenBytes;
  return async () => {
    const isBusy = log.writtenBytes - seenBytes >= busyBytesMin;
    seenBytes = log.writtenBytes;
    return isBusy ? Number.POSITIVE_INFINITY : await log.heldBytes();
  };
}

export class SpaceKeeper {
  #timer: Timer | undefined;
  #closed = false;
  #looking: Promise<void> = Promise.resolve();
  #wonBytesMin = wonBytesMin;
  /** Times that files were rewritten. */
  rewrites = 0;

  constructor(
    private readonly backend: Pick<LevelBackend, "database">,
    private readonly bytesInUse: () => number | Promise<number>,
    private readonly clock: Clock,
    private readonly logger: Logger,
  ) {}

  start(): void {
    this.#timer = this.clock.after(lookEveryMs, () => {
      this.#looking = this.look()
        .catch((error: unknown) => this.logger.warn("Cannot reclaim disk space", { error }))
        .finally(() => {
          if (!this.#closed) this.start();
        });
    });
  }

  /** Resolves once nothing of it uses the database any more. */
  close(): Promise<void> {
    this.#closed = true;
    this.#timer?.cancel();
    return this.#looking;
  }

  /** Rewrites the files when much of them is not in use. */
  async look(): Promise<void> {
    const { database } = this.backend;
    const usedBytes = await this.bytesInUse();
    const beforeBytes = await database.approximateSize(...everything);
    if (beforeBytes - usedBytes < Math.max(this.#wonBytesMin, usedBytes) || this.#closed) return;
    const startedMs = this.clock.monotonicMs();
    await database.compactRange(...everything);
    this.rewrites += 1;
    const afterBytes = await database.approximateSize(...everything);
    this.#wonBytesMin = afterBytes - (await this.bytesInUse()) < wonBytesMin ? wonBytesMin : retryBytesMin;
    const tookMs = Math.round(this.clock.monotonicMs() - startedMs);
    this.logger.info("Reclaimed disk space", { directory: database.location, beforeBytes, afterBytes, tookMs });
  }
}
