// Writes the state and the log of a member that is restored from a snapshot. restore.ts lists the invariants.

import type { Clock } from "@lenj/base";
import { decodeUTF8, encodeUTF8 } from "@lenj/base/bytes";
import type { BoltReader } from "@lenj/bbolt";
import { decodeMain, encodeUint64 } from "@lenj/mvcc";
import type { MemberRecord } from "@lenj/proto/raft";
import { marksOfBucket, type Row, rowFromEtcd, type StateMarks } from "../../backup/etcd-schema.js";
import { StoreError } from "../../core/errors.js";
import { Membership } from "../../core/membership.js";
import { LevelBackend } from "../level/level-backend.js";
import { LevelLog } from "../level/level-log.js";
import type { DataFolder } from "../level/open-data.js";

/** The log of a restored cluster goes on after entries that never were, one a member, as if it had just been founded. */
const restoredTerm = 1;

interface StateOptions {
  /** Names the directory in errors. */
  readonly label: string;
  readonly clock: Clock;
  readonly bumpRevision: number;
  /** Applies the changes that followed the snapshot, and returns the revision after them. */
  readonly replay?: ((backend: LevelBackend, marks: StateMarks, flush: () => Promise<void>) => Promise<number>) | undefined;
}

/** Returns the revision that the restored store stands at. */
export async function writeState(
  folder: DataFolder,
  snapshot: BoltReader,
  members: readonly MemberRecord[],
  options: StateOptions,
): Promise<number> {
  const backend = await LevelBackend.open(await folder.open("state"), options.clock);
  let failure: Error | undefined;
  backend.onFailure = (error) => {
    failure = error;
  };
  const flush = async (): Promise<void> => {
    await backend.flush();
    if (failure !== undefined) throw new StoreError("DATA_DAMAGED", `Cannot write ${options.label}`, { cause: failure });
  };
  try {
    const last = await copyRows(snapshot, backend, flush);
    const marks = marksOfBucket(await metaOf(snapshot));
    let revision = writeMarks(backend, marks, last);
    if (options.replay !== undefined) revision = await options.replay(backend, marks, flush);
    if (options.bumpRevision > 0) {
      revision += options.bumpRevision;
      putCounter(backend, "scheduledCompactRev", revision);
    }
    const membership = new Membership(backend);
    for (const member of members) membership.put(member);
    backend.setApplied(members.length, restoredTerm);
    await flush();
    return revision;
  } finally {
    await backend.close();
  }
}

/** Everything that carries over, a congested backend at a time. Returns the main revision of the last change. */
async function copyRows(snapshot: BoltReader, backend: LevelBackend, flush: () => Promise<void>): Promise<number> {
  let last = 1;
  for await (const { name, bucket } of snapshot.buckets()) {
    const bucketName = decodeUTF8(name);
    for await (const entries of snapshot.entries(bucket)) {
      for (const { key, value } of entries) {
        const carried = rowFromEtcd(bucketName, [key, value]);
        if (carried === undefined) continue;
        backend.put(carried.table, ...carried.row);
        if (carried.table === "key") last = decodeMain(key);
      }
      if (backend.isCongested) await flush();
    }
  }
  return last;
}

async function metaOf(snapshot: BoltReader): Promise<Row[]> {
  const bucket = await snapshot.bucket("meta");
  const rows: Row[] = [];
  if (bucket === undefined) throw new StoreError("DATA_DAMAGED", "Cannot read snapshot: it has no bucket meta");
  for await (const entries of snapshot.entries(bucket)) for (const { key, value } of entries) rows.push([key, value]);
  return rows;
}

/** The compaction marks. Returns the revision, which follows from them and the last change. */
function writeMarks(backend: LevelBackend, marks: StateMarks, lastMain: number): number {
  const scheduled = Math.max(marks.scheduledCompactRevision, marks.finishedCompactRevision);
  if (scheduled >= 0) putCounter(backend, "scheduledCompactRev", scheduled);
  if (marks.finishedCompactRevision >= 0) putCounter(backend, "finishedCompactRev", marks.finishedCompactRevision);
  return Math.max(lastMain, scheduled);
}

function putCounter(backend: LevelBackend, name: string, counter: number): void {
  backend.put("meta", encodeUTF8(name), encodeUint64(counter));
}

export async function writeLog(folder: DataFolder, members: readonly MemberRecord[]): Promise<void> {
  const { log } = await LevelLog.open(await folder.open("log"));
  try {
    const previous = { index: members.length, term: restoredTerm };
    await log.reset(previous, { term: restoredTerm, vote: 0n, commit: previous.index });
  } finally {
    await log.close();
  }
}
