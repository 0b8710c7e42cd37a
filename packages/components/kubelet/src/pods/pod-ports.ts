// What pod workers need of the node: one record of ports, put together by node-pod-ports.ts. Interfaces only, so that the same workers run on a
// host, in a simulation and in a test.
import type { Clock, Logger, Random } from "@lenj/base";
import type { GroupVersionResource, KubeObject } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { CgroupDriver, CgroupSettings } from "../cgroups/core/cgroup.js";
import type { ContainerRuntime, RuntimeObserver } from "../cri/container-runtime.js";
import type { Draft } from "../cri/core/draft.js";
import type { cri } from "../cri/core/messages.js";
import type { SeccompSettings } from "../cri/core/security-context.js";
import type { DeviceEdits } from "../devices/core/edits.js";
import type { ProbeKind, ProbeVerdict } from "../probes/core/probe-worker.js";
import type { VolumeError } from "../volumes/core/volume-error.js";
import type { DownwardFacts } from "./core/env/field-ref.js";
import type { DNSSettings } from "./core/network/resolv-conf.js";
import type { UserRange } from "./core/user-range.js";

export interface PodSettings {
  readonly nodeName: string;
  /** Addresses of the node, primary first. */
  readonly nodeIPs: readonly string[];
  readonly clusterDNS: readonly string[];
  readonly clusterDomain: string;
  /** Root of the pods' log directories. */
  readonly podLogRoot: string;
  readonly podPidsMax: number | undefined;
  readonly memoryCapacityBytes: number;
  /** For containers that may swap; undefined: as the runtime has it. */
  readonly swapBytes?: number | undefined;
  /** A container that runs out of memory loses all its processes, not only the largest. */
  readonly killsWholeOnOOM?: boolean | undefined;
  readonly seccomp: SeccompSettings;
  readonly allocatable: Readonly<Record<string, string>>;
  /** Pods are synced at least this often. */
  readonly syncIntervalMs: number;
}

/** A volume as containers may mount it. */
export interface ReadyVolume {
  /** On the host. */
  readonly path: string;
  /** Containers cannot write to it, whatever their mounts say. */
  readonly isReadOnly?: boolean;
  /** A block device rather than a file system. */
  readonly isDevice?: boolean;
  /** It may grow, or change, while it is mounted. */
  readonly isAlive?: boolean;
  /** Called at each sync, for work that no container waits for. */
  readonly recheck?: (signal: AbortSignal) => Promise<void>;
  /** A group that the pod's processes get in order to use it. */
  readonly groupID?: number;
  /** Of a claim. `obstacle` says why a power-off cannot drop its unsynced writes. */
  readonly claim?: { readonly name: string; readonly isVolatile: boolean; readonly obstacle: string | undefined };
}

export interface PreparedVolumes {
  /** By volume name. */
  readonly volumes: ReadonlyMap<string, ReadyVolume>;
  /** Volumes that could not be refreshed and show what they had. */
  readonly stale: readonly VolumeError[];
}

/** Resolves when the pod may use the PersistentVolume. Rejects with the reason why it may not yet. */
export type AcquireVolume = (volume: corev1.PersistentVolume) => Promise<void>;

export interface PodVolumesPort {
  /** Makes or refreshes every volume the pod's containers mount. Rejects with VolumeError. */
  prepare(facts: DownwardFacts, signal: AbortSignal, acquire?: AcquireVolume): Promise<PreparedVolumes>;
  /** Unmounts and removes everything of a pod. */
  remove(uid: string): Promise<void>;
  /** UIDs of the pods that have something here, including orphaned ones. */
  present(): Promise<readonly string[]>;
  /** Host path that shows `subPath` of the volume at `path` to one mount of a container. */
  mountSubPath(mount: SubPathMount): Promise<string>;
  /** Text of a file in the volume at `path`; undefined: there is none. */
  readFile(path: string, file: string): Promise<string | undefined>;
}

export interface PodDevicesPort {
  /** Called when the health of a device or the amounts have changed. */
  onChange: () => void;
  /** The extended resources of device plugins. */
  amounts(): Record<"capacity" | "allocatable", Record<string, string>>;
  /** Call it before a sandbox is created. Rejects with PodRejectedError if a retry cannot help. */
  prepare(pod: corev1.Pod, signal: AbortSignal): Promise<void>;
  /** Call it before a container is created. */
  editsOf(pod: corev1.Pod, container: corev1.Container, signal: AbortSignal): Promise<DeviceEdits>;
  withHealth(pod: corev1.Pod, status: corev1.PodStatus): corev1.PodStatus;
  /** Gives back what was prepared for a pod. Rejects as long as a driver that has to do it is away. */
  release(uid: string, signal: AbortSignal): Promise<void>;
}

export interface SubPathMount {
  readonly uid: string;
  readonly path: string;
  readonly subPath: string;
  readonly volumeName: string;
  readonly containerName: string;
  /** Among the container's mounts. */
  readonly position: number;
}

export interface PodIdentity {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

/** Directories and small files of a pod, beside its volumes. Paths are the host's. */
export interface PodFiles {
  /** Makes the pod's directories, that of its logs among them. */
  prepare(pod: PodIdentity): Promise<void>;
  /** The hosts file of the node itself. */
  nodeHosts(): Promise<string>;
  /** Path of the pod's hosts file, which says `text` from now on. */
  writeHosts(uid: string, text: string): Promise<string>;
  /** Path of a fresh file for the last words of a container that is about to start. */
  makeTerminationLog(uid: string, containerName: string): Promise<string>;
  /** Image IDs by volume name. No status shows them, and a lab's snapshot needs them. */
  recordImageVolumes?(uid: string, containerName: string, ids: ReadonlyMap<string, string>): void;
  prepareLog(pod: PodIdentity, containerName: string): Promise<void>;
  /** Lets log collectors find the log of a container by its ID. */
  linkLog(pod: PodIdentity, container: { readonly name: string; readonly id: string; readonly attempt: number }): Promise<void>;
  /** Of a container that is about to be removed, with its link and what was rotated away. */
  removeLog(pod: PodIdentity, container: { readonly name: string; readonly id: string; readonly logPath: string }): Promise<void>;
  /** The names of the containers that an injected fault keeps down. */
  heldContainers?(uid: string): readonly string[];
  /** Those that such a fault has killed since the last call. */
  takeKilledContainers?(uid: string): readonly string[];
  /** Of a pod that is gone. */
  removeLogs(pod: PodIdentity): Promise<void>;
  /** Also finds those of pods that the runtime never knew. */
  removeOrphanedLogs?(isOrphan: (uid: string) => boolean): void;
}

export interface PulledImage {
  readonly id: string;
  readonly user: { readonly uid: number | undefined; readonly username: string };
}

export type ImageFailure = {
  readonly reason: "ErrImagePull" | "ImagePullBackOff" | "ErrImageNeverPull" | "InvalidImageName" | "ImageInspectError";
  readonly message: string;
  readonly retryAtMs?: number;
};

export type ImageEvents = (type: "Normal" | "Warning", reason: string, message: string) => void;

export interface PodImages {
  /** Makes the container's image present. Failures are values: they are states of the container. */
  ensure(input: {
    readonly pod: corev1.Pod;
    readonly container: corev1.Container;
    readonly sandboxConfig: Draft<cri.PodSandboxConfig>;
    readonly event: ImageEvents;
    readonly signal: AbortSignal;
  }): Promise<PulledImage | ImageFailure>;
  /** Forgets the failed pulls of a pod that is gone. */
  forget(uid: string): void;
}

export interface PodProbes {
  /** Starts the probes of a pod's containers. Running probes continue. */
  addPod(uid: string, pod: corev1.Pod): void;
  removePod(uid: string): void;
  /** Re-evaluates a pod's probes now, because its containers changed or a sync begins. */
  poke(uid: string, isNewSync?: boolean): void;
  /** The container is not probed until the result is called. */
  hold(uid: string, containerName: string): () => void;
  verdict(uid: string, containerName: string, kind: ProbeKind, containerID: string): ProbeVerdict;
}

export interface PodCgroups {
  readonly driver: CgroupDriver;
  /** The pod's cgroup path, as passed to the runtime. */
  pathOf(pod: corev1.Pod): string;
  /** Creates the pod's cgroup, sized to fit both the pod and `before`, the resources that its containers still have. */
  ensurePod(pod: corev1.Pod, pidsMax: number | undefined, before?: corev1.Pod, hasOwnCPUs?: boolean): Promise<void>;
  /** The CPU and memory settings that the kernel has for the pod's cgroup; undefined if there is none. */
  readSettings(pod: corev1.Pod): CgroupSettings | undefined;
  /** Current memory usage of the pod or of one of its containers, in bytes; 0 if it is not measured. */
  memoryInUse(pod: corev1.Pod, containerID?: string): number;
  /** Removes a pod's groups, which must hold no process any more. */
  removePod(uid: string): Promise<void>;
  /** UIDs of the pods that have a group. */
  pods(): Promise<ReadonlySet<string>>;
  /** Shares the node out among the classes by what their pods asked for. */
  updateQOS(pods: readonly corev1.Pod[]): Promise<void>;
}

export interface PodStatuses {
  /** The newest status computed here. */
  get(uid: string): corev1.PodStatus | undefined;
  /** Takes a new status; it is written in the background. */
  report(pod: corev1.Pod, status: corev1.PodStatus): void;
  /** Nothing of the pod is left here: once its status is written and it is marked for deletion, it may go. */
  onCleaned(pod: corev1.Pod): void;
  forget(uid: string): void;
}

export interface APIObjects {
  /** Undefined: there is none. Other failures reject. */
  get<T extends KubeObject>(
    gvr: GroupVersionResource,
    namespace: string | undefined,
    name: string,
    signal?: AbortSignal,
  ): Promise<T | undefined>;
  /** Name → object; missing ones are absent. While the API server fails, `pod` gets the last versions of its lifetime. */
  getAll<T extends KubeObject>(
    gvr: GroupVersionResource,
    namespace: string,
    names: Iterable<string>,
    signal?: AbortSignal,
    pod?: corev1.Pod,
  ): Promise<Map<string, T>>;
}

/** As a TokenRequest's status has it. */
export interface GrantedToken {
  readonly token: string;
  readonly expirationTimestamp: string;
}

export interface PodTokens {
  grant(pod: corev1.Pod, projection: corev1.ServiceAccountTokenProjection, signal?: AbortSignal): Promise<GrantedToken>;
  /** A token bound to the pod. */
  token(pod: corev1.Pod, projection: corev1.ServiceAccountTokenProjection, signal?: AbortSignal): Promise<string>;
  /** Forgets the tokens of a pod that is gone. */
  forget(uid: string): void;
}

export interface PodEventRecorder {
  record(pod: corev1.Pod, type: "Normal" | "Warning", reason: string, message: string, containerName?: string): void;
}

/** One GET of a hook; rejects in Go's words. A timeout of 0 is none. */
export type HookRequest = (
  action: corev1.HTTPGetAction,
  target: { readonly container: corev1.Container; readonly podIP: string },
  options: { readonly timeoutMs: number; readonly sender: "lifecycle"; readonly signal?: AbortSignal | undefined },
) => Promise<{ readonly code: number }>;

export interface PodPorts {
  readonly cri: ContainerRuntime;
  readonly observer: RuntimeObserver;
  readonly volumes: PodVolumesPort;
  /** Undefined: the node has no drivers or plugins for devices. */
  readonly devices?: PodDevicesPort | undefined;
  readonly files: PodFiles;
  readonly images: PodImages;
  readonly probes: PodProbes;
  readonly objects: APIObjects;
  readonly tokens: PodTokens;
  /** Undefined: this node manages no cgroups. */
  readonly cgroups: PodCgroups | undefined;
  /** What a container may run on, in the kernel's form. Undefined: everything. */
  readonly cpus?:
    | { cpusOf(pod: corev1.Pod, container: string): string; hasOwnCPUs(pod: corev1.Pod, container?: string): boolean }
    | undefined;
  readonly memory?: { nodesOf(pod: corev1.Pod, container: string): readonly number[] | undefined } | undefined;
  /** Users of a pod's own. Rejects when all ranges are taken. */
  readonly users: { rangeOf(uid: string): Promise<UserRange> };
  readonly events: PodEventRecorder;
  readonly reporter: PodStatuses;
  readonly getHTTP: HookRequest;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly settings: PodSettings;
  /** "containerd", "lenj": scheme of container IDs. */
  readonly runtimeName: () => string;
  readonly nodeDNS: () => DNSSettings | undefined;
  readonly services: () => readonly corev1.Service[];
  /** Why pods cannot have a network now; undefined: they can. */
  readonly networkProblem: () => string | undefined;
  /** How a CNI plugin of the node conflicts with the built-in network. Undefined: none does. */
  readonly secondNetwork?: () => string | undefined;
  /** Why the runtime has no cgroups for limits, so that it ignores those of CPU and samples memory. Undefined: it has them. */
  readonly limitsProblem?: () => string | undefined;
  /** Called after each sync or termination step of a pod. */
  readonly onSynced?: (operation: "sync" | "kill", seconds: number) => void;
  /** What the runtime can do with this handler. */
  readonly runtimeFeatures: (handler: string | undefined) => corev1.NodeRuntimeHandlerFeatures;
  /** Runtime handler of a RuntimeClass; undefined: no such class. */
  readonly runtimeHandler: (className: string | undefined) => string | undefined;
}
