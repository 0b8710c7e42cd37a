// Node object and status from what is known of this host. Upstream: pkg/kubelet/nodestatus/setters.go, kubelet_node_status.go.
//
// N1. lastTransitionTime of a condition moves only with its status; lastHeartbeatTime moves at every report.
// N2. Pressure, once seen, is reported for the transition period after it was last seen, so that it does not flap.
// N3. A limit of the node is a condition that is False. It becomes True when the limit has gone; a node that never had it says nothing.
import { semanticEqual } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { formatKi, formatMilliCPU } from "../../cgroups/core/amount.js";

/** Measured facts of the node. */
export interface NodeFacts {
  readonly hostname: string;
  readonly addresses: readonly string[];
  readonly milliCPU: number;
  readonly memoryBytes: number;
  readonly storageBytes: number;
  readonly maxPods: number;
  readonly reserved: { readonly milliCPU: number; readonly memoryBytes: number; readonly storageBytes: number };
  /** Resources of other kinds, all of them for pods: "example.com/gpu" → "2". */
  readonly others?: Readonly<Record<string, string>>;
  /** Those of device plugins, whose unhealthy devices are not allocatable. */
  readonly devices?: Readonly<Record<"capacity" | "allocatable", Readonly<Record<string, string>>>> | undefined;
  readonly system: Pick<
    corev1.NodeSystemInfo,
    "machineID" | "systemUUID" | "bootID" | "kernelVersion" | "osImage" | "architecture" | "swap"
  >;
  /** "containerd://1.6.20". */
  readonly containerRuntimeVersion: string;
  readonly kubeletVersion: string;
  readonly port: number;
}

/** What a runtime may say that it lacks, by a condition of this type that is false. */
export const limitTypes: readonly string[] = [
  "ResourceLimitsAvailable",
  "UserIDsAvailable",
  "DeviceFilesAvailable",
  "UserNamespacesAvailable",
  "CapabilitiesAvailable",
  "SinglePodNetwork",
];

export interface NodeLimit {
  readonly type: string;
  readonly reason: string;
  readonly message: string;
}

/** What is up with the node now. */
export interface NodeHealth {
  /** Why pods cannot run, empty when they can. */
  readonly notReady: readonly string[];
  /** Features that pods lack on this node; undefined until the runtime has reported them. */
  readonly limits?: readonly NodeLimit[] | undefined;
  readonly memoryPressure: boolean;
  readonly diskPressure: boolean;
  readonly pidPressure: boolean;
  readonly images: readonly corev1.ContainerImage[];
  readonly runtimeHandlers: readonly corev1.NodeRuntimeHandler[];
  /** What the runtime can do with every handler. */
  readonly features?: corev1.NodeFeatures;
  /** Attached volumes that must stay attached: "kubernetes.io/csi/<driver>^<handle>". */
  readonly volumesInUse?: readonly string[];
}

const maxImages = 50;
const maxNamesPerImage = 5;

export function nodeLabels(facts: Pick<NodeFacts, "hostname" | "system">): Record<string, string> {
  const arch = facts.system.architecture;
  return {
    "beta.kubernetes.io/arch": arch,
    "beta.kubernetes.io/os": "linux",
    "kubernetes.io/arch": arch,
    "kubernetes.io/hostname": facts.hostname,
    "kubernetes.io/os": "linux",
  };
}

export function capacity(facts: NodeFacts): Record<string, string> {
  return {
    cpu: formatMilliCPU(facts.milliCPU),
    "ephemeral-storage": formatKi(facts.storageBytes),
    "hugepages-1Gi": "0",
    "hugepages-2Mi": "0",
    memory: formatKi(facts.memoryBytes),
    pods: String(facts.maxPods),
    ...facts.others,
    ...facts.devices?.capacity,
  };
}

export function allocatable(facts: NodeFacts): Record<string, string> {
  return {
    cpu: formatMilliCPU(Math.max(facts.milliCPU - facts.reserved.milliCPU, 0)),
    // Storage is given in bytes once something was subtracted, as upstream prints it.
    "ephemeral-storage": String(Math.max(Math.floor(facts.storageBytes / 1024) * 1024 - facts.reserved.storageBytes, 0)),
    "hugepages-1Gi": "0",
    "hugepages-2Mi": "0",
    memory: formatKi(Math.max(facts.memoryBytes - facts.reserved.memoryBytes, 0)),
    pods: String(facts.maxPods),
    ...facts.others,
    ...facts.devices?.allocatable,
  };
}

/** cpu in milli, everything else in whole units: what admission counts with. */
export function allocatableAmounts(
  facts: Pick<NodeFacts, "milliCPU" | "memoryBytes" | "storageBytes" | "maxPods" | "reserved">,
): Record<string, number> {
  return {
    cpu: Math.max(facts.milliCPU - facts.reserved.milliCPU, 0),
    memory: Math.max(facts.memoryBytes - facts.reserved.memoryBytes, 0),
    "ephemeral-storage": Math.max(facts.storageBytes - facts.reserved.storageBytes, 0),
    pods: facts.maxPods,
  };
}

export function nodeStatus(facts: NodeFacts, health: NodeHealth, current: corev1.NodeStatus, now: string): corev1.NodeStatus {
  const added = Object.fromEntries(Object.entries(current.capacity ?? {}).filter(([name]) => name.includes("/")));
  return {
    capacity: { ...added, ...capacity(facts) },
    allocatable: { ...added, ...allocatable(facts) },
    conditions: nodeConditions(health, current.conditions ?? [], now),
    addresses: [
      ...facts.addresses.map((address) => ({ type: "InternalIP" as const, address })),
      { type: "Hostname" as const, address: facts.hostname },
    ],
    daemonEndpoints: { kubeletEndpoint: { Port: facts.port } },
    nodeInfo: {
      ...facts.system,
      containerRuntimeVersion: facts.containerRuntimeVersion,
      kubeletVersion: facts.kubeletVersion,
      kubeProxyVersion: "",
      operatingSystem: "linux",
    },
    images: [...health.images]
      .sort((left, right) => (right.sizeBytes ?? 0) - (left.sizeBytes ?? 0))
      .slice(0, maxImages)
      .map((image) => ({ ...image, names: (image.names ?? []).slice(0, maxNamesPerImage) })),
    ...(health.runtimeHandlers.length > 0 ? { runtimeHandlers: [...health.runtimeHandlers] } : {}),
    // Upstream's scheduler and api-server let pods use these only on nodes that say so.
    declaredFeatures: [
      "ExtendWebSocketsToKubelet",
      "InPlacePodLevelResourcesVerticalScaling",
      "InPlacePodVerticalScalingInitContainers",
      "RestartAllContainersOnContainerExits",
    ],
    ...(health.features?.supplementalGroupsPolicy === undefined ? {} : { features: health.features }),
    // Empty where there were some: a patch leaves out what it does not name.
    ...((health.volumesInUse ?? []).length + (current.volumesInUse ?? []).length > 0 && { volumesInUse: [...(health.volumesInUse ?? [])] }),
  };
}

/** Whether extended resources were added to or removed from the node's capacity, and allocatable does not reflect that yet. */
export function hasNewResources({ capacity: all = {}, allocatable: offered = {} }: corev1.NodeStatus): boolean {
  return Object.keys({ ...all, ...offered }).some((name) => name.includes("/") && all[name] !== offered[name]);
}

/** `status` as a strategic patch of `current`. What others have added to the capacity stays theirs. */
export function statusPatch(facts: NodeFacts, status: corev1.NodeStatus, current: corev1.NodeStatus): object {
  const gone = Object.keys(current.allocatable ?? {}).map((name) => [name, null]);
  return {
    ...status,
    capacity: capacity(facts),
    allocatable: { ...Object.fromEntries(gone), ...status.allocatable },
    // They are merged by their type, and a node of two families has two of one type.
    addresses: [...(status.addresses ?? []), { $patch: "replace" }],
  };
}

type Wanted = readonly [type: string, status: boolean, whenTrue: readonly [string, string], whenFalse: readonly [string, string]];

export function nodeConditions(health: NodeHealth, current: readonly corev1.NodeCondition[], now: string): corev1.NodeCondition[] {
  const ready = health.notReady.length === 0;
  const wanted: Wanted[] = [
    [
      "MemoryPressure",
      health.memoryPressure,
      ["KubeletHasInsufficientMemory", "kubelet has insufficient memory available"],
      ["KubeletHasSufficientMemory", "kubelet has sufficient memory available"],
    ],
    [
      "DiskPressure",
      health.diskPressure,
      ["KubeletHasDiskPressure", "kubelet has disk pressure"],
      ["KubeletHasNoDiskPressure", "kubelet has no disk pressure"],
    ],
    [
      "PIDPressure",
      health.pidPressure,
      ["KubeletHasInsufficientPID", "kubelet has insufficient PID available"],
      ["KubeletHasSufficientPID", "kubelet has sufficient PID available"],
    ],
    ...limitConditions(health.limits, current),
    // Clients rely on it being the last. Source: defaultNodeStatusFuncs.
    ["Ready", ready, ["KubeletReady", "kubelet is posting ready status"], ["KubeletNotReady", notReadyText(health.notReady)]],
  ];
  return wanted.map(([type, isTrue, whenTrue, whenFalse]) => {
    const status = isTrue ? "True" : "False";
    const [reason, message] = isTrue ? whenTrue : whenFalse;
    const before = current.find((condition) => condition.type === type);
    const lastTransitionTime =
      before?.status === status && before.lastTransitionTime !== undefined && before.lastTransitionTime !== null
        ? before.lastTransitionTime
        : now;
    return { type, status, lastHeartbeatTime: now, lastTransitionTime, reason, message };
  });
}

/** N3. */
function limitConditions(limits: readonly NodeLimit[] | undefined, current: readonly corev1.NodeCondition[]): Wanted[] {
  if (limits === undefined) return [];
  return limitTypes.flatMap((type): Wanted[] => {
    const limit = limits.find((candidate) => candidate.type === type);
    if (limit === undefined && !current.some((condition) => condition.type === type)) return [];
    return [
      [
        type,
        limit === undefined,
        ["LimitLifted", "the container runtime no longer reports this limitation"],
        [limit?.reason ?? "", limit?.message ?? ""],
      ],
    ];
  });
}

function notReadyText(reasons: readonly string[]): string {
  return reasons.length === 1 ? (reasons[0] as string) : `[${reasons.join(", ")}]`;
}

/** Everything but the heartbeat times is as it was: nothing worth a report before the period is over. */
export function isSameStatus(left: corev1.NodeStatus, right: corev1.NodeStatus): boolean {
  return semanticEqual(withoutHeartbeats(left), withoutHeartbeats(right));
}

/** What a kubelet reports, in any order of conditions. */
function withoutHeartbeats({ conditions = [], ...status }: corev1.NodeStatus): object {
  const { capacity, allocatable, addresses, daemonEndpoints, nodeInfo, images, runtimeHandlers, features, volumesInUse = [] } = status;
  return {
    capacity,
    allocatable,
    addresses,
    daemonEndpoints,
    nodeInfo,
    images,
    runtimeHandlers,
    features,
    volumesInUse,
    conditions: Object.fromEntries(conditions.map(({ type, lastHeartbeatTime: _, ...condition }) => [type, condition])),
  };
}

/** Events that a change of conditions is worth: "Node n1 status is now: NodeReady". */
export function conditionEvents(before: readonly corev1.NodeCondition[], after: readonly corev1.NodeCondition[]): string[] {
  const names: Readonly<Record<string, readonly [string, string]>> = {
    Ready: ["NodeReady", "NodeNotReady"],
    MemoryPressure: ["NodeHasInsufficientMemory", "NodeHasSufficientMemory"],
    DiskPressure: ["NodeHasDiskPressure", "NodeHasNoDiskPressure"],
    PIDPressure: ["NodeHasInsufficientPID", "NodeHasSufficientPID"],
  };
  return after.flatMap((condition) => {
    const pair = names[condition.type];
    if (pair === undefined || before.find((candidate) => candidate.type === condition.type)?.status === condition.status) return [];
    return [condition.status === "True" ? pair[0] : pair[1]];
  });
}
