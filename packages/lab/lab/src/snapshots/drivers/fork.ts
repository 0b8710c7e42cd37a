// Creates another lab from a snapshot.
//
// K1. The fork has the original's CAs, so that what the cluster's objects say of them stays true.
// K2. The fork writes to no file or port of the original.
import { existsSync, rmdirSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { makeDirectory, renameDurably, syncTree, writeDurably } from "@lenj/base/durable";
import { copyImages } from "@lenj/images/copy";
import { repairImages } from "@lenj/images/repair";
import { listenLocally } from "../../backends/namespaces/drivers/lab-namespaces.js";
import { type Lab, writeLab } from "../../state/drivers/lab-state.js";
import {
  createStateDirectory,
  namesIn,
  protectStateDirectory,
  removeOwnTree,
  unfinishedFork,
} from "../../state/drivers/state-directory.js";
import { revisionsSkipped } from "../../state/drivers/store-revision.js";
import type { LabPaths } from "../../topology/config.js";
import { withAccessOf } from "../../topology/host-access.js";
import { localPathMountsOf } from "../../topology/local-paths.js";
import type { PublishedPort } from "../../topology/published-port.js";
import { redirectOutputs } from "../output-paths.js";
import { copyFolder } from "./copy-folder.js";
import { copyUnpackedImages } from "./node-images.js";
import { layOut } from "./rewind.js";
import { checkSnapshot, snapshotDirectory } from "./snapshots.js";

/** Returns the component flags that got other paths (K2), each as COMPONENT:--FLAG=VALUE. */
export async function forkState(
  { config: current, paths }: Lab,
  name: string,
  fork: { readonly id: string; readonly paths: LabPaths },
): Promise<string[]> {
  const { config, boundVolumes } = await checkSnapshot(paths, name);
  if (boundVolumes.length > 0) throw new Error(`Cannot fork ${name}: its volumes ${boundVolumes.join(", ")} are bound to ${paths.hosts}`);
  const shared = localPathMountsOf(config).find(({ readOnly }) => !readOnly);
  if (shared !== undefined)
    throw new Error(`Cannot fork ${name}: its volumes are in the mounted ${shared.hostPath}, where the fork would change and delete them`);
  const { state } = fork.paths;
  if (existsSync(`${state}/lab.json`)) throw new Error(`There is a lab in ${state} already`);
  const snapshot = snapshotDirectory(paths, name);
  // Nodes of other machines stay with the lab that they joined.
  const { joinAddress: _, ...own } = withAccessOf(current, config);
  const published = config.published && { published: await atFreePorts(config.published) };
  const { components, changed } = redirectOutputs(config.components ?? {}, `${state}/component-output`);
  // The original's kubeconfig would be accepted by a fork that took its ports while it was stopped.
  const [apiserver = 0, grpc = 0, labApi = 0, ...stores] = await findFreePorts(3 + config.storeReplicas);
  const { chosen: __, ...ports } = { ...own.ports, apiserver, grpc, labApi, stores };
  const kind = own.kind && { kind: { name: own.kind.name, controlPlanes: own.kind.controlPlanes } };
  const forked = { ...own, ports, ...published, ...kind, ...(changed.length > 0 && { components }), id: fork.id };
  // A fork that was killed leaves this one directory and no lab.
  const draft = `${state}/${unfinishedFork}`;
  removeOwnTree(draft);
  const undo = createStateDirectory(state);
  try {
    protectStateDirectory(state);
    makeDirectory(draft);
    for (const part of ["pki", "registry"]) await copyFolder(`${paths.state}/${part}`, `${draft}/${part}`);
    await repairImages(`${draft}/registry`);
    await copyImages(`${snapshot}/registry`, `${draft}/registry`);
    writeDurably(`${draft}/store-founded`, "");
    if (changed.length > 0) makeDirectory(`${draft}/component-output`);
    await layOut(snapshot, forked, { target: `${draft}/hosts`, bump: revisionsSkipped });
    await copyUnpackedImages(paths.hosts, `${draft}/hosts`);
    await syncTree(draft);
    for (const entry of namesIn(draft)) renameDurably(`${draft}/${entry}`, `${state}/${entry}`);
    rmdirSync(draft);
    writeLab({ config: forked, paths: fork.paths });
    return changed;
  } catch (error) {
    removeOwnTree(draft);
    undo();
    throw error;
  }
}

/** The ports themselves are the first lab's, which may be up. */
async function atFreePorts(published: readonly PublishedPort[]): Promise<PublishedPort[]> {
  const ports = await findFreePorts(published.length);
  return published.map((one, position) => ({ ...one, port: ports[position] ?? one.port }));
}

async function findFreePorts(count: number): Promise<number[]> {
  const servers = await Promise.all(Array.from({ length: count }, () => listenLocally(0)));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  for (const server of servers) server.close();
  return ports;
}
