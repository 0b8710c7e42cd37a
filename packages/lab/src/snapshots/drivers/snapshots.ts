// Snapshots of a running lab, and labs made from them: the store's data, volumes, and what pods wrote to their node.
//
// Owns:  <state>/snapshots/<name>.
// N1. A snapshot has its name only when it is whole.
// N2. The hosts' folder is exchanged by one rename; `finishRewind` ends what a crash left between the two steps of it.
// N3. The revision continues past every one that a client may have seen, also after earlier rewinds, so watchers relist.
// N4. The store and the volumes are saved as of one instant: the nodes and the controller-manager are stopped meanwhile.

import { existsSync, mkdirSync, readFileSync, renameSync, rmdirSync, writeFileSync } from "node:fs";
import { cp } from "node:fs/promises";
import type { AddressInfo } from "node:net";
import { type ApiClient, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { isRoot, listenLocally } from "../../backends/namespaces/drivers/lab-namespaces.js";
import { run, tryRun } from "../../host/drivers/run.js";
import { asLabRoot } from "../../host/drivers/user-namespace.js";
import { type Lab, writeLab } from "../../state/drivers/lab-state.js";
import {
  createStateDirectory,
  isSnapshot,
  isUnfinishedSnapshot,
  namesIn,
  removeOwnTree,
  unfinishedSnapshot,
} from "../../state/drivers/state-directory.js";
import { revisionsSkipped } from "../../state/drivers/store-revision.js";
import type { LabConfig, LabPaths } from "../../topology/config.js";
import { withAccessOf } from "../../topology/host-access.js";
import { nodesOf } from "../../topology/nodes.js";
import type { PublishedPort } from "../../topology/published-port.js";
import { FreezeBusyError, whileFrozen, whileLocked } from "./freeze.js";
import { checkOwnStore, reserveRevisions, restoreMembers } from "./store-members.js";

const unfinishedFork = ".lenj-unfinished-fork";
const namePattern = /^[a-z0-9][a-z0-9.-]{0,62}$/;

export interface SnapshotFacts {
  readonly config: LabConfig;
  readonly savedAt: string;
  /** Volumes of earlier versions: their objects name a place in the lab's own folder. */
  readonly boundVolumes: readonly string[];
}

export const snapshotDirectory = ({ state }: LabPaths, name: string): string => `${state}/snapshots/${name}`;

export interface SaveOptions {
  readonly lab: Lab;
  readonly client: ApiClient;
  /** Writes the store's snapshot to a file. */
  readonly saveStore: (file: string) => Promise<void>;
  /** The processes that write to volumes and nodes, parents first. */
  readonly listWriters: () => readonly number[];
}

/** Throws Error when there is one with this name. A save that fails leaves nothing. */
export async function saveSnapshot(name: string, options: SaveOptions): Promise<void> {
  const { config, paths } = options.lab;
  checkOwnStore(config);
  checkNewName(paths, name);
  const exclusively = config.backend === "process" ? whileLocked : whileFrozen;
  const create = (): Promise<void> => createSnapshot(paths, name, (draft) => writeSnapshot(draft, options));
  await exclusively({ lock: paths.hosts, list: options.listWriters }, create).catch((error: unknown) => {
    throw error instanceof FreezeBusyError ? new Error("Another snapshot of this lab is being saved. Try again when it is done.") : error;
  });
}

function checkNewName(paths: LabPaths, name: string): void {
  if (!namePattern.test(name))
    throw new Error(`Cannot name a snapshot ${JSON.stringify(name)}: must be lowercase letters, digits, dots and dashes`);
  const directory = snapshotDirectory(paths, name);
  if (existsSync(directory) && !isUnfinishedSnapshot(name, directory))
    throw new Error(`There is a snapshot ${name} already: \`lenj snapshot remove ${name}\` first, or choose another name`);
}

/** N1. `write` fills a new directory. The caller ensures that only one runs at a time. */
export async function createSnapshot(paths: LabPaths, name: string, write: (draft: string) => Promise<void>): Promise<void> {
  for (const other of namesIn(snapshotDirectory(paths, "")))
    if (isUnfinishedSnapshot(other, snapshotDirectory(paths, other))) removeOwnTree(snapshotDirectory(paths, other));
  checkNewName(paths, name);
  const draft = snapshotDirectory(paths, unfinishedSnapshot);
  try {
    mkdirSync(draft, { recursive: true, mode: 0o700 });
    await write(draft);
    renameSync(draft, snapshotDirectory(paths, name));
  } finally {
    removeOwnTree(draft);
  }
}

async function writeSnapshot(folder: string, { lab: { config, paths }, client, saveStore }: SaveOptions): Promise<void> {
  await saveStore(`${folder}/store.db`);
  // What pods wrote to volumes and nodes with a file system of their own may be in memory yet.
  if (config.nodeDiskBytes !== undefined || namesIn(`${paths.hosts}/volumes`).some((file) => file.endsWith(".disk"))) await run("sync", []);
  for (const part of ["volumes", ...nodesOf(config).flatMap((node) => [`${node.name}/kubelet`, `${node.name}/lib`, `${node.name}/system`])])
    await copyFolder(`${paths.hosts}/${part}`, `${folder}/hosts/${part}`);
  const { items } = await client.list<corev1.PersistentVolume>(resources.persistentVolumes);
  const boundVolumes = items.filter((volume) => JSON.stringify(volume.spec).includes(`"${paths.hosts}/`));
  const facts: SnapshotFacts = {
    config,
    savedAt: new Date().toISOString(),
    boundVolumes: boundVolumes.map(({ metadata }) => metadata?.name ?? ""),
  };
  writeFileSync(`${folder}/snapshot.json`, JSON.stringify(facts));
}

const hasSnapshot = (paths: LabPaths, name: string): boolean => namePattern.test(name) && isSnapshot(snapshotDirectory(paths, name));

export function listSnapshots(paths: LabPaths): { name: string; savedAt: string }[] {
  const names = namesIn(snapshotDirectory(paths, "")).filter((name) => hasSnapshot(paths, name));
  return names.map((name) => ({ name, savedAt: readFacts(paths, name).savedAt })).sort((a, b) => (a.savedAt < b.savedAt ? -1 : 1));
}

export function removeSnapshot(paths: LabPaths, name: string): void {
  readFacts(paths, name);
  // Renamed first: a half-removed snapshot must not be listed, and the next save or purge removes the rest.
  renameSync(snapshotDirectory(paths, name), snapshotDirectory(paths, `${unfinishedSnapshot}-${name}`));
  removeOwnTree(snapshotDirectory(paths, `${unfinishedSnapshot}-${name}`));
}

/** Throws Error, with the names that there are, for one that is not there. */
export function readFacts(paths: LabPaths, name: string): SnapshotFacts {
  const file = `${snapshotDirectory(paths, name)}/snapshot.json`;
  if (hasSnapshot(paths, name)) return JSON.parse(readFileSync(file, "utf8")) as SnapshotFacts;
  const names = listSnapshots(paths).map((one) => one.name);
  throw new Error(
    `No snapshot ${JSON.stringify(name)}: ${names.length === 0 ? "there is none yet" : `must be one of ${names.join(", ")}`}`,
  );
}

/** Takes a lab that is down back to a snapshot, with the configuration that it had then. */
export async function rewindState({ config, paths }: Lab, name: string): Promise<void> {
  const then = { ...withAccessOf(config, readFacts(paths, name).config), id: config.id, ports: config.ports };
  const snapshot = snapshotDirectory(paths, name);
  const rewound = `${paths.hosts}.rewound`;
  const bump = await reserveRevisions(`${snapshot}/store.db`, paths);
  finishRewind(paths);
  try {
    await layOut(snapshot, then, { target: rewound, bump });
    // Static pod manifests are the user's files, and in no snapshot.
    for (const host of namesIn(paths.hosts)) await copyFolder(`${paths.hosts}/${host}/manifests`, `${rewound}/${host}/manifests`);
    // Unpacked images are the same at any time.
    if (existsSync(`${paths.hosts}/images`)) renameSync(`${paths.hosts}/images`, `${rewound}/images`);
    renameSync(paths.hosts, `${paths.hosts}.before`);
    writeLab({ config: then, paths });
  } finally {
    finishRewind(paths);
  }
}

/** After a crash in the middle of it, too. */
export function finishRewind({ hosts }: LabPaths): void {
  if (!existsSync(hosts) && existsSync(`${hosts}.rewound`)) renameSync(`${hosts}.rewound`, hosts);
  for (const rest of [`${hosts}.rewound`, `${hosts}.before`]) removeOwnTree(rest);
}

/** Makes the state of another lab from a snapshot; it has the same authorities, so that what the cluster's objects say of them stays true. */
export async function forkState(
  { config: current, paths }: Lab,
  name: string,
  fork: { readonly id: string; readonly paths: LabPaths },
): Promise<void> {
  const { config, boundVolumes } = readFacts(paths, name);
  if (boundVolumes.length > 0)
    throw new Error(`Cannot fork ${name}: its volumes ${boundVolumes.join(", ")} are of an earlier version and bound to ${paths.hosts}`);
  const { state } = fork.paths;
  if (existsSync(`${state}/lab.json`)) throw new Error(`There is a lab in ${state} already`);
  // Nodes of other machines stay with the lab that they joined.
  const { joinAddress: _, ...own } = withAccessOf(current, config);
  const published = config.published && { published: await atFreePorts(config.published) };
  const forked = { ...own, ...published, id: fork.id };
  // A fork that was killed leaves this one directory and no lab.
  const draft = `${state}/${unfinishedFork}`;
  removeOwnTree(draft);
  const undo = createStateDirectory(state);
  try {
    for (const part of ["pki", "registry"]) await copyFolder(`${paths.state}/${part}`, `${draft}/${part}`);
    writeFileSync(`${draft}/store-founded`, "");
    await layOut(snapshotDirectory(paths, name), forked, { target: `${draft}/hosts`, bump: revisionsSkipped });
    for (const entry of namesIn(draft)) renameSync(`${draft}/${entry}`, `${state}/${entry}`);
    writeLab({ config: forked, paths: fork.paths });
    rmdirSync(draft);
  } catch (error) {
    removeOwnTree(draft);
    undo();
    throw error;
  }
}

/** The ports themselves are the first lab's, which may be up. */
async function atFreePorts(published: readonly PublishedPort[]): Promise<PublishedPort[]> {
  const servers = await Promise.all(published.map(() => listenLocally(0)));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  for (const server of servers) server.close();
  return published.map((one, position) => ({ ...one, port: ports[position] ?? one.port }));
}

async function layOut(snapshot: string, config: LabConfig, { target, bump }: { target: string; bump: number }): Promise<void> {
  await restoreMembers(`${snapshot}/store.db`, config, { target, bump });
  await copyFolder(`${snapshot}/hosts`, target);
}

/** With owners, modes and holes; where the file system can, without copying a byte. */
async function copyFolder(from: string, to: string): Promise<void> {
  if (!existsSync(from)) return;
  mkdirSync(to, { recursive: true });
  // Only labs with real nodes have files of other users, and they need these commands anyway.
  if (process.platform !== "linux" || (await tryRun("unshare", [isRoot() ? "--mount" : "--map-root-user", "true"])).code !== 0)
    return cp(from, to, { recursive: true, preserveTimestamps: true, verbatimSymlinks: true });
  // In a user namespace an ordinary user can read their files whatever the mode, as the pods that wrote them can.
  await run(...asLabRoot(["cp", "--archive", "--reflink=auto", "--one-file-system", `${from}/.`, to]));
}
