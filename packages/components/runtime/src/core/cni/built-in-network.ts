// The built-in network as a CNI configuration, and how it stands to the other configurations of a node. Pure.
//
// I1. The configuration is one that the reference plugins can run, so that a plugin such as Multus can delegate to it.
// I2. The runtime does the work of its two plugins itself while they are unchanged. Plugins that were appended run afterwards.
// I3. A node with the built-in network and another one says so, whichever of them pods get.
import { attempt, equalJSON } from "@lenj/base";
import type { RuntimeCondition } from "@lenj/proto/cri";
import type { NetworkList, NetworkPlugin } from "./network-list.js";

export const podMTUBytes = 1500;
export const isConfiguration = (file: string): boolean => /\.(conflist|conf|json)$/.test(file);

export interface BuiltInNetwork {
  readonly name: string;
  /** Of the node's pods, one for each family. */
  readonly ranges: readonly string[];
  /** Where host-local keeps its reservations. */
  readonly dataDir: string;
}

const portmap: NetworkPlugin = { type: "portmap", capabilities: { portMappings: true } };
const defaultRouteOf = (address: string): { dst: string } => ({ dst: address.includes(":") ? "::/0" : "0.0.0.0/0" });

export function builtInListOf({ name, ranges, dataDir }: BuiltInNetwork): NetworkList {
  const ipam = { type: "host-local", dataDir, ranges: ranges.map((subnet) => [{ subnet }]), routes: ranges.map(defaultRouteOf) };
  return { cniVersion: "0.3.1", name, plugins: [{ type: "ptp", mtu: podMTUBytes, ipam }, portmap] };
}

/** I2. Undefined if the list does not begin with the built-in network. */
export function findChained({ plugins: [first, ...rest] }: NetworkList, network: BuiltInNetwork): NetworkPlugin[] | undefined {
  return equalJSON(first, builtInListOf(network).plugins[0]) ? rest.filter((plugin) => !equalJSON(plugin, portmap)) : undefined;
}

export interface BuiltInLink {
  readonly hostName: string;
  /** Path of the pod's network namespace. */
  readonly namespace: string;
  readonly addresses: readonly { readonly ip: string; readonly gateway: string }[];
}

/** What ptp would pass to the next plugin. */
export function builtInResultOf(cniVersion: string, { hostName, namespace, addresses }: BuiltInLink): object {
  return {
    cniVersion,
    interfaces: [{ name: hostName }, { name: "eth0", sandbox: namespace }],
    ips: addresses.map(({ ip, gateway }) => ({
      ...(ip.includes(":") ? { version: "6", address: `${ip}/128` } : { version: "4", address: `${ip}/32` }),
      gateway,
      interface: 1,
    })),
    routes: addresses.map(({ ip }) => defaultRouteOf(ip)),
    dns: {},
  };
}

/** False while a node has two pod networks. Lenj's kubelet shows it on its Node. */
export const singleNetworkCondition = "SinglePodNetwork";

const remedy = "To test a plugin alone, create the lab with --no-pod-network, or a kind cluster with disableDefaultCNI";
const twoNetworks = (reason: string, message: string): RuntimeCondition => ({
  type: singleNetworkCondition,
  status: false,
  reason,
  message: `${message}. ${remedy}`,
});

export const describeIgnored = (paths: readonly string[], used: string): RuntimeCondition =>
  twoNetworks("PluginIgnored", `pods do not use ${paths.join(", ")}, because ${used} comes first`);

export interface NodeNetworks {
  /** The configuration that pods get. */
  readonly chosen: { readonly path: string; readonly text: string };
  /** All in the node's own directory. */
  readonly installed: readonly string[];
  /** Undefined: the node has no built-in network. */
  readonly builtIn: { readonly path: string; readonly name: string } | undefined;
}

/** I3. A configuration that names the built-in network or its file wraps it, and is no second one. */
export function describeSecondNetwork({ chosen, installed, builtIn }: NodeNetworks): RuntimeCondition | undefined {
  const others = installed.filter((path) => path !== builtIn?.path);
  if (!others.includes(chosen.path)) return others.length === 0 ? undefined : describeIgnored(others, chosen.path);
  if (builtIn === undefined) return undefined;
  const text = attempt(() => JSON.stringify(JSON.parse(chosen.text))) ?? "";
  if (text.includes(`"name":"${builtIn.name}"`) || text.includes(builtIn.path)) return undefined;
  const message = `new pods use ${chosen.path}, but older ones keep the built-in network, and Lenj still sets routes and enforces NetworkPolicies`;
  return twoNetworks("PluginBesideBuiltIn", message);
}
