// Snapshots of a running lab: the store's data, volumes, images, and what pods wrote to their node.
//
// Owns:  <state>/snapshots/<name>.
// N1. A snapshot has its name only when it is whole and synced.
// N2. The store and the volumes are saved as of one instant: the nodes and the controller-manager are stopped meanwhile.
// N3. A damaged snapshot is listed and can be removed, but is never restored.
import { existsSync, statSync } from "node:fs";
import { coded } from "@lenj/base";
import { isDamaged, makeDirectory, publishTree, readStateFile, renameDurably, writeDurably } from "@lenj/base/durable";
import { type ApiClient, resources } from "@lenj/client";
import { copyImages } from "@lenj/images/copy";
import { findDamagedImageFile, mendImages, repairImages, verifyImages } from "@lenj/images/repair";
import type { corev1 } from "@lenj/proto/k8s";
import type { LabOperations } from "../../api/lab-client.js";
import { run } from "../../host/drivers/run.js";
import type { Lab } from "../../state/drivers/lab-state.js";
import { isSnapshot, namesIn, removeOwnTree, unfinishedSnapshot } from "../../state/drivers/state-directory.js";
import type { LabPaths } from "../../topology/config.js";
import { findConfigProblem } from "../../topology/config-problem.js";
import { localPathMountsOf } from "../../topology/local-paths.js";
import { nodesOf } from "../../topology/nodes.js";
import { migrateSnapshot, type SnapshotFacts } from "../migrate-snapshot.js";
import { copyFolder } from "./copy-folder.js";
import { FreezeBusyError, whileFrozen, whileLocked } from "./freeze.js";
import { findChangedFile, inventoryOf, writeInventory } from "./inventory.js";
import { findDamagedIndex, releaseNodeImages, saveNodeImages, saveRunningImages } from "./node-images.js";
import { checkOwnStore, readRevisionOf } from "./store-members.js";

const namePattern = /^[a-z0-9][a-z0-9.-]{0,62}$/;

/** `createSnapshot` adds the rest. */
export type SavedFacts = Omit<SnapshotFacts, "hasInventory">;

export const snapshotDirectory = ({ state }: LabPaths, name: string): string => `${state}/snapshots/${name}`;

export interface SaveOptions {
  readonly lab: Lab;
  readonly client: ApiClient;
  /** Writes the store's snapshot to a file. */
  readonly saveStore: (file: string) => Promise<void>;
  /** The processes that write to volumes and nodes, parents first. */
  readonly listWriters: () => readonly number[];
  /** Runs while the writers are paused, before the volumes are copied. */
  readonly flushVolumes?: () => Promise<void>;
}

/** Throws Error when there is one with this name. A save that fails leaves nothing. */
export async function saveSnapshot(name: string, options: SaveOptions): Promise<void> {
  const { config, paths } = options.lab;
  checkOwnStore(config);
  checkNewName(paths, name);
  const shared = localPathMountsOf(config).find(({ readOnly }) => !readOnly);
  if (shared !== undefined)
    throw new Error(
      `Cannot save a snapshot: the cluster's volumes are in the mounted ${shared.hostPath}, which a rewind must not overwrite. ` +
        "Create the cluster without that entry of extraMounts.",
    );
  const exclusively = config.backend === "process" ? whileLocked : whileFrozen;
  const create = (thaw: () => void): Promise<void> =>
    createSnapshot(paths, name, async (draft) => {
      await saveNodeImages(paths.hosts, `${draft}/hosts`, name);
      // Pods need not wait for the disk.
      return writeSnapshot(draft, options).finally(thaw);
    });
  await exclusively({ lock: paths.hosts, list: options.listWriters }, create).catch((error: unknown) => {
    throw error instanceof FreezeBusyError ? new Error("Another snapshot of this lab is being saved. Try again when it is done.") : error;
  });
}

function checkNewName(paths: LabPaths, name: string): void {
  if (!namePattern.test(name))
    throw new Error(`Cannot name a snapshot ${JSON.stringify(name)}: must be lowercase letters, digits, dots and dashes`);
  if (existsSync(snapshotDirectory(paths, name)))
    throw new Error(`There is a snapshot ${name} already: \`lenj snapshot remove ${name}\` first, or choose another name`);
}

/** N1. `write` fills a new directory with the store and the volumes. The caller ensures that only one runs at a time. */
export async function createSnapshot(paths: LabPaths, name: string, write: (draft: string) => Promise<SavedFacts>): Promise<void> {
  for (const other of namesIn(snapshotDirectory(paths, "")))
    if (other.startsWith(unfinishedSnapshot)) removeOwnTree(snapshotDirectory(paths, other));
  checkNewName(paths, name);
  const draft = snapshotDirectory(paths, unfinishedSnapshot);
  try {
    makeDirectory(draft);
    const facts = await write(draft);
    await copyImages(`${paths.state}/registry`, `${draft}/registry`);
    // An image that was damaged before must not make the snapshot unusable.
    await repairImages(`${draft}/registry`);
    await writeInventory(draft);
    writeDurably(`${draft}/snapshot.json`, JSON.stringify({ ...facts, hasInventory: true }), { mode: 0o644 });
    await publishTree(draft, snapshotDirectory(paths, name));
  } catch (error) {
    releaseNodeImages(paths.hosts, name);
    throw error;
  } finally {
    removeOwnTree(draft);
  }
}

async function writeSnapshot(folder: string, options: SaveOptions): Promise<SavedFacts> {
  const { lab, client } = options;
  const { config, paths } = lab;
  await options.saveStore(`${folder}/store.db`);
  await options.flushVolumes?.();
  // What pods wrote to volumes and nodes with a file system of their own may be in memory yet.
  if (config.nodeDiskBytes !== undefined || namesIn(`${paths.hosts}/volumes`).some((file) => file.endsWith(".disk"))) await run("sync", []);
  for (const part of ["volumes", ...nodesOf(config).flatMap((node) => [`${node.name}/kubelet`, `${node.name}/lib`, `${node.name}/system`])])
    await copyFolder(`${paths.hosts}/${part}`, `${folder}/hosts/${part}`);
  // Scratch space of overlay mounts, which a node clears at its start, and which the user cannot read.
  for (const { name } of nodesOf(config)) removeOwnTree(`${folder}/hosts/${name}/system/work`);
  if (config.backend !== "process") saveRunningImages((await client.list<corev1.Pod>(resources.pods)).items, `${folder}/hosts`);
  const { items } = await client.list<corev1.PersistentVolume>(resources.persistentVolumes);
  const boundVolumes = items.filter((volume) => JSON.stringify(volume.spec).includes(`"${paths.hosts}/`));
  return {
    config,
    savedAt: new Date().toISOString(),
    boundVolumes: boundVolumes.map(({ metadata }) => metadata?.name ?? ""),
  };
}

const hasSnapshot = (paths: LabPaths, name: string): boolean => namePattern.test(name) && isSnapshot(snapshotDirectory(paths, name));
const snapshotNames = (paths: LabPaths): string[] => namesIn(snapshotDirectory(paths, "")).filter((name) => hasSnapshot(paths, name));

/** Oldest first. A snapshot that is obviously damaged has no time, and a `problem` that names the file. */
export function listSnapshots(paths: LabPaths): { name: string; savedAt: string; problem?: string }[] {
  const describe = (name: string): { name: string; savedAt: string; problem?: string } => {
    try {
      return { name, savedAt: readFacts(paths, name).savedAt };
    } catch (error) {
      return { name, savedAt: "", problem: (error as Error).message };
    }
  };
  return snapshotNames(paths)
    .map(describe)
    .sort((a, b) => (a.savedAt < b.savedAt ? -1 : 1));
}

/** The lab API's operations on snapshots, for a backend that saves them with `save`. */
export const snapshotOperationsOf = (paths: LabPaths, save: (name: string) => Promise<void>): Partial<LabOperations> => ({
  saveSnapshot: (name) => save(name).then(() => ({ name, savedAt: readFacts(paths, name).savedAt })),
  listSnapshots: async () => listSnapshots(paths),
  deleteSnapshot: async (name) => removeSnapshot(paths, name),
});

export function removeSnapshot(paths: LabPaths, name: string): void {
  checkExists(paths, name);
  // Renamed first: a half-removed snapshot must not be listed, and the next save or purge removes the rest.
  renameDurably(snapshotDirectory(paths, name), snapshotDirectory(paths, `${unfinishedSnapshot}-${name}`));
  releaseNodeImages(paths.hosts, name);
  removeOwnTree(snapshotDirectory(paths, `${unfinishedSnapshot}-${name}`));
}

function checkExists(paths: LabPaths, name: string): void {
  if (hasSnapshot(paths, name)) return;
  const names = snapshotNames(paths);
  throw new Error(
    `No snapshot ${JSON.stringify(name)}: ${names.length === 0 ? "there is none yet" : `must be one of ${names.join(", ")}`}`,
  );
}

const damaged = (name: string, file: string, problem = "damaged"): Error =>
  new Error(
    coded(
      "snapshot-damaged",
      `Cannot use snapshot ${name}: ${file} is ${problem}. Delete the snapshot with \`lenj snapshot remove ${name}\`.`,
    ),
  );

/** Throws Error, with the names that there are, for one that is not there, and for one with a missing or empty file. */
export function readFacts(paths: LabPaths, name: string): SnapshotFacts {
  checkExists(paths, name);
  const directory = snapshotDirectory(paths, name);
  for (const entry of ["snapshot.json", "store.db", ...namesIn(directory).filter((entry) => entry.endsWith(".tar"))]) {
    const size = statSync(`${directory}/${entry}`, { throwIfNoEntry: false })?.size;
    if (!size) throw damaged(name, `${directory}/${entry}`, size === 0 ? "empty" : "missing");
  }
  const file = `${directory}/snapshot.json`;
  const facts = migrateSnapshot(isDamaged(file) ? {} : (readStateFile<Partial<SnapshotFacts>>(file, "") ?? {}));
  if (typeof facts.savedAt !== "string" || findConfigProblem({ ...facts.config }) !== undefined) throw damaged(name, file);
  return facts;
}

/** Like {@link readFacts}, but also checks the names and sizes of all files, and the images. A damaged blob is replaced if the lab has it intact. */
export async function checkSnapshotFiles(paths: LabPaths, name: string, readsContent = false): Promise<SnapshotFacts> {
  const facts = readFacts(paths, name);
  const directory = snapshotDirectory(paths, name);
  const hasNodeFiles = facts.config.backend !== "process" && facts.config.containers === undefined;
  if (hasNodeFiles && !existsSync(`${directory}/hosts`)) throw damaged(name, `${directory}/hosts`, "missing");
  const changed = await findChangedFile(directory, { hasInventory: facts.hasInventory, readsContent });
  if (changed?.file === `${directory}/store.db`) throw damaged(name, changed.file, changed.problem);
  if (changed !== undefined)
    throw new Error(
      coded(
        "snapshot-damaged",
        `Cannot use snapshot ${name}: ${changed.file} is ${changed.problem}. To use what is left, write [] to ${inventoryOf(directory)}.`,
      ),
    );
  mendImages(`${directory}/registry`, `${paths.state}/registry`);
  const image =
    (existsSync(`${directory}/registry`) ? findDamagedImageFile(`${directory}/registry`) : undefined) ??
    (readsContent ? verifyImages(`${directory}/registry`, `${paths.state}/registry`) : undefined);
  if (image !== undefined)
    throw new Error(
      coded(
        "snapshot-damaged",
        `Cannot use snapshot ${name}: ${image} is damaged. Load or push that image again, or delete ${directory}/registry to use the lab's current tags.`,
      ),
    );
  const file = findDamagedIndex(`${directory}/hosts`);
  if (file !== undefined) throw damaged(name, file);
  return facts;
}

/** N3. Like {@link checkSnapshotFiles}, but also verifies checksums and reads the store's data. */
export async function checkSnapshot(paths: LabPaths, name: string): Promise<SnapshotFacts> {
  const directory = snapshotDirectory(paths, name);
  const facts = await checkSnapshotFiles(paths, name, true);
  await readRevisionOf(`${directory}/store.db`).catch((error: Error) => {
    throw damaged(name, `${directory}/store.db`, `damaged (${error.message.split("Error: ").at(-1)?.trim()})`);
  });
  return facts;
}
