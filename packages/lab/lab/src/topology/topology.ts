// The topology of a lab: which hosts exist, at which addresses, and which processes run on them. Pure.
import { defined, formatClockSpeed, labRanges } from "@lenj/base";
import {
  apiserverAddress,
  autoscalerAddress,
  balancerAddress,
  chaosMeshAddress,
  controllerManagerAddress,
  dnsAddress,
  dnsReplicasOf,
  fakeNodesAddress,
  ordinals,
  provisionerAddress,
  schedulerAddress,
  storeAddress,
} from "./addresses.js";
import { compacted } from "./compact.js";
import { runsUpstream, withComponentSettings } from "./component-settings.js";
import type { LabConfig, LabPaths } from "./config.js";
import {
  apiserverProcess,
  autoscalerProcess,
  balancerProcess,
  chaosMeshProcess,
  controllerManagerProcess,
  dnsProcess,
  fakeNodesProcess,
  provisionerProcess,
  schedulerProcess,
  storeProcess,
} from "./control-plane.js";
import { nodeName, nodeProcesses, nodesOf } from "./nodes.js";
import type { Host, ProcessKind, ProcessSpec, Topology } from "./spec.js";

export function planTopology(config: LabConfig, paths: LabPaths): Topology {
  const { apiservers = 1, member } = config;
  const dnsReplicas = dnsReplicasOf(config);
  if (member !== undefined) {
    const node = { name: member.name, address: member.link.address };
    return { hosts: [{ ...node, kind: "node" }], processes: withLabFlags(nodeProcesses(node, config, paths), config) };
  }
  const hasProvisioner = runsUpstream(config, "controller-manager");
  const hosts: Host[] = [
    ...ordinals(config.storeReplicas).map((n) => ({ name: `store-${n}`, address: storeAddress(n), kind: "control-plane" as const })),
    ...ordinals(apiservers).map((n) => ({ name: `apiserver-${n}`, address: apiserverAddress(n), kind: "control-plane" as const })),
    ...(apiservers === 1 ? [] : [{ name: "balancer-1", address: balancerAddress, kind: "control-plane" as const }]),
    { name: "scheduler-1", address: schedulerAddress, kind: "control-plane" },
    { name: "controller-manager-1", address: controllerManagerAddress, kind: "control-plane" },
    ...ordinals(dnsReplicas).map((n) => ({ name: `dns-${n}`, address: dnsAddress(n), kind: "control-plane" as const })),
    ...nodesOf(config).map(({ name, address }) => ({ name, address, kind: "node" as const })),
    ...(config.fakeNodes === undefined
      ? []
      : [{ name: "fake-nodes", address: fakeNodesAddress, kind: "control-plane" as const, range: labRanges.fakeNodes }]),
    ...(config.nodeGroups === undefined
      ? []
      : [{ name: "node-autoscaler", address: autoscalerAddress, kind: "control-plane" as const, range: labRanges.fakeGroupNodes }]),
    ...(config.hasChaosMesh ? [{ name: "chaos-mesh", address: chaosMeshAddress, kind: "control-plane" as const }] : []),
    ...(hasProvisioner ? [{ name: "provisioner", address: provisionerAddress, kind: "control-plane" as const }] : []),
  ];
  const processes = [
    ...ordinals(config.storeReplicas).map((n) => storeProcess(n, config, paths)),
    ...ordinals(apiservers).map((n) => apiserverProcess(n, config, paths)),
    ...(apiservers === 1 ? [] : [balancerProcess(config, paths)]),
    controllerManagerProcess(config, paths),
    schedulerProcess(paths),
    ...ordinals(dnsReplicas).map((n) => dnsProcess(n, config, paths)),
    ...nodesOf(config).flatMap((node) => nodeProcesses(node, config, paths)),
    ...(config.fakeNodes === undefined ? [] : [fakeNodesProcess(config, paths)]),
    ...(config.nodeGroups === undefined ? [] : [autoscalerProcess(config.nodeGroups, paths)]),
    ...(config.hasChaosMesh ? [chaosMeshProcess(paths)] : []),
    ...(hasProvisioner ? [provisionerProcess(config, paths)] : []),
  ];
  const topology = {
    hosts: hosts.map((host) => ({ ...host, ...defined({ standsOn: nodeBelow(host, config) }) })),
    processes: withLabFlags(withComponentSettings(processes, config, paths).map(withoutCompression), config),
  };
  return config.isCompact === true ? compacted(topology) : topology;
}

/** With several control plane nodes, another one would take over whatever is not a store or an API server. */
function nodeBelow({ name, kind }: Host, config: LabConfig): string | undefined {
  if (config.kind === undefined || kind !== "control-plane") return undefined;
  const { controlPlanes } = config.kind;
  const isShared = /^(scheduler|controller-manager|dns)-/.test(name) && controlPlanes === 1;
  const ordinal = isShared ? 1 : Number(/^(?:store|apiserver)-(\d+)$/.exec(name)?.[1]);
  return ordinal <= controlPlanes ? nodeName(ordinal, config) : undefined;
}

/** A lab's clients are on its own computer, although they do not connect over loopback. The user's own gates follow, and override this. */
function withoutCompression(spec: ProcessSpec): ProcessSpec {
  if (spec.kind !== "apiserver" || spec.program !== undefined) return spec;
  return { ...spec, args: ["--feature-gates=APIResponseCompression=false", ...spec.args] };
}

const emulatingKinds: readonly ProcessKind[] = [
  "apiserver",
  "scheduler",
  "controller-manager",
  "kubelet",
  "proxy",
  "fake-nodes",
  "node-autoscaler",
  "provisioner",
];

/** Adds the lab's clock speed and Kubernetes version to Lenj's own components. */
export function withLabFlags(processes: readonly ProcessSpec[], config: Pick<LabConfig, "clock" | "kubernetesVersion">): ProcessSpec[] {
  const clock = config.clock === undefined ? [] : [`--clock-speed=${formatClockSpeed(config.clock)}`];
  const version = config.kubernetesVersion === undefined ? [] : [`--emulated-version=${config.kubernetesVersion}`];
  return processes.map((spec) =>
    spec.kind === "store" || spec.program !== undefined
      ? spec
      : { ...spec, args: [...spec.args, ...clock, ...(emulatingKinds.includes(spec.kind) ? version : [])] },
  );
}
