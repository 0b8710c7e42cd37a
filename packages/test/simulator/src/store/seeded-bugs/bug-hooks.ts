import type { DataFolder, LevelBackend, LevelDatabase, PartialStates, QuarantineMark, Replica } from "@lenj/store/testing";
import type { SimulatedDisk } from "../environment/simulated-disk.js";

/**
 * Seeds a bug in every member, to test that the checkers find it. The hooks wrap objects that the simulator creates, so the store itself
 * has no switch for a bug.
 */
export interface BugHooks {
  readonly takesLateSnapshots: boolean;
  /** Wraps a member's data directory. */
  folder(folder: DataFolder, disk: SimulatedDisk): DataFolder;
  /** Wraps the snapshots that a member is receiving. */
  partials(partials: PartialStates, disk: SimulatedDisk): PartialStates;
  /** Wraps the marker that a member's state is damaged. */
  mark(mark: QuarantineMark): QuarantineMark;
  /** Called with a replica before it starts. */
  onOpened(replica: Replica, backend: LevelBackend): void;
}

export const noHooks: BugHooks = {
  takesLateSnapshots: false,
  folder: (folder) => folder,
  partials: (partials) => partials,
  mark: (mark) => mark,
  onOpened: () => {},
};

/** From each write, one row. */
export function leaveOutRows(database: LevelDatabase): void {
  const write = database.write.bind(database);
  database.write = (operations) => write([...operations].filter((_, at, all) => at !== all.length >> 1));
}
