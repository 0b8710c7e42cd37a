// What a kubelet is assembled from: the ports of a real host (drivers/host-kubelet.ts) or of a fake node (@lenj/fake-nodes). Interfaces only.
import type { Clock, Logger, Random, TaskGroup } from "@lenj/base";
import type { ApiClient } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { ClusterView } from "./cluster-view.js";
import type { CPUManager } from "./cpu-manager/cpu-manager.js";
import type { ContainerRuntime, ImageService, RuntimeControl, RuntimeObserver } from "./cri/container-runtime.js";
import type { NodePressureOptions } from "./eviction/node-pressure.js";
import type { FindPreloaded, PullRecords, TakeRestored } from "./images/image-puller.js";
import type { MemoryManager } from "./memory-manager/memory-manager.js";
import type { NodeFacts } from "./node/core/node-status.js";
import type { NodeMeter } from "./node/node-meter.js";
import type { APIObjects, PodPorts } from "./pods/pod-ports.js";
import type { StatusReporterOptions } from "./pods/status-reporter.js";
import type { Prober } from "./probes/prober.js";
import type { SyncSystemPods } from "./system-pods/system-pods.js";

type Shared = Pick<PodPorts, "volumes" | "devices" | "files" | "tokens" | "cgroups" | "users" | "getHTTP" | "nodeDNS" | "onSynced">;

export interface KubeletPorts
  extends Shared,
    Pick<StatusReporterOptions, "onContainerEnded" | "onPodStarted">,
    Pick<NodePressureOptions, "onEvicted"> {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly view: ClusterView;
  readonly cri: ContainerRuntime & ImageService & RuntimeControl;
  readonly observer: ObservedRuntime;
  readonly objects: APIObjects;
  readonly pullRecords: PullRecords;
  /** For registries, by image, as texts of docker config files; undefined: the node has none. */
  readonly nodeCredentials?: ((image: string) => Promise<readonly string[]>) | undefined;
  /** Undefined: the node has only the images that its runtime lists. */
  readonly findPreloaded?: FindPreloaded | undefined;
  readonly takeRestored?: TakeRestored | undefined;
  /** Of which containers have a part each; undefined: as the runtime has it. */
  readonly swapBytes?: number | undefined;
  /** A container that runs out of memory loses all its processes, not only the largest. */
  readonly killsWholeOnOOM?: boolean | undefined;
  /** Undefined: all containers share all CPUs. */
  readonly cpus?: CPUManager | undefined;
  /** Undefined: the kernel decides from which memory nodes containers have their memory. */
  readonly memory?: MemoryManager | undefined;
  readonly probe: Prober;
  readonly staticPods: StaticPodSource;
  /** Undefined: the node has no system pods. */
  readonly syncSystemPods?: SyncSystemPods | undefined;
  /** The measured properties of the host. */
  readonly facts: Omit<NodeFacts, "containerRuntimeVersion" | "kubeletVersion">;
  readonly meter: NodeMeter;
  /** The kernel enforces AppArmor profiles. */
  readonly hasAppArmor: boolean;
  /** Attached volumes that pods of the node use; absent: it has none. */
  readonly attachedVolumes?: { readonly inUse: readonly string[]; onChange: () => void };
}

export interface ObservedRuntime extends RuntimeObserver {
  /** Lists all pods, then keeps observing until the tasks stop. Resolves after the first list, even if that failed. */
  start(tasks: TaskGroup, onChange: (uid: string) => void): Promise<void>;
}

export interface StaticPodSource {
  /** They were read at least once, or there are none to read. */
  readonly hasSynced: boolean;
  /** As their files have them; of one name the first counts. */
  all(): readonly corev1.Pod[];
  start(tasks: TaskGroup, handler: { onPod(pod: corev1.Pod): void; onGone(uid: string): void }): void;
}
