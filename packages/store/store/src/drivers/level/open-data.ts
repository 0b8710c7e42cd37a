// A member's data, brought from what a crash left on disk to a state that a replica can go on from.
//
// Owns:  the order of opening, the agreement of state and log.
// Not:   where the databases are (DataFolder), what their rows mean (backend, log, state machine).
// O1. The log is restarted after a whole state that arrived before that takes the place of the one in use. So a log that ends before the state
//     does has lost what this member promised, however clean its end looks.
// O2. Damage names its part. A damaged state, and one that ends before the log begins, is the leader's to replace (state-refill.ts); the log
//     stands for what this member promised, so a damaged one is refused.
// O3. A whole state that arrived takes the place of the one in use only when it is newer: the member may have gone on while it came. But
//     one that is quarantined is not to be used, however new it is.
import type { Clock } from "@lenj/base";
import { bootstrapLog, type ConfChange, MemoryLog } from "@lenj/raft";
import { decodeApplied } from "../../core/command.js";
import { DataDamaged, isStoreError } from "../../core/errors.js";
import type { StateMachine } from "../../core/state-machine.js";
import { appliedRow, LevelBackend, readApplied } from "./level-backend.js";
import type { LevelDatabase } from "./level-database.js";
import { LevelLog, type StoredLog } from "./level-log.js";
import { loadState } from "./load-state.js";

/** Where a member keeps its databases. */
export interface DataFolder {
  /** The state in use is not to be used; until one that came in has taken its place. */
  isQuarantined(): boolean;
  /** Whether a whole state of the leader waits. */
  hasIncoming(): boolean;
  /** Puts it in the place of the one in use. */
  installIncoming(): void;
  dropIncoming(): void;
  /** Opens or creates. */
  open(name: "state" | "log" | "incoming"): Promise<LevelDatabase>;
}

export interface OpenedData {
  readonly state: StateMachine;
  readonly backend: LevelBackend;
  readonly log: LevelLog;
  readonly memoryLog: MemoryLog;
  /** Index and term that the state stands at. */
  readonly applied: { readonly index: number; readonly term: number };
}

/**
 * `firstMembers` are the changes that a new cluster's log begins with; none for a member that joins a running one. They count only while
 * nothing is stored. Throws DataDamaged.
 */
export async function openData(folder: DataFolder, clock: Clock, firstMembers: readonly ConfChange[]): Promise<OpenedData> {
  if (folder.hasIncoming()) {
    const incoming = await appliedIn(folder, "incoming");
    if (folder.isQuarantined() || incoming.index > (await appliedIn(folder, "state")).index) {
      await restartLogAfter(folder, incoming).catch((error: unknown) => {
        throw damageOf("log", error);
      });
      folder.installIncoming();
    } else folder.dropIncoming();
  }
  const { state, backend, applied } = await openState(folder, clock).catch((error: unknown) => {
    throw damageOf("state", error);
  });
  try {
    return { state, backend, applied, ...(await openLog(folder, firstMembers, state, applied)) };
  } catch (error) {
    await backend.close();
    throw damageOf("log", error);
  }
}

function damageOf(part: "state" | "log", error: unknown): unknown {
  if (error instanceof DataDamaged || !isStoreError(error, "DATA_DAMAGED")) return error;
  return new DataDamaged(part, error.message, { cause: error });
}

async function openState(folder: DataFolder, clock: Clock): Promise<Pick<OpenedData, "state" | "backend" | "applied">> {
  const backend = await LevelBackend.open(await folder.open("state"), clock);
  try {
    const state = await loadState(backend);
    const stored = readApplied(backend);
    const applied = stored === undefined ? { index: 0, term: 0 } : decodeApplied(stored);
    return { state, backend, applied };
  } catch (error) {
    await backend.close();
    throw error;
  }
}

interface LogPosition {
  readonly index: number;
  readonly term: number;
}

/** Index -1 for a state that cannot be read: any other is better. */
async function appliedIn(folder: DataFolder, name: "state" | "incoming"): Promise<LogPosition> {
  let database: LevelDatabase | undefined;
  try {
    // A crash may have interrupted its deletion.
    database = await folder.open(name);
    const stored = database.get(appliedRow(0, 0).key);
    return stored === undefined ? { index: 0, term: 0 } : decodeApplied(stored);
  } catch (error) {
    if (isStoreError(error, "DATA_DAMAGED")) return { index: -1, term: 0 };
    throw error;
  } finally {
    await database?.close();
  }
}

/** O1. Does nothing when the log has the state's last entry, or begins after it. */
async function restartLogAfter(folder: DataFolder, applied: LogPosition): Promise<void> {
  const { log, stored } = await LevelLog.open(await folder.open("log"));
  try {
    const { hardState, previous, entries } = stored ?? emptyLog;
    if (applied.index < previous.index || termAt(applied.index, previous, entries) === applied.term) return;
    await log.reset(applied, {
      term: Math.max(hardState.term, applied.term),
      vote: hardState.term >= applied.term ? hardState.vote : 0n,
      commit: applied.index,
    });
  } finally {
    await log.close();
  }
}

/** The log of a member that has joined and heard nothing yet. */
const emptyLog: StoredLog = { hardState: { term: 0, vote: 0n, commit: 0 }, previous: { index: 0, term: 0 }, entries: [] };

const termAt = (index: number, previous: LogPosition, entries: StoredLog["entries"]): number | undefined =>
  index === previous.index ? previous.term : entries[index - previous.index - 1]?.term;

/** The log on disk and its copy in memory, in agreement with the state. */
async function openLog(
  folder: DataFolder,
  firstMembers: readonly ConfChange[],
  state: StateMachine,
  applied: LogPosition,
): Promise<{ log: LevelLog; memoryLog: MemoryLog }> {
  const { log, stored } = await LevelLog.open(await folder.open("log"));
  try {
    const usable = stored ?? (await firstLog(firstMembers, log));
    const { hardState, previous, entries } = usable;
    const lastIndex = previous.index + entries.length;
    if (hardState.commit > lastIndex)
      throw new DataDamaged("log", `the raft log ends at entry ${lastIndex}, and it held entries up to ${hardState.commit}`);
    if (applied.index >= previous.index && (applied.index === 0 || termAt(applied.index, previous, entries) === applied.term)) {
      const confState = state.members.confState();
      const snapshot =
        applied.index === 0
          ? {}
          : { snapshot: { metadata: { index: applied.index, term: applied.term, confState }, data: new Uint8Array(0) } };
      return { log, memoryLog: new MemoryLog({ hardState, confState, entries, previous, ...snapshot }) };
    }
    if (applied.index < previous.index)
      throw new DataDamaged(
        "state",
        `Cannot use the data: the state ends at entry ${applied.index}, the log begins after ${previous.index}`,
      );
    throw new DataDamaged(
      "log",
      applied.index > lastIndex
        ? `Cannot use the data: the raft log ends at entry ${lastIndex}, the state holds entries up to ${applied.index}`
        : `Cannot use the data: the raft log and the state differ about the term of entry ${applied.index}`,
    );
  } catch (error) {
    await log.close();
    throw error;
  }
}

/** A new cluster's members all begin with the same entries: each other's names. One that joins begins with nothing. */
async function firstLog(firstMembers: readonly ConfChange[], log: LevelLog): Promise<StoredLog> {
  const previous = { index: 0, term: 0 };
  if (firstMembers.length === 0) return emptyLog;
  const { hardState, entries } = bootstrapLog(firstMembers);
  await log.append([{ hardState, entries }]);
  return { hardState, previous, entries };
}
