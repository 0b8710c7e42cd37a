// The network of the user's kind clusters, and the containers of the real Docker that are connected to it.
import { attempt } from "@lenj/base";
import { type AttachedContainer, changeKindNetwork, freeContainerAddress, kindNetworkFile, readKindNetwork } from "@lenj/lab/drivers";
import { type CommandLine, checkFlags, DockerError, daemonError, refusal } from "../command-line.js";
import { type Container, planRun, reachablePortsOf } from "../containers.js";
import { describeEndpoint, describeNetwork, isUp, networkID } from "../objects.js";
import { findNode, isIDPrefix, type KindNode, modifiedAtMs, observeNode } from "./nodes.js";
import type { RealDocker } from "./real-docker.js";

export const networkName = (): string => process.env["KIND_EXPERIMENTAL_DOCKER_NETWORK"] || readKindNetwork().name;
export const isOwnNetwork = (given = ""): boolean => ["kind", networkName()].includes(given) || isIDPrefix(given, networkID);
export const noSuchContainer = (name: string): DockerError => daemonError(`No such container: ${name}`);

export const networkCreatedAtMs = (nodes: readonly KindNode[]): number =>
  Math.min(modifiedAtMs(kindNetworkFile()) ?? Date.now(), ...nodes.map(({ createdAtMs }) => createdAtMs));

export const findAttached = (given: string): AttachedContainer | undefined =>
  readKindNetwork().containers.find(({ id, name }) => name === given.replace(/^\//, "") || isIDPrefix(given, id));

const inspectReal = (docker: RealDocker, given: string, flags: readonly string[] = []): Container =>
  JSON.parse(docker.read(["container", "inspect", ...flags, "--", given], noSuchContainer(given)))[0];

/** Docker's own answer, with the network added. Undefined if the container is gone, or another one has its name. */
export function inspectAttached(docker: RealDocker, attached: AttachedContainer, flags: readonly string[] = []): Container | undefined {
  const container = attempt(
    () => inspectReal(docker, attached.id, flags),
    (error) => error instanceof DockerError,
  );
  if (container !== undefined) container.NetworkSettings.Networks[networkName()] = describeEndpoint(attached, container.State.Running);
  return container;
}

export async function inspectNetwork(docker: RealDocker, nodes: readonly KindNode[], given: string): Promise<object> {
  const states = await Promise.all(nodes.map(observeNode));
  const running = nodes.filter((_, at) => states[at] !== undefined && isUp(states[at]));
  const containers = readKindNetwork().containers.filter((one) => inspectAttached(docker, one)?.State.Running);
  return describeNetwork(given === "kind" ? given : networkName(), networkCreatedAtMs(nodes), [...running, ...containers]);
}

const exposeAdvice = "Pods reach only the TCP ports that it exposes or publishes, and it cannot reach the nodes.";

export async function attach(docker: RealDocker, given: string, aliases: readonly string[]): Promise<void> {
  const container = inspectReal(docker, given);
  const [id, name, ports] = [container.Id, container.Name.slice(1), reachablePortsOf(container)];
  if (ports.length === 0) throw refusal(`connecting ${name}, which serves no TCP port now, to the network ${networkName()}`, exposeAdvice);
  await changeKindNetwork((network) => {
    if (network.containers.some((one) => one.id === id))
      throw daemonError(`endpoint with name ${name} already exists in network ${networkName()}`);
    const others = network.containers.filter((one) => inspectAttached(docker, one) !== undefined);
    return { ...network, containers: [...others, { id, name, aliases, address: freeContainerAddress(others), ports }] };
  });
}

/** A container may get other ports at each start. */
export async function refreshPorts(docker: RealDocker, { id }: AttachedContainer): Promise<void> {
  const ports = reachablePortsOf(inspectReal(docker, id));
  await changeKindNetwork((network) => ({
    ...network,
    containers: network.containers.map((one) => (one.id === id ? { ...one, ports } : one)),
  }));
}

export async function connect(docker: RealDocker, nodes: readonly KindNode[], line: CommandLine): Promise<void> {
  const [network = "", given = ""] = line.operands;
  if (findNode(nodes, given) === undefined) {
    checkFlags(line, "network connect", ["ip", "ip6", "link", "link-local-ip", "driver-opt", "gw-priority"]);
    return attach(docker, given, line.flags["alias"] ?? []);
  }
  if (isOwnNetwork(network)) throw daemonError(`endpoint with name ${given} already exists in network ${network}`);
  throw refusal(`connecting a node to a second network (${network})`, "A node has one interface.");
}

export async function disconnect(nodes: readonly KindNode[], { operands: [network = "", given = ""] }: CommandLine): Promise<void> {
  const [node, attached] = [findNode(nodes, given), findAttached(given)];
  if (node !== undefined && isOwnNetwork(network))
    throw refusal(
      "`docker network disconnect` for a node",
      `To cut it off, run \`lenj --name kind-${node.cluster} partition ${node.name}\`.`,
    );
  if (attached === undefined) throw daemonError(`container ${given} is not connected to network ${network}`);
  await changeKindNetwork((now) => ({ ...now, containers: now.containers.filter(({ id }) => id !== attached.id) }));
}

/** The network is always there. Scripts create it before their first cluster. */
export function create(nodes: readonly KindNode[], line: CommandLine): void {
  if (nodes.length > 0) throw daemonError(`network with name ${line.operands[0]} already exists`);
  checkFlags(line, "network create", ["subnet", "gateway", "ip-range", "aux-address", "internal"]);
  process.stdout.write(`${networkID}\n`);
}

export async function remove(docker: RealDocker, nodes: readonly KindNode[], given: string): Promise<void> {
  if (nodes.length > 0 || readKindNetwork().containers.some((one) => inspectAttached(docker, one)?.State.Running))
    throw daemonError(`error while removing network: network ${given} id ${networkID} has active endpoints`);
  await changeKindNetwork(() => ({ name: "kind", containers: [] }));
}

/** `docker run` or `docker create`. A container for this network starts on Docker's default one, and is then connected. */
export async function runContainer(docker: RealDocker, command: string, args: readonly string[]): Promise<number> {
  const plan = planRun(args, isOwnNetwork);
  if (plan === undefined) return docker.run([command, ...args]);
  if (command !== "run" || !plan.isDetached)
    throw refusal(`\`docker ${command}\` on the network ${networkName()}, other than \`docker run --detach\``, exposeAdvice);
  const id = docker.read(["run", ...plan.args]).trim();
  await attach(docker, id, plan.aliases).catch((error: unknown) => {
    attempt(() => docker.read(["rm", "--force", id]));
    throw error;
  });
  process.stdout.write(`${id}\n`);
  return 0;
}
