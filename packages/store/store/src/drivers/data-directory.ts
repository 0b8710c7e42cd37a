// Decides what a data directory holds before a member opens it.
//
// D1. A new cluster is never founded on top of other data: etcd's files, an interrupted restore, or files of unknown origin.
// D2. etcd's files are only read. They are imported if they come straight from `snapshot restore`, and refused otherwise.
// D3. An import is built in `member/importing` and renamed to `member/imported` when it is complete. Its parts then move into `member`, the
//     identity last. After a crash, the next start repeats whichever step was interrupted.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { makeDirectory, renameDurably } from "@lenj/base/durable";
import { restoredMembers } from "../backup/etcd-wal.js";
import type { StoreConfig } from "../config.js";
import { StoreError } from "../core/errors.js";
import { checkNotBootstrapped } from "../join.js";
import { memberFolder, type StartParts } from "../opened.js";
import { restoreStaging, writeMember } from "./backup/restore.js";
import { SnapshotFile } from "./backup/snapshot-file.js";
import { isStaging, stage } from "./backup/staging.js";
import { identityOf } from "./identity.js";

const firstWALFile = "0000000000000000-0000000000000000.wal";

const entriesOf = (directory: string): string[] => (existsSync(directory) ? readdirSync(directory) : []);

/** Leaves `<data-dir>/member` with this store's data or ready for a new member. Throws CONFIG_INVALID otherwise. */
export async function prepareDataDirectory(parts: Pick<StartParts, "config" | "clock" | "logger">): Promise<void> {
  const { config, logger } = parts;
  const member = memberFolder(config);
  const imported = `${member}/imported`;
  const hasEtcdFiles = ["snap", "wal"].some((name) => entriesOf(`${member}/${name}`).length > 0);
  if (existsSync(`${member}/identity.json`)) {
    if (hasEtcdFiles && !isStaging(imported))
      logger.warn("The data directory also holds files of etcd, which were not imported and are not used", {
        dataDir: config.dataDir,
        toImport: restoreCommand(member),
      });
    return;
  }
  if (!hasEtcdFiles) {
    checkUnused(config);
    makeDirectory(member);
    return;
  }
  if (!isStaging(imported) || !existsSync(`${imported}/identity.json`)) await importEtcdData(parts, imported);
  for (const name of ["state", "log", "identity.json"])
    if (existsSync(`${imported}/${name}`)) renameDurably(`${imported}/${name}`, `${member}/${name}`);
}

function checkUnused(config: StoreConfig): void {
  const { dataDir } = config;
  if (existsSync(restoreStaging(dataDir)))
    throw refusal(config, `a restore into it has not finished (${restoreStaging(dataDir)}). Run lenj-store restore again`);
  if (existsSync(`${dataDir}/snap/db`)) throw refusal(config, "it is the member directory of etcd. Pass its parent as --data-dir");
  for (const name of ["state", "log", "incoming.complete"]) {
    const path = `${memberFolder(config)}/${name}`;
    const entries = entriesOf(path);
    if (entries.length > 0 && !entries.includes("CURRENT"))
      throw refusal(config, `lenj-store did not create ${path}. Choose another --data-dir`);
  }
}

async function importEtcdData({ config, clock, logger }: Pick<StartParts, "config" | "clock" | "logger">, imported: string): Promise<void> {
  const member = memberFolder(config);
  checkImportable(config);
  await checkNotBootstrapped(identityOf(config), { ...config, logger });
  const staging = `${member}/importing`;
  const snapshot = await SnapshotFile.open(`${member}/snap/db`);
  try {
    const { revision } = await stage(staging, () => writeMember(staging, snapshot, config, { bumpRevision: 0, replay: undefined, clock }));
    renameDurably(staging, imported);
    logger.info("Imported the data that etcd's snapshot restore wrote", { dataDir: config.dataDir, revision });
  } finally {
    await snapshot.close();
  }
}

function checkImportable(config: StoreConfig): void {
  const member = memberFolder(config);
  const walFiles = entriesOf(`${member}/wal`).filter((name) => name.endsWith(".wal"));
  const isCandidate = walFiles.join() === firstWALFile && existsSync(`${member}/snap/db`);
  const restored = isCandidate ? restoredMembers(readFileSync(`${member}/wal/${firstWALFile}`)) : undefined;
  if (restored === undefined)
    throw refusal(
      config,
      "it is a data directory of etcd, and etcd's write-ahead log can hold writes that its database file lacks. " +
        "Start etcd on it, run `etcdctl snapshot save backup.db`, then `lenj-store restore backup.db --data-dir NEW_DIRECTORY`. " +
        `If etcd cannot be started, \`${restoreCommand(member)}\` imports the database file alone`,
    );
  // The addresses of a single member concern nobody else. Several members that disagree about them would form separate clusters.
  const configured = config.initialMembers.map(({ peerURLs }) => peerURLs);
  const describe = (members: readonly (readonly string[])[]): string => members.flat().sort().join(",");
  if (restored.length !== configured.length || (restored.length > 1 && describe(restored) !== describe(configured)))
    throw refusal(
      config,
      `etcd's tools restored it for the members ${describe(restored)}, but --initial-cluster lists ${describe(configured)}. ` +
        `Pass the --initial-cluster of the restore, or run \`${restoreCommand(member)}\` with the new members`,
    );
}

const restoreCommand = (member: string): string => `lenj-store restore ${member}/snap/db --skip-hash-check --data-dir NEW_DIRECTORY`;

const refusal = ({ dataDir }: StoreConfig, reason: string): StoreError =>
  new StoreError("CONFIG_INVALID", `Cannot use the data directory ${dataDir}: ${reason}`);
