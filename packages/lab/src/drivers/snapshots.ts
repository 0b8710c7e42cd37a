// Snapshots of a running lab, and labs made from them: the store's data, volumes, and what pods wrote to their node.
//
// Owns:  <state>/snapshots/<name>.
// N1. A snapshot has its name only when it is whole.
// N2. The hosts' folder is exchanged by one rename; `finishRewind` ends what a crash left between the two steps of it.
// N3. The revision goes on past everything that anybody may have seen: watchers list anew instead of waiting for a past that comes again.
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { type ApiClient, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { PublishedPort } from "../core/published-port.js";
import { type LabConfig, type LabPaths, nodesOf, ordinals, storeAddress, storePorts } from "../core/topology.js";
import type { Lab } from "./lab-state.js";
import { ownProgram } from "./own-programs.js";
import { run } from "./run.js";
import { listenLocally } from "./world.js";

/** More than a lab writes between a snapshot and the return to it. */
const revisionsSkipped = 1_000_000_000;

interface SnapshotFacts {
  readonly config: LabConfig;
  readonly savedAt: string;
  /** Volumes of earlier versions: their objects name a place in the lab's own folder. */
  readonly boundVolumes: readonly string[];
}

const folderOf = ({ state }: LabPaths, name: string): string => `${state}/snapshots/${name}`;

export interface SaveOptions {
  readonly lab: Lab;
  readonly client: ApiClient;
  /** Writes the store's snapshot to a file. */
  readonly saveStore: (file: string) => Promise<void>;
}

/** Throws Error when there is one with this name. */
export async function saveSnapshot(name: string, { lab: { config, paths }, client, saveStore }: SaveOptions): Promise<void> {
  if (!/^[a-z0-9][a-z0-9.-]{0,62}$/.test(name))
    throw new Error(`Cannot name a snapshot ${JSON.stringify(name)}: must be small letters, digits, dots and dashes`);
  const folder = folderOf(paths, name);
  if (existsSync(folder))
    throw new Error(`There is a snapshot ${name} already: \`lenj snapshot remove ${name}\` first, or choose another name`);
  const growing = `${folder}.growing`;
  rmSync(growing, { recursive: true, force: true });
  mkdirSync(growing, { recursive: true, mode: 0o700 });
  await saveStore(`${growing}/store.db`);
  // What pods wrote to volumes and nodes with a file system of their own may be in memory yet.
  if (config.nodeDiskBytes !== undefined || readdirSync(`${paths.hosts}/volumes`).some((file) => file.endsWith(".disk")))
    await run("sync", []);
  for (const part of ["volumes", ...nodesOf(config).flatMap((node) => [`${node.name}/kubelet`, `${node.name}/lib`])])
    await copyFolder(`${paths.hosts}/${part}`, `${growing}/hosts/${part}`);
  const { items } = await client.list<corev1.PersistentVolume>(resources.persistentVolumes);
  const boundVolumes = items.filter((volume) => JSON.stringify(volume.spec).includes(`"${paths.hosts}/`));
  const facts: SnapshotFacts = {
    ...{ config, savedAt: new Date().toISOString() },
    boundVolumes: boundVolumes.map(({ metadata }) => metadata?.name ?? ""),
  };
  writeFileSync(`${growing}/snapshot.json`, JSON.stringify(facts));
  renameSync(growing, folder);
}

export function listSnapshots(paths: LabPaths): { name: string; savedAt: string }[] {
  const folder = `${paths.state}/snapshots`;
  const names = existsSync(folder) ? readdirSync(folder).filter((name) => !name.endsWith(".growing")) : [];
  return names.map((name) => ({ name, savedAt: readFacts(paths, name).savedAt })).sort((a, b) => (a.savedAt < b.savedAt ? -1 : 1));
}

export function removeSnapshot(paths: LabPaths, name: string): void {
  readFacts(paths, name);
  rmSync(folderOf(paths, name), { recursive: true, force: true });
}

/** Throws Error, with the names that there are, for one that is not there. */
function readFacts(paths: LabPaths, name: string): SnapshotFacts {
  const file = `${folderOf(paths, name)}/snapshot.json`;
  if (/^[\w.-]+$/.test(name) && existsSync(file)) return JSON.parse(readFileSync(file, "utf8")) as SnapshotFacts;
  const names = listSnapshots(paths).map((one) => one.name);
  throw new Error(
    `No snapshot ${JSON.stringify(name)}: ${names.length === 0 ? "there is none yet" : `must be one of ${names.join(", ")}`}`,
  );
}

/** Takes a lab that is down back to a snapshot. Returns the configuration that it had then. */
export async function rewindHosts({ config, paths }: Lab, name: string): Promise<LabConfig> {
  const facts = readFacts(paths, name);
  const then = { ...facts.config, id: config.id, ports: config.ports };
  await layOut(folderOf(paths, name), then, paths, `${paths.hosts}.rewound`);
  // Unpacked images are the same at any time.
  if (existsSync(`${paths.hosts}/images`)) renameSync(`${paths.hosts}/images`, `${paths.hosts}.rewound/images`);
  renameSync(paths.hosts, `${paths.hosts}.before`);
  finishRewind(paths);
  return then;
}

/** After a crash in the middle of it, too. */
export function finishRewind({ hosts }: LabPaths): void {
  if (!existsSync(hosts) && existsSync(`${hosts}.rewound`)) renameSync(`${hosts}.rewound`, hosts);
  for (const rest of [`${hosts}.rewound`, `${hosts}.before`]) rmSync(rest, { recursive: true, force: true });
}

/** Makes the state of another lab from a snapshot; it has the same authorities, so that what the cluster's objects say of them stays true. */
export async function forkState({ paths }: Lab, name: string, fork: { readonly id: string; readonly paths: LabPaths }): Promise<Lab> {
  const { config, boundVolumes } = readFacts(paths, name);
  if (boundVolumes.length > 0)
    throw new Error(`Cannot fork ${name}: its volumes ${boundVolumes.join(", ")} are of an earlier version and bound to ${paths.hosts}`);
  if (existsSync(`${fork.paths.state}/lab.json`)) throw new Error(`There is a lab in ${fork.paths.state} already`);
  // Nodes of other machines stay with the lab that they joined.
  const { joinAddress: _, ...own } = config;
  const published = config.published && { published: await atFreePorts(config.published) };
  const forked = { ...own, ...published, id: fork.id };
  mkdirSync(fork.paths.state, { recursive: true, mode: 0o700 });
  for (const part of ["pki", "registry"]) await copyFolder(`${paths.state}/${part}`, `${fork.paths.state}/${part}`);
  writeFileSync(`${fork.paths.state}/store-founded`, "");
  await layOut(folderOf(paths, name), forked, fork.paths, fork.paths.hosts);
  return { config: forked, paths: fork.paths };
}

/** The ports themselves are the first lab's, which may be up. */
async function atFreePorts(published: readonly PublishedPort[]): Promise<PublishedPort[]> {
  const servers = await Promise.all(published.map(() => listenLocally(0)));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  for (const server of servers) server.close();
  return published.map((one, position) => ({ ...one, port: ports[position] ?? one.port }));
}

async function layOut(snapshot: string, config: LabConfig, paths: LabPaths, target: string): Promise<void> {
  rmSync(target, { recursive: true, force: true });
  mkdirSync(target, { recursive: true });
  const peerOf = (n: number): string => `https://${storeAddress(n)}:${storePorts.peer}`;
  const cluster = ordinals(config.storeReplicas).map((n) => `store-${n}=${peerOf(n)}`);
  for (const n of ordinals(config.storeReplicas)) {
    await run(process.execPath, [
      ...[ownProgram("store"), "restore", `${snapshot}/store.db`, `--name=store-${n}`, `--data-dir=${target}/store-${n}`],
      ...[`--initial-cluster=${cluster.join(",")}`, `--initial-cluster-token=${config.id}`, `--initial-advertise-peer-urls=${peerOf(n)}`],
      ...[`--bump-revision=${revisionsSkipped}`, "--mark-compacted"],
    ]);
  }
  await copyFolder(`${snapshot}/hosts`, target);
  mkdirSync(paths.logs, { recursive: true });
}

/** With owners, modes and holes; where the file system can, without copying a byte. */
async function copyFolder(from: string, to: string): Promise<void> {
  if (!existsSync(from)) return;
  mkdirSync(to, { recursive: true });
  await run("cp", ["--archive", "--reflink=auto", "--one-file-system", `${from}/.`, to]);
}
