// Lenj's nodes and their network, in the shapes that Docker prints. Pure.

import { createHash } from "node:crypto";
import { kubernetesRelease } from "@lenj/base";
import { addressIPv6Of, addressPlan, apiserverPorts, type LabConfig, macAddressOf } from "@lenj/lab";
import type { Row } from "./templates.js";

/** A node or a container on the network. */
export interface Endpoint {
  readonly id: string;
  readonly name: string;
  readonly address: string;
}

export interface NodeIdentity extends Endpoint {
  readonly cluster: string;
  readonly ordinal: number;
  readonly isControlPlane: boolean;
  readonly lab: { readonly config: LabConfig };
  readonly createdAtMs: number;
}

export interface NodeState {
  readonly status: "created" | "running" | "paused" | "exited";
  /** 0 unless it runs. */
  readonly pid: number;
  readonly startedAtMs: number | undefined;
  readonly finishedAtMs: number | undefined;
}

export const idOf = (...parts: string[]): string => createHash("sha256").update(parts.join("/")).digest("hex");
export const networkID = idOf("network", "kind");
/** That of systemd when Docker stops a node of kind. */
const stoppedExitCode = 130;

export const imageOf = ({ lab }: NodeIdentity): string => `kindest/node:v${lab.config.kubernetesVersion ?? kubernetesRelease}.0`;
export const exitCodeOf = ({ status }: NodeState): number => (status === "exited" ? stoppedExitCode : 0);
export const isUp = ({ status }: NodeState): boolean => status === "running" || status === "paused";
export const labelsOf = ({ cluster, isControlPlane }: NodeIdentity): Row => ({
  "io.x-k8s.kind.cluster": cluster,
  "io.x-k8s.kind.role": isControlPlane ? "control-plane" : "worker",
});

/** By "PORT/PROTOCOL". */
export type PortBindings = Record<string, { readonly HostIp: string; readonly HostPort: string }[] | null>;

export function portsOf({ lab: { config }, ordinal }: NodeIdentity): PortBindings {
  const api = { listenAddress: "127.0.0.1", hostPort: config.ports.apiserver, protocol: "tcp", node: 1, nodePort: apiserverPorts.rest };
  const mappings = [...(config.kind?.portMappings ?? []), ...(config.kind?.endpoint === undefined ? [api] : [])];
  const ports: PortBindings = {};
  for (const { node, nodePort, protocol, listenAddress, hostPort } of mappings.sort((a, b) => a.nodePort - b.nodePort)) {
    const key = `${nodePort}/${protocol}`;
    if (node === ordinal) ports[key] = [...(ports[key] ?? []), { HostIp: listenAddress, HostPort: String(hostPort) }];
  }
  return ports;
}

export const formatBindings = (ports: PortBindings): (readonly [port: string, onHost: string])[] =>
  Object.entries(ports).flatMap(([port, bindings]) =>
    (bindings ?? []).map(({ HostIp, HostPort }) => [port, `${HostIp.includes(":") ? `[${HostIp}]` : HostIp}:${HostPort}`] as const),
  );

/** In the shortest form, as Docker prints it. */
const ipv6Of = (address: string): string => new URL(`http://[${addressIPv6Of(address)}]`).hostname.slice(1, -1);
const timeOf = (ms: number | undefined): string => (ms === undefined ? "0001-01-01T00:00:00Z" : new Date(ms).toISOString());
const listTimeOf = (ms: number): string => `${timeOf(ms).slice(0, 19).replace("T", " ")} +0000 UTC`;

/** Under NetworkSettings.Networks. A container that does not run has no addresses. */
export function describeEndpoint({ id, name, address }: Endpoint, isRunning: boolean): object {
  const known = <T>(value: T, otherwise: T): T => (isRunning ? value : otherwise);
  return {
    IPAMConfig: null,
    Links: null,
    Aliases: null,
    NetworkID: networkID,
    EndpointID: known(idOf("endpoint", id), ""),
    Gateway: known(addressPlan.address, ""),
    IPAddress: known(address, ""),
    MacAddress: known(macAddressOf(address), ""),
    IPPrefixLen: known(addressPlan.prefixLength, 0),
    IPv6Gateway: known(ipv6Of(addressPlan.address), ""),
    GlobalIPv6Address: known(ipv6Of(address), ""),
    GlobalIPv6PrefixLen: known(addressPlan.prefixLengthIPv6, 0),
    DNSNames: [name],
  };
}

const mountsOf = ({ lab, name }: NodeIdentity): NonNullable<LabConfig["mounts"]> =>
  (lab.config.mounts ?? []).filter(({ node = name }) => node === name);

export function describeNode(node: NodeIdentity, state: NodeState, network: string): object {
  const ports = portsOf(node);
  return {
    Id: node.id,
    Created: timeOf(node.createdAtMs),
    Path: "/sbin/init",
    Args: [],
    State: {
      Status: state.status,
      Running: isUp(state),
      Paused: state.status === "paused",
      Restarting: false,
      OOMKilled: false,
      Dead: false,
      Pid: state.pid,
      ExitCode: exitCodeOf(state),
      Error: "",
      StartedAt: timeOf(state.startedAtMs),
      FinishedAt: timeOf(state.finishedAtMs),
    },
    Image: `sha256:${idOf(imageOf(node))}`,
    Name: `/${node.name}`,
    RestartCount: 0,
    Platform: "linux",
    HostConfig: { NetworkMode: network, PortBindings: ports, Privileged: true },
    Mounts: mountsOf(node).map((one) => ({ Type: "bind", Source: one.hostPath, Destination: one.nodePath, RW: !one.readOnly })),
    Config: {
      Hostname: node.name,
      ExposedPorts: Object.fromEntries(Object.keys(ports).map((port) => [port, {}])),
      Image: imageOf(node),
      Labels: labelsOf(node),
    },
    NetworkSettings: {
      Ports: isUp(state) ? ports : {},
      // Only Docker's default network has an address here.
      IPAddress: "",
      Networks: { [network]: describeEndpoint(node, isUp(state)) },
    },
  };
}

export function describeNetwork(name: string, createdAtMs: number, endpoints: readonly Endpoint[]): object {
  const { address: gateway, prefixLength, prefixIPv6, prefixLengthIPv6 } = addressPlan;
  const describe = ({ id, name: Name, address }: Endpoint): object => ({
    Name,
    EndpointID: idOf("endpoint", id),
    MacAddress: macAddressOf(address),
    IPv4Address: `${address}/${prefixLength}`,
    IPv6Address: `${ipv6Of(address)}/${prefixLengthIPv6}`,
  });
  return {
    Name: name,
    Id: networkID,
    Created: timeOf(createdAtMs),
    Scope: "local",
    Driver: "bridge",
    EnableIPv4: true,
    EnableIPv6: true,
    IPAM: {
      Driver: "default",
      Options: {},
      Config: [
        subnetObject(`${gateway.replace(/\d+$/, "0")}/${prefixLength}`, gateway),
        subnetObject(`${prefixIPv6}/${prefixLengthIPv6}`, ipv6Of(gateway)),
      ],
    },
    Internal: false,
    Attachable: false,
    Ingress: false,
    Containers: Object.fromEntries(endpoints.map((one) => [one.id, describe(one)])),
    Options: { "com.docker.network.bridge.enable_ip_masquerade": "true", "com.docker.network.driver.mtu": "1500" },
    Labels: {},
  };
}

/** Scripts cut the subnet out of the text of this struct. */
function subnetObject(Subnet: string, Gateway: string): object {
  return Object.defineProperty({ Subnet, Gateway }, Symbol.toPrimitive, { value: () => `{${Subnet}  ${Gateway} map[]}` });
}

function describeDuration(ms: number): string {
  const [seconds, minutes, hours] = [Math.floor(ms / 1e3), Math.floor(ms / 6e4), Math.round(ms / 36e5)];
  if (seconds < 2) return seconds < 1 ? "Less than a second" : "1 second";
  if (minutes < 2) return minutes < 1 ? `${seconds} seconds` : "About a minute";
  if (minutes < 60) return `${minutes} minutes`;
  return hours === 1 ? "About an hour" : hours < 48 ? `${hours} hours` : `${Math.floor(hours / 24)} days`;
}

export function nodeRow(node: NodeIdentity, state: NodeState, network: string, isWhole: boolean, nowMs: number): Row {
  const since = (ms = node.createdAtMs): string => describeDuration(nowMs - ms);
  const up = `Up ${since(state.startedAtMs)}`;
  const exited = `Exited (${exitCodeOf(state)}) ${since(state.finishedAtMs)} ago`;
  return {
    Command: '"/sbin/init"',
    CreatedAt: listTimeOf(node.createdAtMs),
    ID: isWhole ? node.id : node.id.slice(0, 12),
    Image: imageOf(node),
    Labels: Object.entries(labelsOf(node))
      .map((pair) => pair.join("="))
      .join(),
    LocalVolumes: "0",
    Mounts: mountsOf(node)
      .map(({ hostPath }) => hostPath)
      .join(),
    Names: node.name,
    Networks: network,
    Ports: formatBindings(isUp(state) ? portsOf(node) : {})
      .map(([port, onHost]) => `${onHost}->${port}`)
      .join(", "),
    RunningFor: `${since()} ago`,
    Size: "N/A",
    State: state.status,
    Status: { created: "Created", running: up, paused: `${up} (Paused)`, exited }[state.status],
  };
}

export const networkRow = (name: string, createdAtMs: number, isWhole: boolean): Row => ({
  CreatedAt: listTimeOf(createdAtMs),
  Driver: "bridge",
  ID: isWhole ? networkID : networkID.slice(0, 12),
  IPv4: "true",
  IPv6: "true",
  Internal: "false",
  Labels: "",
  Name: name,
  Scope: "local",
});
