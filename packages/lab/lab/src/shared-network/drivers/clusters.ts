// On the host: gives a kind cluster its place on the network that a user's clusters share, and links it with the others.
//
// C1. Clusters start one at a time, up to the point where the next can see their block and their namespaces.
// C2. A rootless cluster enters the user namespace of one that runs, or of a client, because a link needs privileges in the namespaces of both ends.
// C3. Each pair of clusters has a link of its own, so none depends on a third. It ends with either of them.

import { randomBytes } from "node:crypto";
import { attempt, messageOf, withLock } from "@lenj/base";
import { makeDirectory } from "@lenj/base/durable";
import { LabChannel, supervisorMethods } from "../../api/drivers/lab-channel.js";
import { runInside } from "../../backends/namespaces/network/drivers/outside.js";
import { kindClusterNames, stateOfKindCluster, userStateDirectory } from "../../state/drivers/known-labs.js";
import { findLab, type Lab, labPaths, readLabPid, updateLab } from "../../state/drivers/lab-state.js";
import type { KindCluster } from "../../topology/config.js";
import { areConnected, blockOf, type ClusterConfig, chooseBlock, findOverlap } from "../plan.js";
import { readClients } from "./client-list.js";

export interface Cluster extends Lab {
  readonly config: ClusterConfig;
}

/** A fork or a copy of a cluster is not one of the user's clusters, and has a network of its own. */
export const isCluster = (state: string, kind: KindCluster | undefined): kind is KindCluster =>
  kind !== undefined && labPaths(stateOfKindCluster(kind.name)).state === labPaths(state).state;

const readClusters = (): Cluster[] =>
  kindClusterNames().flatMap((name) => {
    const lab = attempt(() => findLab(stateOfKindCluster(name)));
    return lab !== undefined && isCluster(lab.paths.state, lab.config.kind) ? [lab as Cluster] : [];
  });

const isRunning = (lab: Lab): boolean => readLabPid(lab) !== undefined;

export const runningClusters = (): Cluster[] => readClusters().filter(isRunning);

export const sharedClientsDirectory = (): string => `${userStateDirectory()}/kind-clients`;

/** C2. A process in the user namespace of the shared network, if there is one. */
export const findNeighbour = (): number | undefined =>
  [...runningClusters().map(readLabPid), ...readClients(sharedClientsDirectory()).values()].find((pid) => pid !== undefined);

export function withNetworkLock<T>(work: () => Promise<T>): Promise<T> {
  makeDirectory(userStateDirectory());
  return withLock(`${userStateDirectory()}/kind-network.lock`, work);
}

/** A name for both ends of a new link. */
export const newLinkName = (): string => `lenj-${randomBytes(5).toString("hex")}`;

/** For `ip -batch` at one end. `pid` is a process in the network namespace of the other. */
export const formatVeth = (name: string, pid: number): string => `link add ${name} type veth peer name ${name} netns ${pid}`;

export async function withChannel<T>({ paths }: Lab, use: (channel: LabChannel) => Promise<T>): Promise<T> {
  const channel = new LabChannel(paths);
  return await use(channel).finally(() => channel.close());
}

export interface Place {
  /** With its block. */
  readonly kind?: KindCluster;
  /** C2 */
  readonly neighbour?: number | undefined;
}

/** Calls `start`, which writes the lab and creates its namespaces. Resolves when the lab is linked with the clusters that run. */
export async function startOnSharedNetwork(
  { state, kind }: { readonly state: string; readonly kind: KindCluster | undefined },
  start: (place: Place) => Promise<Lab>,
  say: (text: string) => void,
): Promise<Lab> {
  if (!isCluster(state, kind)) return await start({});
  const { lab, running } = await withNetworkLock(async () => {
    const others = readClusters().filter(({ config }) => config.kind.name !== kind.name);
    const running = others.filter(isRunning);
    const blocksOf = (labs: readonly Lab[]): number[] => labs.map(({ config }) => blockOf(config));
    const block = chooseBlock(kind.block, blocksOf(running), blocksOf(others));
    return { lab: await start({ kind: { ...kind, block }, neighbour: findNeighbour() }), running };
  });
  const link = async (peer: Cluster): Promise<void> => {
    const name = newLinkName();
    const plug = (into: Lab, other: Lab): Promise<unknown> =>
      withChannel(into, (channel) => channel.call(supervisorMethods.addCluster, { link: name, state: other.paths.state }));
    try {
      await runInside(lab, ["ip", "-batch", "-"], formatVeth(name, readLabPid(peer) ?? 0));
      await Promise.all([plug(lab, peer), plug(peer, lab)]);
      say(`shares the nodes' network with the cluster ${peer.config.kind.name}`);
    } catch (error) {
      if (isRunning(peer)) say(`cannot reach the cluster ${peer.config.kind.name}: ${messageOf(error)}`);
    }
  };
  await Promise.all(running.map(link));
  return lab;
}

/** Routes the pods and Services of each of these running clusters to all the others, now and after later starts. */
export function connectClusters(names: readonly string[]): Promise<void> {
  return withNetworkLock(async () => {
    const all = readClusters().map((lab): Cluster => {
      const { kind } = lab.config;
      const added = names.includes(kind.name) ? names.filter((name) => name !== kind.name) : [];
      return { ...lab, config: { ...lab.config, kind: { ...kind, connectedTo: [...new Set([...(kind.connectedTo ?? []), ...added])] } } };
    });
    const named = all.filter(({ config }) => names.includes(config.kind.name));
    for (const { config } of named) {
      const overlap = findOverlap([config, ...all.map((other) => other.config).filter((other) => areConnected(config, other))]);
      if (overlap !== undefined)
        throw new Error(`Cannot connect: ${overlap}. Create each cluster with its own networking.podSubnet and networking.serviceSubnet.`);
    }
    for (const { config, paths } of named) updateLab(paths, { kind: config.kind });
    await Promise.all(
      named.map((lab) => withChannel(lab, (channel) => channel.call(supervisorMethods.routeClusters, { names: [...names] }))),
    );
  });
}
