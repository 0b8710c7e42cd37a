// Creates the data directories of a lab's store members from a file in etcd's snapshot format.
import { makeDirectory } from "@lenj/base/durable";
import { ownProgram } from "../../host/drivers/own-programs.js";
import { run } from "../../host/drivers/run.js";
import { recordRevision, revisionsSkipped, unseenRevision } from "../../state/drivers/store-revision.js";
import { ordinals, storeAddress, storePorts } from "../../topology/addresses.js";
import { runsEtcd } from "../../topology/component-settings.js";
import type { LabConfig, LabPaths } from "../../topology/config.js";
import { findMovedStore } from "../../topology/replaced-wiring.js";

/** etcd would ignore the restored directories and start empty. */
export function checkOwnStore(config: LabConfig): void {
  if (runsEtcd(config)) throw new Error("This lab's store is etcd. Use etcd's own tools to back it up and restore it.");
  const flag = findMovedStore(config.components);
  if (flag !== undefined) throw new Error(`This lab keeps its objects elsewhere (${flag}), so Lenj cannot save or restore them.`);
}

/** Throws Error for a damaged file. */
export async function readRevisionOf(file: string): Promise<number> {
  const status = await run(process.execPath, [ownProgram("store"), "snapshot", "status", file, "--write-out=json"]);
  return (JSON.parse(status) as { revision: number }).revision;
}

/** Returns how far the file's revision must move to pass every revision that the lab's clients may have seen. */
export async function reserveRevisions(file: string, paths: LabPaths): Promise<number> {
  const revision = await readRevisionOf(file);
  const next = Math.max(unseenRevision(paths), revision + revisionsSkipped);
  recordRevision(paths, next);
  return next - revision;
}

/** Writes TARGET/store-N for every member. */
export async function restoreMembers(file: string, config: LabConfig, { target, bump }: { target: string; bump: number }): Promise<void> {
  makeDirectory(target);
  const peerOf = (n: number): string => `https://${storeAddress(n)}:${storePorts.peer}`;
  const cluster = ordinals(config.storeReplicas).map((n) => `store-${n}=${peerOf(n)}`);
  for (const n of ordinals(config.storeReplicas)) {
    await run(process.execPath, [
      ...[ownProgram("store"), "restore", file, `--name=store-${n}`, `--data-dir=${target}/store-${n}`],
      ...[`--initial-cluster=${cluster.join(",")}`, `--initial-cluster-token=${config.id}`, `--initial-advertise-peer-urls=${peerOf(n)}`],
      ...[`--bump-revision=${bump}`, "--mark-compacted"],
    ]).catch((cause: Error) => {
      if (!cause.message.includes("expected sha256")) throw cause;
      throw new Error(`Cannot use ${file}: it is damaged, and fails its checksum. Use another snapshot or backup.`, { cause });
    });
  }
}
