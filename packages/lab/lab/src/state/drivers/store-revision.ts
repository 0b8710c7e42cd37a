// A lower bound of the store's revision, kept outside the store: `lenj rewind` must go past it even if the store is down or damaged.
import { existsSync, readFileSync } from "node:fs";
import { writeDurably } from "@lenj/base/durable";
import type { LabPaths } from "../../topology/config.js";

/** More than a lab writes between two starts. */
export const revisionsSkipped = 1_000_000_000;
/** Without a record, the lab is assumed to have been rewound fewer than a thousand times. */
const unrecordedRevisionMax = 1_000 * revisionsSkipped;

const fileOf = ({ state }: LabPaths): string => `${state}/store-revision`;

function readRevision(paths: LabPaths): number | undefined {
  const text = existsSync(fileOf(paths)) ? readFileSync(fileOf(paths), "utf8") : "";
  return /^\d+$/.test(text) ? Number(text) : undefined;
}

/** Called at each start and before each rewind. The record never decreases. */
export function recordRevision(paths: LabPaths, revision: number): void {
  if (revision <= (readRevision(paths) ?? -1)) return;
  writeDurably(fileOf(paths), String(revision));
}

/** A revision higher than any that a client of this lab can have seen. */
export const unseenRevision = (paths: LabPaths): number => (readRevision(paths) ?? unrecordedRevisionMax) + revisionsSkipped;
