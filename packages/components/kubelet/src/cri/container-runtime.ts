// What the kubelet asks of a container runtime, in the messages of the Container Runtime Interface. drivers/cri-client.ts speaks to one over its
// socket; @lenj/fake-nodes has one in memory. Errors carry gRPC codes (core/errors.ts).
import type { Draft } from "./core/draft.js";
import type { cri } from "./core/messages.js";
import type { PodRuntimeState } from "./core/runtime-state.js";

export interface CallLimits {
  readonly signal?: AbortSignal | undefined;
  readonly timeoutMs?: number;
}

/** Making and ending sandboxes and containers. */
export interface ContainerRuntime {
  /** Resolves with the sandbox's ID. `runtimeHandler`: empty for the default one. */
  runPodSandbox(config: Draft<cri.PodSandboxConfig>, runtimeHandler: string, limits?: CallLimits): Promise<string>;
  stopPodSandbox(id: string, limits?: CallLimits): Promise<void>;
  removePodSandbox(id: string, limits?: CallLimits): Promise<void>;
  /** Resolves with the container's ID. */
  createContainer(
    sandboxID: string,
    config: Draft<cri.ContainerConfig>,
    sandboxConfig: Draft<cri.PodSandboxConfig>,
    limits?: CallLimits,
  ): Promise<string>;
  startContainer(id: string, limits?: CallLimits): Promise<void>;
  /** Resolves when the container has stopped. */
  stopContainer(id: string, graceSeconds: number, limits?: CallLimits): Promise<void>;
  removeContainer(id: string, limits?: CallLimits): Promise<void>;
  updateContainerResources(id: string, resources: Draft<cri.LinuxContainerResources>, limits?: CallLimits): Promise<void>;
  updatePodSandboxResources?(id: string, resources: Draft<cri.LinuxContainerResources>, limits?: CallLimits): Promise<void>;
  /** Runs a command to its end. `timeoutSeconds` bounds it, 0 does not; then it rejects with DeadlineExceeded. */
  execSync(id: string, command: readonly string[], timeoutSeconds: number, limits?: CallLimits): Promise<CommandResult>;
}

export interface CommandResult {
  readonly stdout: Uint8Array;
  readonly stderr: Uint8Array;
  readonly exitCode: number;
}

/** The images of the node. */
export interface ImageService {
  listImages(limits?: CallLimits): Promise<readonly cri.Image[]>;
  /** Undefined: it is not here. */
  imageStatus(image: string, limits?: CallLimits): Promise<cri.Image | undefined>;
  /** The ID of the pulled image. */
  pullImage(
    image: string,
    auth: Draft<cri.AuthConfig> | undefined,
    sandboxConfig: Draft<cri.PodSandboxConfig>,
    limits?: CallLimits,
  ): Promise<string>;
  removeImage(image: string, limits?: CallLimits): Promise<void>;
}

/** Whether the runtime can work, and the range of addresses that it gives to pods. */
export interface RuntimeControl {
  version(limits?: CallLimits): Promise<cri.VersionResponse>;
  /** Undefined when the runtime does not say. */
  cgroupDriver(limits?: CallLimits): Promise<"cgroupfs" | "systemd" | undefined>;
  status(limits?: CallLimits): Promise<cri.StatusResponse>;
  updateRuntimeConfig(podCIDR: string, limits?: CallLimits): Promise<void>;
}

/** What the runtime holds of each pod. */
export interface RuntimeObserver {
  /** As it was last seen. */
  get(uid: string): PodRuntimeState | undefined;
  /** Every pod the runtime holds anything of. */
  all(): readonly PodRuntimeState[];
  /** Fetches the current state from the runtime. */
  observe(uid: string, signal?: AbortSignal): Promise<PodRuntimeState>;
  /** Monotonic time of the last complete relist; undefined before the first. */
  readonly lastListMs: number | undefined;
}
