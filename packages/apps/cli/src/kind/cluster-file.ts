// Converts a kind configuration (kind.x-k8s.io/v1alpha4) to the options of a lab that looks like the cluster kind would create. Pure.
//
// As in every conversion, what is converted is deleted from the document, and the rest is reported.
import { isIP } from "node:net";
import { posix } from "node:path";
import { parseUserFile } from "@lenj/apimachinery/yaml";
import { apiserverPorts, type KindCluster, kindNodeName, type NodeMount, type PortMapping } from "@lenj/lab";
import { readComponents } from "../lab-file/components.js";
import { Conversion, consume, remainingPaths } from "../lab-file/conversion.js";
import { checkNode } from "../lab-file/kind.js";
import { bindOf } from "../lab-file/kubeadm-patches.js";
import { isScalar, type Mapping, mappingOf, mappingsOf, meaningOf, numberOf, textOf } from "../lab-file/yaml-values.js";
import type { UpFlags } from "../up-options.js";
import { releaseOf, versionRange } from "../version-options.js";
import { type ClusterNode, convertClusterPatches, convertServiceAccountKeys } from "./cluster-patches.js";
import { checkClusterShape } from "./cluster-shape.js";
import { convertContainerdPatches } from "./containerd-patches.js";

export interface ClusterRequest {
  /** These two override the file. */
  readonly name?: string | undefined;
  readonly image?: string | undefined;
  /** The lowest port on which the user may listen. */
  readonly portMin: number;
  hasFlag(component: string, flag: string): boolean;
  /** The host's path of a node's /var/log. */
  logDirectoryOf(cluster: string, node: string): string;
}

export interface ConvertedCluster {
  /** Paths may be relative. If `kind.endpoint` has the port 0, so has the last port mapping. */
  readonly flags: UpFlags & { readonly kind: KindCluster };
  /** The settings that have no effect. */
  readonly ignored: readonly string[];
}

const apiVersion = "kind.x-k8s.io/v1alpha4";
/** A node's name is also its host name. */
const nodeNameLengthMax = 63;
const apiserversMax = 5;

/** What kind's own programs on a node read or write, and Lenj's do not. Each path ends with a slash. */
const unusedPaths: readonly (readonly [RegExp, string])[] = [
  [/^\/(var\/local-path-provisioner|opt\/local-path-provisioner)\//, "volumes are kept in the lab, and are deleted with it"],
  [/^\/var\/lib\/(etcd|containerd)\//, "the store and images are kept in the lab, and are deleted with it"],
  [
    /^\/(etc\/(containerd|ssl\/certs)|usr(\/local)?\/share\/ca-certificates|var\/lib\/kubelet\/config\.json|root\/\.docker)\//,
    "images are pulled with the host's settings",
  ],
  [/^\/etc\/resolv\.conf\//, "for pods, name the file in resolvConf of a KubeletConfiguration"],
  [
    /^\/etc\/kubernetes\/(pki\/((front-proxy-)?ca|sa|apiserver)\.\w+\/|pki\/$|[\w-]+\.conf\/|$)/,
    "the lab has its own keys and kubeconfigs",
  ],
  [/^\/(etc\/(cni|systemd|sysctl\.d|default\/kubelet)|kind|var\/lib\/kubelet\/config\.yaml)\//, "Lenj's nodes do not read it"],
];

/** Undefined is kind's default configuration. Throws Error for what kind refuses, and for a cluster that Lenj cannot be. */
export function convertClusterFile(text: string | undefined, request: ClusterRequest): ConvertedCluster {
  const { cluster, unread } = text === undefined ? { cluster: {}, unread: [] } : parseClusterFile(text);
  const name = request.name || textOf(cluster["name"]) || "kind";
  if (!/^[a-z0-9.-]+$/.test(name)) throw new Error(`'${name}' is not a valid cluster name, cluster names must match \`^[a-z0-9.-]+$\``);
  const nodes = readNodes(cluster, name);
  const controlPlanes = nodes.filter(({ isControlPlane }) => isControlPlane).length;
  const lab = new Conversion({ isRoot: false, hasFlag: request.hasFlag });
  lab.setControlPlane(controlPlanes);
  const kubernetesVersion = readVersion(nodes, request.image, lab);
  const honoured = convertServiceAccountKeys(nodes[0]?.fields ?? {}, lab);
  const { certSANs, ...settings } = convertClusterPatches(cluster, nodes, lab, (node) => request.logDirectoryOf(name, node));
  convertContainerdPatches(cluster);
  for (const node of nodes) convertLabels(node, lab);
  const mount = nodes.flatMap((node) => convertMounts(node, honoured, lab));
  const portMappings = nodes.flatMap((node) => convertPortMappings(node, request.portMin, lab));
  const networking = mappingOf(cluster["networking"]);
  const isDualStack = convertNetworking(networking);
  const api = readAPIAddress(networking);
  const isOwnListener = api.listenAddress === "127.0.0.1";
  consume(true, cluster, "name");
  const kind: KindCluster = {
    name,
    controlPlanes,
    ...settings,
    portMappings: [...portMappings, ...(isOwnListener ? [] : [api])],
    certSANs: [...certSANs, ...(isOwnListener ? [] : [api.listenAddress])],
    ...(!isOwnListener && { endpoint: `${isIP(api.listenAddress) === 6 ? `[${api.listenAddress}]` : api.listenAddress}:${api.hostPort}` }),
  };
  const flags = {
    kind,
    nodes: nodes.length,
    apiservers: controlPlanes,
    storeReplicas: Number(lab.options["store-replicas"]),
    port: isOwnListener ? api.hostPort : 0,
    mount,
    components: readComponents(lab.options["components"]),
    ...(kubernetesVersion !== undefined && { kubernetesVersion }),
    ...(isDualStack && { ipFamilies: ["ipv4", "ipv6"] as const }),
  };
  return { flags, ignored: [...remainingPaths(cluster), ...lab.partlyIgnored, ...unread] };
}

function parseClusterFile(text: string): { cluster: Mapping; unread: string[] } {
  const [first, ...others] = parseUserFile(text, { asTyped: true });
  const { apiVersion: version, kind, ...cluster } = mappingOf(first?.value);
  if (version !== apiVersion) throw new Error(`unknown apiVersion: ${textOf(version)} (must be ${apiVersion})`);
  if (kind !== "Cluster") throw new Error(`unknown kind ${textOf(kind)} for apiVersion: ${apiVersion}`);
  if (first?.duplicates[0] !== undefined) throw new Error(first.duplicates[0]);
  checkClusterShape(cluster);
  return { cluster, unread: others.map(({ line }) => `the document at line ${line}`) };
}

function readNodes(cluster: Mapping, name: string): ClusterNode[] {
  const listed = mappingsOf(cluster["nodes"]);
  const all: Mapping[] = listed.length === 0 ? [{}] : listed;
  for (const [index, node] of all.entries()) checkNode(node, `nodes[${index}]`);
  const workers = all.filter(({ role }) => role === "worker");
  const controlPlanes = all.length - workers.length;
  if (controlPlanes === 0) throw new Error("must have at least one control-plane node");
  if (controlPlanes > apiserversMax) throw new Error(`it has ${controlPlanes} control-plane nodes, and Lenj supports ${apiserversMax}`);
  return [...all.filter((node) => !workers.includes(node)), ...workers].map((fields, index) => {
    const node = kindNodeName(index + 1, { name, controlPlanes });
    if (node.length > nodeNameLengthMax || !/^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$/.test(node))
      throw new Error(`the node name ${node} must be a host name of at most ${nodeNameLengthMax} characters. Choose another cluster name.`);
    consume(true, fields, "role");
    return { fields, name: node, path: `nodes[${all.indexOf(fields)}]`, ordinal: index + 1, isControlPlane: index < controlPlanes };
  });
}

/** Only the tag of a node image matters. */
function readVersion(nodes: readonly ClusterNode[], override: string | undefined, lab: Conversion): string | undefined {
  const images = override ? [override] : nodes.flatMap(({ fields }) => textOf(fields["image"]) || []);
  if (!override && images.length > 0 && images.length < nodes.length)
    lab.partlyIgnored.push(`the default image of nodes that name none (all nodes have the version of ${images[0]})`);
  for (const { fields } of nodes) consume(true, fields, "image");
  const releases = images.map((image) => {
    const release = releaseOf(/:([^:/@]+)(@|$)/.exec(image)?.[1] ?? "");
    if (release !== undefined) return release;
    const advice = override ? "Choose such a tag, or leave --image out" : "Change it, or override it with --image";
    throw new Error(`Lenj emulates Kubernetes ${versionRange}, and the tag of the node image ${image} names none of these. ${advice}.`);
  });
  if (new Set(releases).size > 1)
    throw new Error(`all nodes must have one version, but the images name ${[...new Set(releases)].join(" and ")}`);
  return releases[0];
}

function convertLabels({ fields, name }: ClusterNode, lab: Conversion): void {
  const labels = mappingOf(fields["labels"]);
  for (const [key, given] of Object.entries(labels)) {
    const value = given ?? "";
    consume(isScalar(value) && lab.addFlag(`${name}/kubelet`, "node-labels", `${key}=${value}`), labels, key);
  }
}

function convertMounts({ fields, name, path }: ClusterNode, honoured: readonly string[], lab: Conversion): NodeMount[] {
  return mappingsOf(fields["extraMounts"]).map((mount, index) => {
    const [hostPath, nodePath] = bindOf(mount, "containerPath");
    if (hostPath === "" || !nodePath.startsWith("/"))
      throw new Error(`${path}.extraMounts[${index}] needs a hostPath and an absolute containerPath`);
    const reason = unusedPaths.find(([pattern]) => pattern.test(posix.normalize(`${nodePath}/`)))?.[1];
    if (reason !== undefined && !honoured.includes(nodePath))
      lab.partlyIgnored.push(`${path}.extraMounts[${index}] (${nodePath} is mounted, but has no effect by itself: ${reason})`);
    const readOnly = meaningOf(mount["readOnly"]) === true;
    consume(true, mount, "hostPath", "containerPath", "readOnly");
    consume(meaningOf(mount["selinuxRelabel"]) === false, mount, "selinuxRelabel");
    consume(["", "None"].includes(textOf(mount["propagation"])), mount, "propagation");
    return { hostPath, nodePath, readOnly, node: name };
  });
}

/** 0 and -1 ask for any free port. */
function readPort(from: Mapping, key: string, path: string, min = -1): number {
  const port = numberOf(from[key] ?? "0");
  if (!Number.isInteger(port) || port < min || port > 65_535) throw new Error(`${path}.${key}: invalid port number: ${from[key] ?? 0}`);
  return Math.max(port, 0);
}

function readAddress(from: Mapping, key: string, path: string, byDefault: string): string {
  const address = textOf(from[key]) || byDefault;
  if (isIP(address) === 0) throw new Error(`${path}.${key}: invalid listen address: ${address}`);
  return address;
}

function convertPortMappings({ fields, ordinal, path: nodePath }: ClusterNode, portMin: number, lab: Conversion): PortMapping[] {
  return mappingsOf(fields["extraPortMappings"]).flatMap((mapping, index) => {
    const path = `${nodePath}.extraPortMappings[${index}]`;
    const [hostPort, port] = [readPort(mapping, "hostPort", path), readPort(mapping, "containerPort", path, 1)];
    const listenAddress = readAddress(mapping, "listenAddress", path, "0.0.0.0");
    const protocol = textOf(mapping["protocol"]).toLowerCase() || "tcp";
    consume(true, mapping, "hostPort", "containerPort", "listenAddress", "protocol");
    const isAllowed = hostPort === 0 || hostPort >= portMin;
    if (isAllowed && (protocol === "tcp" || protocol === "udp"))
      return { listenAddress, hostPort, protocol, node: ordinal, nodePort: port };
    const sysctl = `without root, port ${hostPort} needs \`sudo sysctl -w net.ipv4.ip_unprivileged_port_start=${hostPort}\``;
    lab.partlyIgnored.push(`${path} (${isAllowed ? "only TCP and UDP are supported" : sysctl})`);
    return [];
  });
}

/** Returns whether the cluster has both IP families. */
function convertNetworking(networking: Mapping): boolean {
  const family = textOf(networking["ipFamily"]) || "ipv4";
  if (family === "ipv6") throw new Error("Lenj does not support IPv6-only clusters. Use `ipFamily: dual`.");
  if (family !== "ipv4" && family !== "dual") throw new Error(`invalid ipFamily: ${family}`);
  const sameAsLenj = {
    ipFamily: [family],
    podSubnet: ["10.244.0.0/16", "10.244.0.0/16,fd00:10:244::/56"],
    serviceSubnet: ["10.96.0.0/16", "10.96.0.0/16,fd00:10:96::/112"],
    // The first is kind's default. Services behave alike in both.
    kubeProxyMode: ["iptables", "nftables"],
    disableDefaultCNI: [false],
  };
  for (const [key, values] of Object.entries(sameAsLenj))
    consume(
      ["", ...values].some((value) => value === meaningOf(networking[key])),
      networking,
      key,
    );
  return family === "dual";
}

function readAPIAddress(networking: Mapping): PortMapping {
  const listenAddress = readAddress(networking, "apiServerAddress", "networking", "127.0.0.1");
  const hostPort = readPort(networking, "apiServerPort", "networking");
  consume(true, networking, "apiServerAddress", "apiServerPort");
  return { listenAddress, hostPort, protocol: "tcp", node: 1, nodePort: apiserverPorts.rest };
}
