// Converts a kind configuration (kind.x-k8s.io/v1alpha4) to the options of an ordinary lab. Pure.
import { convertImages, convertNodes, readNodes } from "../kind/cluster-nodes.js";
import { convertClusterPatches } from "../kind/cluster-patches.js";
import { checkClusterShape } from "../kind/cluster-shape.js";
import { convertContainerdPatches } from "../kind/containerd-patches.js";
import { convertNetworking, convertPortMappings } from "../kind/networking.js";
import { type Bind, type Conversion, consume } from "./conversion.js";
import type { Mapping } from "./yaml-values.js";

const loopback = "127.0.0.1";

/** A control plane node runs the user's pods only in a cluster without workers. */
function nameOf(ordinal: number, controlPlanes: number, workers: number): string | undefined {
  const number = workers === 0 ? ordinal : ordinal - controlPlanes;
  return number > 0 ? `node-${number}` : undefined;
}

/** The lab has no node for these mounts. They act only through a component's flag, or if a worker has the same. */
function refuseUnusedMounts(path: string, binds: readonly Bind[], lab: Conversion): void {
  for (const [index, [source, target]] of binds.entries())
    if (!lab.hasFlagFor(source) && !lab.mounts.some(({ hostPath, nodePath }) => hostPath === source && nodePath === target))
      lab.refuse(`${path}.extraMounts[${index}]`, "beside workers, an ordinary lab has no control plane node, and no flag uses this mount");
}

/** `portMin` is the lowest port on which the user may listen. */
export function convertKind(cluster: Mapping, lab: Conversion, portMin: number): void {
  checkClusterShape(cluster);
  consume(true, cluster, "name");
  const nodes = readNodes(cluster, nameOf);
  lab.set("nodes", nodes.filter(({ name }) => name !== undefined).length);
  const version = convertImages(nodes, undefined, lab);
  if (version !== undefined) lab.set("kubernetes-version", version);
  convertNodes(nodes, lab);
  for (const { path, binds } of nodes)
    if (binds.some(([, target]) => /^\/var\/local-path-provisioner(\/|$)/.test(target)))
      lab.refuse(`${path}.extraMounts`, "an ordinary lab does not keep volumes in /var/local-path-provisioner");
  convertClusterPatches(cluster, nodes, { version: version ?? lab.host.defaultVersion }, lab);
  for (const { path, name, binds } of nodes) if (name === undefined) refuseUnusedMounts(path, binds, lab);
  convertContainerdPatches(cluster);
  const { isDualStack, api, dnsSearch } = convertNetworking(cluster, lab);
  if (dnsSearch !== undefined) lab.refuse("networking.dnsSearch", "the nodes of an ordinary lab have the host's search domains");
  if (isDualStack) lab.set("ip-families", "ipv4,ipv6");
  if (api.mapping.hostPort > 0) lab.set("port", api.mapping.hostPort);
  if (api.mapping.listenAddress !== loopback) lab.refuse("networking.apiServerAddress", `a lab listens on ${loopback}`);
  for (const { path, mapping } of nodes.flatMap((node) => convertPortMappings(node, loopback)))
    if (mapping.protocol === "tcp" && mapping.listenAddress === loopback) lab.addPort(path, mapping.hostPort, mapping.nodePort, portMin);
    else lab.refuse(path, `a lab publishes TCP ports on ${loopback}`);
}
