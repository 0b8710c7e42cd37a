// The real nodes of a lab, and the runtime, kubelet and proxy of each with their flags. Pure.
import { labRanges } from "@lenj/base";
import { keptMemory, type NodeGroup } from "@lenj/node-autoscaler/groups";
import { addressIPv6Of, addressPlan, dnsAddress, dnsAddressCount, ingressAddressesOf, nodeAddress, ordinals } from "./addresses.js";
import { routesProcessesOf } from "./component-settings.js";
import { type LabConfig, type LabPaths, resolvConfOf } from "./config.js";
import { kubeletArgsOf, realGroupsOf } from "./group-nodes.js";
import { reachesHost } from "./host-access.js";
import { clusterDomainOf, controlPlaneRole, kindNodeName } from "./kind-cluster.js";
import { rangesOf } from "./ranges.js";
import type { Host, ProcessSpec } from "./spec.js";

export const nodeName = (ordinal: number, { kind }: Pick<LabConfig, "kind"> = {}): string =>
  kind === undefined ? `node-${ordinal}` : kindNodeName(ordinal, kind);

export interface LabNode extends Pick<Host, "name" | "address"> {
  /** Absent: it is one of `--nodes`. */
  readonly group?: NodeGroup;
}

/** All that are capsules of a lab on its own machine. */
export function nodesOf(config: Pick<LabConfig, "nodes" | "nodeGroups" | "groupNodes" | "kind">): LabNode[] {
  const { nodes, nodeGroups, groupNodes = [] } = config;
  return [
    ...ordinals(nodes).map((n) => ({ name: nodeName(n, config), address: nodeAddress(n, config) })),
    ...realGroupsOf(nodeGroups).flatMap((group) =>
      groupNodes.filter((node) => node.group === group.name).map((node) => ({ ...node, group })),
    ),
  ];
}

/** The nodes on which the control plane appears to run. */
export const controlPlaneNodesOf = (config: Pick<LabConfig, "nodes" | "kind">): LabNode[] =>
  nodesOf(config).slice(0, config.kind?.controlPlanes ?? 1);

/** kind leaves the only node of a cluster without the taint. */
const isTainted = (name: string, config: LabConfig): boolean =>
  config.kind !== undefined && config.nodes > 1 && controlPlaneNodesOf(config).some((node) => node.name === name);

/** Where the embedded runtime of a node listens; inside the node's own /run. */
export const runtimeSocket = "unix:///run/lenj/runtime.sock";

/** How long pods of a node may take to end when it is shut down, and how much of it is for critical ones. */
export const shutdownSeconds = { total: 30, critical: 10 } as const;

/**
 * How long a node may be silent, and the duration of its Lease, which a kubelet renews every quarter. The rest outlasts any outage of the API
 * that the controller manager survives as the leader, so such an outage does not make a node NotReady.
 */
export const nodeGraceSeconds = 16;

export const containerdSocket = "unix:///run/containerd/containerd.sock";

export const nodeCNIDirectory = "/etc/cni/net.d";

/** Its file among a node's CNI configurations has this name, which decides the plugins that come before it. Empty: there is none. */
export const builtInNetworkOf = ({ lacksPodNetwork, kind }: LabConfig): string => (lacksPodNetwork ? "" : kind ? "kindnet" : "lenj");

const manifestsPath = "/etc/kubernetes/manifests";

export function nodeProcesses({ name, address, group }: LabNode, config: LabConfig, paths: LabPaths): ProcessSpec[] {
  const folder = `${paths.hosts}/${name}`;
  const { pods, services, dns } = rangesOf(config);
  const embedded: ProcessSpec = {
    name: `${name}/runtime`,
    kind: "runtime",
    host: name,
    health: "127.0.0.1:10351",
    args: [
      `--listen=${runtimeSocket}`,
      `--root=${folder}/runtime`,
      "--state=/run/lenj/runtime",
      `--registry-mirror=http://${addressPlan.address}:${addressPlan.registryPort}`,
      "--registry-mirror-auth",
      // Otherwise a node with egress would pull by itself what the lab does not have.
      ...(config.hasEgress === true && config.pullThrough === false
        ? [`--direct-registry=${[labRanges.hosts, addressPlan.rangeIPv6, ...pods, ...services].join()}`]
        : []),
      `--shared-image-root=${paths.hosts}/images`,
      `--cni-conf-dir=${paths.state}/cni`,
      `--node-cni-conf-dir=${nodeCNIDirectory}`,
      `--built-in-network=${builtInNetworkOf(config)}`,
      "--health-port=10351",
    ],
  };
  const kubelet: ProcessSpec = {
    name: `${name}/kubelet`,
    kind: "kubelet",
    host: name,
    health: "127.0.0.1:10248",
    args: [
      `--kubeconfig=${paths.kubeconfigs}/${name}`,
      `--hostname-override=${name}`,
      `--node-ip=${[address, ...(config.hasIPv6 === true ? [addressIPv6Of(address)] : [])].join()}`,
      "--root-dir=/var/lib/kubelet",
      `--container-runtime-endpoint=${config.containerRuntime === "embedded" ? runtimeSocket : containerdSocket}`,
      `--client-ca-file=${paths.pki}/ca.crt`,
      `--tls-cert-file=${paths.pki}/${name}.crt`,
      `--tls-private-key-file=${paths.pki}/${name}.key`,
      `--cluster-dns=${dns}`,
      `--cluster-domain=${clusterDomainOf(config)}`,
      ...(reachesHost(config) ? [`--resolv-conf=${resolvConfOf(paths)}`] : []),
      // Both are one directory, but only the node's path has the user's mounts.
      `--pod-manifest-path=${config.mounts?.some(({ nodePath }) => nodePath.startsWith(manifestsPath)) ? manifestsPath : `${folder}/manifests`}`,
      "--node-status-update-frequency=5s",
      `--node-lease-duration-seconds=${nodeGraceSeconds}`,
      `--shutdown-grace-period=${shutdownSeconds.total}s`,
      `--shutdown-grace-period-critical-pods=${shutdownSeconds.critical}s`,
      // How full the machine's own disk is, is no reason to end the lab's pods.
      `--eviction-hard=memory.available<${keptMemory}${config.nodeDiskBytes === undefined ? "" : ",nodefs.available<10%,nodefs.inodesFree<5%"}`,
      "--image-gc-high-threshold=100",
      `--preloaded-images-url=http://${addressPlan.address}:${addressPlan.registryPort}/preloaded`,
      ...(group === undefined ? [] : kubeletArgsOf(group)),
      ...(isTainted(name, config) ? [`--register-with-taints=${controlPlaneRole}=:NoSchedule`] : []),
      // Where there is no authority that a start could renew certificates with.
      ...(config.member === undefined ? [] : ["--rotate-certificates"]),
    ],
  };
  const proxy: ProcessSpec = {
    name: `${name}/proxy`,
    kind: "proxy",
    host: name,
    health: "127.0.0.1:10256",
    args: [
      `--kubeconfig=${paths.kubeconfigs}/${name}-proxy`,
      `--hostname-override=${name}`,
      `--cluster-cidr=${pods.join()}`,
      `--dns-addresses=${ordinals(dnsAddressCount).map(dnsAddress).join()}`,
      `--ingress-addresses=${[...ingressAddressesOf(config), addressPlan.gatewayRange].join()}`,
      "--healthz-bind-address=0.0.0.0:10256",
      ...(config.lacksPodNetwork ? ["--pod-network=false"] : []),
    ],
  };
  const containerd: ProcessSpec = {
    name: `${name}/runtime`,
    kind: "runtime",
    host: name,
    health: "",
    program: "containerd",
    args: [`--config=${folder}/containerd.toml`],
  };
  return [
    config.containerRuntime === "embedded" ? embedded : containerd,
    kubelet,
    ...(config.lacksServiceProxy ? routesProcessesOf(proxy, config) : [proxy]),
  ];
}

/** Each real node has a /24 of the pod network and an address in one /24 of the hosts' network. */
export const nodesMax = 250;
