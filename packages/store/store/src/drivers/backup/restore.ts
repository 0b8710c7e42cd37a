// Makes a member's data folder from a snapshot: the way in, from our own backups and from etcd's.
//
// Owns:  `<data-dir>/member.restoring` until it is complete, then renamed to `member`.
// R1. All members of the new cluster that are restored from the same snapshot hold the same state at the same place in the log, so that
//     they form a cluster, of whatever size. Nothing of the old cluster's membership or log carries over.
// R2. `member` exists only complete: a crash leaves `member.restoring`, which the next attempt removes (staging.ts).
// R3. With a bump, the revision is moved on and everything before it is compacted: clients that remember later revisions of the old cluster
//     are told so and read anew, instead of taking what they see for old news.
// Source: etcd etcdutl/snapshot/v3_snapshot.go (Restore).
import { existsSync, readdirSync } from "node:fs";
import { basename } from "node:path";
import type { Clock } from "@lenj/base";
import { renameDurably } from "@lenj/base/durable";
import { type ReplayOptions, replayArchive } from "../../backup/replay.js";
import { type InitialMember, parseInitialCluster, type StoreConfig } from "../../config.js";
import { StoreError } from "../../core/errors.js";
import { createIdentity } from "../identity.js";
import { levelFolder } from "../level/level-folder.js";
import { writeLog, writeState } from "./restored-data.js";
import { SnapshotFile } from "./snapshot-file.js";
import { isStaging, stage, unmarkStaging } from "./staging.js";

export interface RestoreOptions {
  readonly snapshotPath: string;
  readonly name: string;
  readonly dataDir: string;
  /** `name=URL` pairs. */
  readonly initialCluster: readonly string[];
  readonly initialClusterToken: string;
  readonly initialAdvertisePeerURLs: readonly string[];
  readonly skipHashCheck: boolean;
  /** How far to move the revision past the snapshot's; 0: not, and compact nothing. */
  readonly bumpRevision: number;
  /** Goes on past the snapshot with what an archive holds. */
  readonly replay: ReplayOptions | undefined;
  readonly clock: Clock;
}

export interface RestoreResult {
  readonly revision: number;
  readonly memberID: bigint;
  readonly clusterID: bigint;
}

/** Throws CONFIG_INVALID for options that do not fit, DATA_DAMAGED and BoltError for a snapshot that cannot be used. */
export async function restoreSnapshot(options: RestoreOptions): Promise<RestoreResult> {
  const initialMembers = checkedMembers(options);
  const folder = `${options.dataDir}/member`;
  const unfinished = restoreStaging(options.dataDir);
  const entries = existsSync(options.dataDir) ? readdirSync(options.dataDir) : [];
  if (entries.some((name) => name !== basename(unfinished) || !isStaging(unfinished)))
    throw new StoreError("CONFIG_INVALID", `data-dir ${JSON.stringify(options.dataDir)} not empty or could not be read`);
  const snapshot = await SnapshotFile.open(options.snapshotPath);
  try {
    if (!options.skipHashCheck) await snapshot.checkHash();
    const member = { name: options.name, clusterToken: options.initialClusterToken, initialMembers };
    const result = await stage(unfinished, () => writeMember(unfinished, snapshot, member, options));
    renameDurably(unfinished, folder);
    unmarkStaging(folder);
    return result;
  } finally {
    await snapshot.close();
  }
}

/** The directory that `restore` works in. */
export const restoreStaging = (dataDir: string): string => `${dataDir}/member.restoring`;

type StateOptions = Pick<RestoreOptions, "bumpRevision" | "replay" | "clock">;

/** Writes the state, log and identity of one member of a new cluster into `folder`. */
export async function writeMember(
  folder: string,
  snapshot: SnapshotFile,
  member: Pick<StoreConfig, "name" | "clusterToken" | "initialMembers">,
  options: StateOptions,
): Promise<RestoreResult> {
  const { replay } = options;
  const members = member.initialMembers.map(({ id, name, peerURLs }) => ({
    id,
    name,
    peerUrls: [...peerURLs],
    clientUrls: [],
    isLearner: false,
  }));
  const revision = await writeState(levelFolder(folder), snapshot.reader, members, {
    ...options,
    label: folder,
    replay: replay && ((backend, marks, flush) => replayArchive(backend, marks, replay, flush)),
  });
  await writeLog(levelFolder(folder), members);
  return { revision, ...createIdentity(folder, member) };
}

/** Upstream's checks and words: VerifyBootstrap. */
function checkedMembers(options: RestoreOptions): InitialMember[] {
  const refuse = (message: string): StoreError => new StoreError("CONFIG_INVALID", message);
  const members = parseInitialCluster(options.initialCluster, options.initialClusterToken);
  const own = members.find(({ name }) => name === options.name);
  if (own === undefined) throw refuse(`couldn't find local name ${JSON.stringify(options.name)} in the initial cluster configuration`);
  const urls = members.flatMap(({ peerURLs }) => peerURLs);
  if (new Set(urls).size !== urls.length) throw refuse(`initial cluster ${options.initialCluster.join(",")} has duplicate url`);
  const advertised = options.initialAdvertisePeerURLs;
  const unadvertised = own.peerURLs.find((url) => !advertised.includes(url));
  if (unadvertised !== undefined)
    throw refuse(
      `--initial-cluster has ${own.name}=${unadvertised} but missing from --initial-advertise-peer-urls=${advertised.join(",")}`,
    );
  const unlisted = advertised.find((url) => !own.peerURLs.includes(url));
  if (unlisted !== undefined)
    throw refuse(`--initial-advertise-peer-urls has ${unlisted} but missing from --initial-cluster=${options.initialCluster.join(",")}`);
  return members;
}
