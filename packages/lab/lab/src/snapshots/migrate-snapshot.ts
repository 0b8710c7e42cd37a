// What snapshot.json holds, and the migration of one that an earlier release saved. Pure.
import { migrateConfig } from "../state/migrate-config.js";
import type { LabConfig } from "../topology/config.js";

export interface SnapshotFacts {
  readonly config: LabConfig;
  readonly savedAt: string;
  /** Volumes whose objects name a path in the lab's own directory, which a fork cannot have. */
  readonly boundVolumes: readonly string[];
  /** Whether it was saved with a files.json, which it must then still have. */
  readonly hasInventory: boolean;
}

/** Values are not checked. */
export const migrateSnapshot = (stored: Partial<SnapshotFacts>): SnapshotFacts =>
  ({ boundVolumes: [], hasInventory: false, ...stored, config: migrateConfig({ ...stored.config } as LabConfig) }) as SnapshotFacts;
