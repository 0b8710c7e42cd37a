// Cuts the raft log once enough was applied since the last time, never past what the backend holds durably.
import type { Entry, Snapshot } from "@lenj/raft";
import type { ReplicaConfig, ReplicaParts } from "./parts.js";

/** Entries that the log keeps for an archive that is behind; past that it is cut, and the archive may get a gap. */
const archiveLagMax = 100_000;
/** The log is in memory, and entries may have a megabyte each: it is cut after so many bytes, too, and no more are kept for followers. */
const bytesMax = 32 * 1024 * 1024;
/** While every member is connected, nobody needs entries that are older than this, and only `oldBytesMax` of them are kept. */
const ageMs = 60_000;
const oldBytesMax = 1024 * 1024;

export class LogTruncation {
  #lastAt: number;
  /** Of the entries after `#lastAt`, as far as they are counted. */
  #bytes = 0;
  #countedAt = 0;
  #marked: { readonly atMs: number; readonly index: number };

  constructor(
    private readonly config: Pick<ReplicaConfig, "memberID" | "snapshotCount" | "catchUpEntries">,
    private readonly parts: Pick<ReplicaParts, "backend" | "memoryLog" | "log" | "state" | "archive" | "logger" | "clock" | "transport">,
  ) {
    this.#lastAt = parts.memoryLog.firstIndex() - 1;
    this.#marked = { atMs: parts.clock.monotonicMs(), index: 0 };
  }

  /** To be called when the backend has more on disk. */
  maybeTruncate(): void {
    const durable = this.parts.backend.durableIndex;
    if (durable > this.parts.memoryLog.lastIndex()) return;
    for (const { data } of this.#entriesBetween(this.#countedAt, durable)) this.#bytes += data.length;
    this.#countedAt = durable;
    if (durable - this.#lastAt < this.config.snapshotCount && this.#bytes < bytesMax) return;
    this.#truncate(durable, this.#spareThrough(durable, bytesMax));
  }

  /** To be called at each tick. */
  dropOldEntries(): void {
    const { clock, backend, memoryLog, state, transport } = this.parts;
    const [nowMs, durable, old] = [clock.monotonicMs(), backend.durableIndex, this.#marked];
    if (nowMs - old.atMs < ageMs || durable > memoryLog.lastIndex()) return;
    this.#marked = { atMs: nowMs, index: durable };
    if (state.members.list().some(({ id }) => id !== this.config.memberID && transport.connectedForMs(id) === undefined)) return;
    const through = Math.min(old.index, this.#spareThrough(durable, oldBytesMax));
    const freedBytes = this.#entriesBetween(0, through).reduce((total, { data }) => total + data.length, 0);
    if (freedBytes >= oldBytesMax) this.#truncate(durable, through);
  }

  #truncate(durable: number, through: number): void {
    const { memoryLog, log, state } = this.parts;
    const term = memoryLog.term(durable);
    if (term === undefined) return;
    this.#lastAt = durable;
    this.#countedAt = durable;
    this.#bytes = 0;
    const snapshot: Snapshot = { metadata: { index: durable, term, confState: state.members.confState() }, data: new Uint8Array(0) };
    memoryLog.createSnapshot(snapshot);
    const cutAt = Math.max(memoryLog.firstIndex() - 1, Math.min(through, this.#archivedThrough(durable)));
    const cutTerm = memoryLog.term(cutAt);
    if (cutTerm === undefined || cutAt < memoryLog.firstIndex()) return;
    memoryLog.compact(cutAt);
    log.compactLater(cutAt, cutTerm);
    this.parts.logger.info("Truncated log", { throughIndex: cutAt, snapshotIndex: durable });
  }

  /** What comes after it is kept for followers that lag a little. */
  #spareThrough(durable: number, spareBytes: number): number {
    const byCount = durable - this.config.catchUpEntries;
    let bytes = 0;
    return this.#entriesBetween(byCount, durable).findLast(({ data }) => (bytes += data.length) > spareBytes)?.index ?? byCount;
  }

  #entriesBetween(after: number, through: number): readonly Entry[] {
    const { memoryLog } = this.parts;
    const first = Math.max(after + 1, memoryLog.firstIndex());
    return first > through ? [] : memoryLog.entries(first, through + 1, Number.POSITIVE_INFINITY);
  }

  /** Entries that are not archived yet stay in the log, unless the archive is hopelessly behind. */
  #archivedThrough(durable: number): number {
    const archived = this.parts.archive?.durableIndex ?? durable;
    return durable - archived > archiveLagMax ? durable : archived;
  }
}
