// Replaces the store with a backup in etcd's format, as `lenj restore` does. Volumes stay as they are.
//
// B1. The backup is written to new disks first, so a bad file leaves the lab running.
import { delay } from "@lenj/base";
import { concatBytes, equalBytes } from "@lenj/base/bytes";
import { createHash } from "@lenj/base/hash";
import { BoltReader } from "@lenj/bbolt";
import { type LabClient, LabError } from "@lenj/lab";
import { type SnapshotStatus, snapshotStatus, writeLog, writeState } from "@lenj/store/testing";
import type { APIServers } from "./api/api-servers.js";
import { startProcesses } from "./bring-up.js";
import type { Mirror } from "./store/mirror.js";
import { members, StoreDisk } from "./store/store-host.js";

const hashBytes = 32;
/** No client has seen a revision this far ahead, so all of them list again. */
const revisionsSkipped = 1_000_000;

export async function restoreBackup(file: Uint8Array, servers: APIServers, mirror: Mirror, lab: LabClient): Promise<void> {
  const { supervisor, stores } = servers;
  const reader = await openBackup(file);
  const bumpRevision = mirror.revision + revisionsSkipped;
  const restored = stores.map((store) => ({ store, disk: new StoreDisk(supervisor.loop, store.identity.name) }));
  for (const { disk } of restored) {
    const folder = disk.folder(supervisor.own);
    await writeState(folder, reader, members, { label: disk.label, clock: supervisor.own.clock, bumpRevision });
    await writeLog(folder, members);
  }
  await lab.clear({});
  supervisor.killAll();
  for (const { store, disk } of restored) store.disk = disk;
  for (const node of supervisor.switches.values()) {
    node.powerOff();
    node.powerOn();
  }
  supervisor.events.add({ code: "store-restored", subject: "lab", text: "restored the store from a backup" });
  // Raft messages of the former cluster must not reach the new one.
  await delay(supervisor.own.clock, stores[0]?.network.inFlightMs ?? 0);
  await startProcesses(servers);
}

export async function backupStatus(file: Uint8Array): Promise<SnapshotStatus> {
  return await snapshotStatus(await openBackup(file, "read the snapshot"));
}

async function openBackup(file: Uint8Array, purpose = "restore"): Promise<BoltReader> {
  const database = concatBytes([file.subarray(0, -hashBytes)]);
  if (!equalBytes(createHash("sha256").update(database).digest(), file.subarray(-hashBytes)))
    throw new LabError(
      "INVALID_ARGUMENT",
      `Cannot ${purpose}: the file is not a store snapshot, or it is damaged (its SHA-256 does not match)`,
    );
  return await BoltReader.open({ sizeBytes: database.length, read: async (offset, length) => database.subarray(offset, offset + length) });
}
