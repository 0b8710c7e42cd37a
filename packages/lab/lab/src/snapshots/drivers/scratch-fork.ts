// A fork for work that must leave the original as it is, such as an exploration.
//
// X1. Nothing that runs in it can write to a file of the original, or to a directory that the original shares with the host.
// X2. It has a copy of its files from before its first start, so a rewind needs no snapshot, and has nothing to check or convert.
import { makeDirectory, readStateFile, syncTree } from "@lenj/base/durable";
import { copyImages } from "@lenj/images/copy";
import { type Lab, labIdentity, labPaths, readLab, writeLab } from "../../state/drivers/lab-state.js";
import { ownedObjectsIn } from "../../state/drivers/owned-objects.js";
import { namesIn, removeOwnTree } from "../../state/drivers/state-directory.js";
import { runsEtcd } from "../../topology/component-settings.js";
import type { LabConfig } from "../../topology/config.js";
import { nodesOf } from "../../topology/nodes.js";
import { findMovedStore } from "../../topology/replaced-wiring.js";
import { copyFolder } from "./copy-folder.js";
import { forkState } from "./fork.js";
import { holdNodeImages } from "./node-images.js";

/** Two directories. */
export interface ScratchFork {
  readonly state: string;
  readonly template: string;
}

/** X1. Why the lab can have no such fork, and what to do. */
export function findForkObstacle({ config, paths }: Lab): string | undefined {
  const otherLab = "Use another lab, such as one from `lenj --name trial up`";
  if (config.containers !== undefined) return `Docker can run only one Compose lab at a time. ${otherLab}, with \`--backend namespaces\``;
  if (runsEtcd(config)) return `its store is etcd, which Lenj cannot copy. ${otherLab}`;
  const moved = findMovedStore(config.components);
  if (moved !== undefined) return `it keeps its objects elsewhere (${moved}). ${otherLab}`;
  const joined = Object.keys(readStateFile<object>(`${paths.state}/machines.json`, "Delete it.") ?? {});
  if (joined.length > 0) return `it has nodes on other hosts (${joined.join(", ")}). ${otherLab}`;
  if (config.backend === "process") return undefined;
  if (!config.isolateNodes)
    return "its nodes share the host's directories, to which the fork's pods could write. Run `lenj down` and `lenj up --isolate-nodes`";
  const mount = config.mounts?.find(({ readOnly }) => !readOnly);
  if (mount === undefined) return undefined;
  const remedy =
    mount.node === undefined
      ? `Run \`lenj down\`, and \`lenj up\` with \`--mount ${mount.hostPath}:${mount.nodePath}:ro\` or \`--mount none\``
      : "Create the cluster with `readOnly: true` for that entry of extraMounts";
  return `the fork's pods could write to the mounted ${mount.hostPath}. ${remedy}`;
}

/** Creates a stopped lab in `state` from the snapshot. X2: `template` is a new directory, and gets what `rewindScratchFork` needs. */
export async function createScratchFork(origin: Lab, name: string, { state, template }: ScratchFork): Promise<void> {
  await forkState(origin, name, { id: labIdentity(state), paths: labPaths(state) });
  const { config, paths } = readLab(state);
  // Static pod manifests are in no snapshot.
  for (const { name } of nodesOf(config)) await copyFolder(`${origin.paths.hosts}/${name}/manifests`, `${paths.hosts}/${name}/manifests`);
  await holdNodeImages(paths.hosts, name);
  writeLab({ config, paths: { ...paths, state: template } });
  await copyImages(`${paths.state}/registry`, `${template}/registry`);
  await copyParts(paths.hosts, `${template}/hosts`);
}

/** The fork must be stopped, in order or not. Its resource versions go back too, because no client outlasts an attempt. */
export async function rewindScratchFork({ state, template }: ScratchFork): Promise<void> {
  const { config, paths } = readLab(state);
  for (const part of partsOf(paths.hosts)) removeOwnTree(`${paths.hosts}/${part}`);
  ownedObjectsIn(paths.state).write([]);
  await copyParts(`${template}/hosts`, paths.hosts);
  await copyImages(`${template}/registry`, `${paths.state}/registry`);
  writeLab({ config: { ...(readStateFile<LabConfig>(`${template}/lab.json`, "") ?? config), ports: config.ports }, paths });
}

/** Unpacked images are the same at any time. */
const partsOf = (hosts: string): string[] => namesIn(hosts).filter((name) => name !== "images" && !name.startsWith("."));

/** The copy is synced, so that the kernel does not write it out during an attempt. */
async function copyParts(from: string, to: string): Promise<void> {
  makeDirectory(to);
  for (const part of partsOf(from)) await copyFolder(`${from}/${part}`, `${to}/${part}`);
  await Promise.all(partsOf(to).map((part) => syncTree(`${to}/${part}`)));
}
