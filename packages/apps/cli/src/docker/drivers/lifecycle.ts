// `docker stop`, `kill`, `start`, `restart`, `pause` and `unpause` for a node, as faults of its lab.
import { type LabClient, planTopology } from "@lenj/lab";
import { readLabPid, withLab } from "@lenj/lab/drivers";
import { openCluster } from "../../kind/drivers/clusters.js";
import { daemonError } from "../command-line.js";
import { isUp } from "../objects.js";
import { type KindNode, observeNode } from "./nodes.js";

/** The control plane's components that stand on the node. */
function processesOf({ lab: { config, paths }, name }: KindNode): string[] {
  const { hosts, processes } = planTopology(config, paths);
  return processes.flatMap((spec) => (hosts.some((host) => host.name === spec.host && host.standsOn === name) ? spec.name : []));
}

async function clear(client: LabClient, node: KindNode, types: readonly string[]): Promise<void> {
  const targets = [node.name, ...processesOf(node)];
  const ids = (await client.faults()).flatMap(({ id, fault }) => (types.includes(fault.type) && targets.includes(fault.target) ? id : []));
  if (ids.length > 0) await client.clear({ ids });
}

async function stop(node: KindNode): Promise<void> {
  if (!isUp(await observeNode(node))) return;
  await withLab(node.lab, async (client) => {
    await clear(client, node, ["pause"]);
    // A container's writes are in the host's cache, and outlive it.
    await client.inject({ type: "power-off", target: node.name, keepCache: true });
  });
}

async function kill(node: KindNode): Promise<void> {
  if (!isUp(await observeNode(node))) throw daemonError(`cannot kill container: ${node.name}: container ${node.id} is not running`);
  await stop(node);
}

async function start(node: KindNode): Promise<void> {
  const { status } = await observeNode(node);
  if (status === "paused") throw daemonError("cannot start a paused container, try unpause instead");
  if (status === "running") return;
  const lab = readLabPid(node.lab) === undefined ? await openCluster(node.cluster, `No such container: ${node.name}`, () => {}) : node.lab;
  await withLab(lab, (client) => clear(client, node, ["power-off"]));
}

async function restart(node: KindNode): Promise<void> {
  await stop(node);
  await start(node);
}

async function pause(node: KindNode): Promise<void> {
  const { status } = await observeNode(node);
  if (status !== "running") throw daemonError(`container ${node.id} is ${status === "paused" ? "already paused" : "not running"}`);
  await withLab(node.lab, async (client) => {
    for (const target of [node.name, ...processesOf(node)]) await client.inject({ type: "pause", target });
  });
}

async function unpause(node: KindNode): Promise<void> {
  if ((await observeNode(node)).status !== "paused") throw daemonError(`Container ${node.id} is not paused`);
  await withLab(node.lab, (client) => clear(client, node, ["pause"]));
}

export const lifecycle: Readonly<Record<string, (node: KindNode) => Promise<void>>> = { stop, kill, start, restart, pause, unpause };
