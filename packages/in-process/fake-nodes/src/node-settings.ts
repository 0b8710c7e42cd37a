// The configuration and the ports of a kubelet that has no host.
import { dnsServiceIn, labRanges } from "@lenj/base";
import { parseFlags } from "@lenj/component-base";
import { decideConfig, type KubeletConfig, type KubeletPorts, kubeletFlags, milliUnits, wholeUnits } from "@lenj/kubelet";
import type { corev1 } from "@lenj/proto/k8s";

export interface NodeSettings {
  readonly name: string;
  /** Of the node itself, primary first. */
  readonly addresses: readonly string[];
  readonly labels?: Readonly<Record<string, string>>;
  readonly taints?: readonly corev1.Taint[];
  /** As quantities: cpu, memory, pods, ephemeral-storage, and whatever else the node is to have. */
  readonly capacity: Readonly<Record<string, string>>;
  /** Where others reach the kubelet's server, if it has one. Default 10250. */
  readonly port?: number;
  /** Its Lease is renewed four times in so long. */
  readonly leaseSeconds?: number;
  /** Upstream's controller manager does not attach the volumes of Lenj's provisioner. */
  readonly skipsFolderAttach?: boolean;
}

const minute = 60_000;
/** Twice a kubelet's: it renews every 20 s, which is soon enough for those who miss it after 50 s, and half the work for a thousand nodes. */
const defaultLeaseSeconds = 80;
const defaultStorage = "100Gi";
const clusterDNSAddress = dnsServiceIn(labRanges.services);

export function configOf(options: NodeSettings): KubeletConfig {
  const { name, addresses, labels = {}, taints = [], capacity, port = 10250 } = options;
  const flags = parseFlags(kubeletFlags, [`--hostname-override=${name}`, `--node-ip=${addresses.join(",")}`, `--port=${port}`]).values;
  return {
    ...decideConfig(flags),
    clusterDNS: [clusterDNSAddress],
    nodeLabels: labels,
    taints,
    skipsFolderAttach: options.skipsFolderAttach === true,
    maxPods: wholeUnits(capacity["pods"] ?? "110"),
    // A runtime in memory reports every change, so nothing needs polling.
    syncMs: 60 * minute,
    nodeStatusUpdateMs: 5 * minute,
    nodeLeaseSeconds: options.leaseSeconds ?? defaultLeaseSeconds,
    checks: { runtimeMs: undefined, imagesMs: 5 * minute, pressureMs: undefined, leftoversMs: undefined },
  };
}

export function factsOf(options: NodeSettings): KubeletPorts["facts"] {
  const { name, addresses, capacity, port = 10250 } = options;
  const { cpu, memory, pods = "110", "ephemeral-storage": storage = defaultStorage, ...others } = capacity;
  return {
    hostname: name,
    addresses,
    milliCPU: milliUnits(cpu),
    memoryBytes: wholeUnits(memory),
    storageBytes: wholeUnits(storage),
    maxPods: wholeUnits(pods),
    reserved: { milliCPU: 0, memoryBytes: 0, storageBytes: 0 },
    others,
    system: { machineID: name, systemUUID: name, bootID: name, kernelVersion: "6.1.0", osImage: "Fake node", architecture: "amd64" },
    port,
  };
}

export const inertPorts = {
  tokens: {
    token: () => Promise.resolve(""),
    grant: () => Promise.resolve({ token: "", expirationTimestamp: "" }),
    forget: () => {},
  },
  cgroups: undefined,
  users: { rangeOf: () => Promise.resolve({ firstID: 65_536 }) },
  pullRecords: {
    begin: () => Promise.resolve(),
    wasBegun: () => Promise.resolve(false),
    end: () => Promise.resolve(),
    read: () => Promise.resolve(undefined),
    keepOnly: () => Promise.resolve(),
  },
  staticPods: { hasSynced: true, all: () => [], start: () => {} },
  nodeDNS: () => ({ servers: [], searches: [], options: [] }),
  hasAppArmor: true,
} satisfies Partial<KubeletPorts>;
