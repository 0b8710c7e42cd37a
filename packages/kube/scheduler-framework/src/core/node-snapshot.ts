// The nodes as one scheduling decision sees them: what each offers and what its pods take.
//
// N1. A NodeInfo's sums are those of exactly the pods in its list.
// N2. A snapshot never changes; taking a pod away for a what-if gives another NodeInfo.

import { Quantity } from "@lenj/apimachinery";
import { lastingContainers } from "@lenj/client/object-state";
import type { Emulation } from "@lenj/component-base/emulation";
import type { corev1, metav1, resourcev1, storagev1 } from "@lenj/proto/k8s";
import { NodeStats } from "./node-stats.js";
import { familyOf, PodFamilies } from "./pod-families.js";
import { addResources, noResources, type PodRequests, parseResources, podRequests, type ResourceAmounts } from "./pod-resources.js";

export interface PlacedPod {
  /** Replaced by newer versions as long as they do not differ in anything that scheduling depends on. */
  pod: corev1.Pod;
  readonly requests: PodRequests;
  readonly hostPorts: readonly HostPort[];
  /** Pods of one family are equivalent for affinity and spreading; see pod-families.ts. */
  readonly family: string;
}

export interface HostPort {
  readonly ip: string;
  readonly protocol: string;
  readonly port: number;
}

export interface NodeInfo {
  readonly node: corev1.Node;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly taints: readonly corev1.Taint[];
  readonly allocatable: ResourceAmounts;
  readonly allocatablePods: number;
  readonly pods: readonly PlacedPod[];
  readonly requested: ResourceAmounts;
  readonly scored: { readonly milliCPU: number; readonly memoryBytes: number };
  /** Bytes by image name. */
  readonly images: ReadonlyMap<string, number>;
}

export interface NodeSnapshot {
  readonly nodes: readonly NodeInfo[];
  /** Both are computed from the nodes if absent; see `familiesIn`, `nodeStatsOf`. */
  readonly families?: PodFamilies;
  readonly nodeStats?: NodeStats;
  /** Which nodes changed, for whoever remembers something of them. */
  readonly changes?: NodeChanges;
  /** Labels of namespaces, for affinity by namespace selector. */
  namespaceLabels(namespace: string): Readonly<Record<string, string>> | undefined;
  /** Pending pods that preemption nominated for a node, by that node. */
  readonly nominated?: ReadonlyMap<string, readonly PlacedPod[]>;
  /** Those of a namespace; pods of a Service are spread. */
  services?(namespace: string): readonly corev1.Service[];
  /** The selector of the workload that controls the pod, if its pods are spread. */
  ownerSelector?(pod: corev1.Pod): metav1.LabelSelector | undefined;
  /** The wall clock. Without it, nothing times out. */
  readonly nowMs?: number;
  /** Undefined: the default release and its gates. */
  readonly emulation?: Emulation | undefined;
  readonly devices?: DeviceView;
  readonly volumes?: VolumeView;
}

export interface NodeChanges {
  /** Of all changes so far. */
  readonly count: number;
  /** Names of the nodes that changed since there were `count` changes; undefined: that is forgotten. */
  since(count: number): readonly string[] | undefined;
  node(name: string): NodeInfo | undefined;
}

/** A device that a claim has, or its part of one. */
export interface DeviceUse {
  /** `driver/pool/device`. */
  readonly device: string;
  /** Only of devices that several claims may have. */
  readonly capacity?: Readonly<Record<string, unknown>>;
}

export interface DeviceView {
  claim(namespace: string, name: string): resourcev1.ResourceClaim | undefined;
  deviceClass(name: string): resourcev1.DeviceClass | undefined;
  /** The class that an extended resource stands for. */
  classOfResource(resource: string): resourcev1.DeviceClass | undefined;
  /** The claim that an earlier try made for the pod's extended resources. */
  extendedClaim(podUID: string): resourcev1.ResourceClaim | undefined;
  slices(): readonly resourcev1.ResourceSlice[];
  /** By `driver/pool/device`: nobody else gets it. */
  isInUse(device: string): boolean;
  /** What claims have, those that share a device among them. */
  uses(): readonly DeviceUse[];
  /** The claim is getting its devices right now. */
  isPending(claimUID: string): boolean;
}

export interface VolumeView {
  claim(namespace: string, name: string): corev1.PersistentVolumeClaim | undefined;
  volume(name: string): corev1.PersistentVolume | undefined;

  volumes(): readonly corev1.PersistentVolume[];
  storageClass(name: string): storagev1.StorageClass | undefined;
  /** What CSI drivers say of a node. */
  csiNode?(name: string): storagev1.CSINode | undefined;
  attachmentsOn?(node: string): readonly storagev1.VolumeAttachment[];
  csiDriver?(name: string): storagev1.CSIDriver | undefined;
  /** The storage capacity that CSI drivers report. */
  capacities?(): readonly storagev1.CSIStorageCapacity[];
}

export function hostPortsOf(pod: corev1.Pod): HostPort[] {
  return lastingContainers(pod).flatMap((container) =>
    (container.ports ?? []).flatMap((port) =>
      port.hostPort ? [{ ip: port.hostIP || "0.0.0.0", protocol: port.protocol ?? "TCP", port: port.hostPort }] : [],
    ),
  );
}

export function placePod(pod: corev1.Pod): PlacedPod {
  return { pod, requests: podRequests(pod), hostPorts: hostPortsOf(pod), family: familyOf(pod) };
}

const familiesByNodes = new WeakMap<readonly NodeInfo[], PodFamilies>();
const statsByNodes = new WeakMap<readonly NodeInfo[], NodeStats>();

export function familiesIn({ nodes, families }: NodeSnapshot): PodFamilies {
  const known = families ?? familiesByNodes.get(nodes);
  if (known !== undefined) return known;
  const labels = new Map(nodes.map((node) => [node.name, node.labels]));
  const made = new PodFamilies((name) => labels.get(name));
  for (const node of nodes) for (const placed of node.pods) made.add(placed, node.name);
  familiesByNodes.set(nodes, made);
  return made;
}

export function nodeStatsOf({ nodes, nodeStats }: NodeSnapshot): NodeStats {
  const known = nodeStats ?? statsByNodes.get(nodes);
  if (known !== undefined) return known;
  const made = new NodeStats(nodes.map(({ node }) => node));
  statsByNodes.set(nodes, made);
  return made;
}

export function createNodeInfo(node: corev1.Node, pods: readonly PlacedPod[]): NodeInfo {
  const allocatable = node.status?.allocatable;
  const images = new Map<string, number>();
  for (const image of node.status?.images ?? []) for (const name of image.names ?? []) images.set(name, image.sizeBytes ?? 0);
  return withPods(
    {
      node,
      name: node.metadata?.name ?? "",
      // "constructor" is a valid key.
      labels: Object.setPrototypeOf({ ...node.metadata?.labels }, null),
      taints: node.spec?.taints ?? [],
      allocatable: parseResources(allocatable),
      allocatablePods: Number(Quantity.parse(String(allocatable?.["pods"] ?? 0)).value()),
      images,
    },
    pods,
  );
}

/** The same node with other pods on it. */
export function withPods(node: Omit<NodeInfo, "pods" | "requested" | "scored">, pods: readonly PlacedPod[]): NodeInfo {
  let requested = noResources;
  let milliCPU = 0;
  let memoryBytes = 0;
  for (const placed of pods) {
    requested = addResources(requested, placed.requests.actual);
    milliCPU += placed.requests.scored.milliCPU;
    memoryBytes += placed.requests.scored.memoryBytes;
  }
  return { ...node, pods, requested, scored: { milliCPU, memoryBytes } };
}

/** The same node with one pod more. */
export function withPod(node: NodeInfo, placed: PlacedPod): NodeInfo {
  return { ...node, pods: [...node.pods, placed], ...sumsOf(node, placed, 1) };
}

/** The same node without one of its pods. */
export function withoutPod(node: NodeInfo, placed: PlacedPod): NodeInfo {
  return { ...node, pods: node.pods.filter((other) => other !== placed), ...sumsOf(node, placed, -1) };
}

function sumsOf({ requested, scored }: NodeInfo, { requests }: PlacedPod, sign: 1 | -1): Pick<NodeInfo, "requested" | "scored"> {
  return {
    requested: addResources(requested, requests.actual, sign),
    scored: {
      milliCPU: scored.milliCPU + sign * requests.scored.milliCPU,
      memoryBytes: scored.memoryBytes + sign * requests.scored.memoryBytes,
    },
  };
}
