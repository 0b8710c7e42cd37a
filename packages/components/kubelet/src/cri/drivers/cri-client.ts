// The Container Runtime Interface as promises over one gRPC channel to a unix socket.
//
// Owns:  the channel. Every call has a deadline and takes a signal; errors are CallErrors.
import { SystemClock } from "@lenj/base";
import {
  CallError,
  type ClientStreamOptions,
  type ConnectionOptions,
  createUnaryClient,
  openClientStream,
  type UnaryCaller,
} from "@lenj/grpc";
import * as wire from "@lenj/proto/cri";
import type { CallLimits, ContainerRuntime, ImageService, RuntimeControl } from "../container-runtime.js";
import type { Draft } from "../core/draft.js";
import { criErrorCode, criUnimplemented } from "../core/errors.js";
import { createEventDecoder, type RuntimeEvent } from "./events.js";

/** Two minutes, as upstream's --runtime-request-timeout. */
const defaultTimeoutMs = 120_000;
/** Large enough for ListContainers of a full node. Upstream: maxMsgSize. */
const maxMessageBytes = 16 * 1024 * 1024;

/** `method`: "RunPodSandbox". */
export type CallObserver = (method: string, seconds: number, error: string | undefined) => void;

/** A method as the generated service definitions have it. */
interface Method<Request, Response> {
  readonly path: string;
  readonly requestSerialize: (request: Request) => Buffer;
  readonly responseDeserialize: (bytes: Buffer) => Response;
}

const runtimeMethods = wire.RuntimeServiceService;
const imageMethods = wire.ImageServiceService;
/** The kernel reports a closed unix socket, so keepalive can be rare. Upstream's servers accept at most one PING in five minutes. */
const keepAlive = { timeMs: 600_000, timeoutMs: 60_000 };
const connectTimeoutMs = 20_000;
/** Of calls without a deadline of their own. */
const longestMs = 24 * 3_600_000;

export class CRIClient implements ContainerRuntime, ImageService, RuntimeControl {
  readonly #calls: UnaryCaller;
  readonly #connection: ConnectionOptions;
  readonly #decodeEvent = createEventDecoder();
  readonly #listSandboxes = {
    ...runtimeMethods.listPodSandbox,
    responseDeserialize: wire.createListDecoder((bytes) => wire.PodSandbox.decode(bytes)),
  };
  readonly #listContainers = {
    ...runtimeMethods.listContainers,
    responseDeserialize: wire.createListDecoder((bytes) => wire.Container.decode(bytes)),
  };

  /** `endpoint`: unix:///run/containerd/containerd.sock, or the bare path. */
  constructor(
    endpoint: string,
    readonly onCall?: CallObserver,
  ) {
    const target = `unix:${endpoint.replace(/^unix:(\/\/)?/, "")}`;
    this.#connection = { target, connectTimeoutMs, keepAlive, clock: new SystemClock() };
    this.#calls = createUnaryClient(this.#connection);
  }

  close(): void {
    this.#calls.close();
  }

  version(limits?: CallLimits): Promise<wire.VersionResponse> {
    return this.#call(runtimeMethods.version, wire.VersionRequest.fromPartial({ version: "0.1.0" }), limits);
  }

  /** How the runtime manages cgroups; undefined when it does not say, as containerd before 2.0. */
  async cgroupDriver(limits?: CallLimits): Promise<"cgroupfs" | "systemd" | undefined> {
    try {
      const request = wire.RuntimeConfigRequest.fromPartial({});
      const { linux } = await this.#call(runtimeMethods.runtimeConfig, request, limits);
      if (linux === undefined) return undefined;
      return linux.cgroupDriver === wire.CgroupDriver.SYSTEMD ? "systemd" : "cgroupfs";
    } catch (error) {
      if (criErrorCode(error) === criUnimplemented) return undefined;
      throw error;
    }
  }

  status(limits?: CallLimits): Promise<wire.StatusResponse> {
    return this.#call(runtimeMethods.status, { verbose: false }, limits);
  }

  async runPodSandbox(config: Draft<wire.PodSandboxConfig>, runtimeHandler: string, limits?: CallLimits): Promise<string> {
    const request = wire.RunPodSandboxRequest.fromPartial({ config, runtimeHandler } as never);
    // Network plugins may wait for an address: twice the usual time, as upstream.
    const response = await this.#call(runtimeMethods.runPodSandbox, request, {
      timeoutMs: defaultTimeoutMs * 2,
      ...limits,
    });
    return response.podSandboxId;
  }

  async stopPodSandbox(podSandboxId: string, limits?: CallLimits): Promise<void> {
    await this.#call(runtimeMethods.stopPodSandbox, { podSandboxId }, limits);
  }

  async removePodSandbox(podSandboxId: string, limits?: CallLimits): Promise<void> {
    await this.#call(runtimeMethods.removePodSandbox, { podSandboxId }, limits);
  }

  async podSandboxStatus(podSandboxId: string, limits?: CallLimits): Promise<wire.PodSandboxStatus | undefined> {
    return (await this.#call(runtimeMethods.podSandboxStatus, { podSandboxId, verbose: false }, limits)).status;
  }

  async listPodSandboxes(labelSelector: Readonly<Record<string, string>> = {}, limits?: CallLimits): Promise<wire.PodSandbox[]> {
    const request = wire.ListPodSandboxRequest.fromPartial({ filter: { labelSelector } });
    return await this.#call(this.#listSandboxes, request, limits);
  }

  async createContainer(
    podSandboxId: string,
    config: Draft<wire.ContainerConfig>,
    sandboxConfig: Draft<wire.PodSandboxConfig>,
    limits?: CallLimits,
  ): Promise<string> {
    const request = wire.CreateContainerRequest.fromPartial({ podSandboxId, config, sandboxConfig } as never);
    return (await this.#call(runtimeMethods.createContainer, request, limits)).containerId;
  }

  async startContainer(containerId: string, limits?: CallLimits): Promise<void> {
    await this.#call(runtimeMethods.startContainer, { containerId }, limits);
  }

  /** Resolves when the container has stopped. The deadline lies beyond the grace period. */
  async stopContainer(containerId: string, graceSeconds: number, limits?: CallLimits): Promise<void> {
    const request = { containerId, timeout: BigInt(Math.max(0, Math.floor(graceSeconds))) };
    await this.#call(runtimeMethods.stopContainer, request, {
      timeoutMs: graceSeconds * 1000 + defaultTimeoutMs,
      ...limits,
    });
  }

  async removeContainer(containerId: string, limits?: CallLimits): Promise<void> {
    await this.#call(runtimeMethods.removeContainer, { containerId }, limits);
  }

  async listContainers(labelSelector: Readonly<Record<string, string>> = {}, limits?: CallLimits): Promise<wire.Container[]> {
    const request = wire.ListContainersRequest.fromPartial({ filter: { labelSelector } });
    return await this.#call(this.#listContainers, request, limits);
  }

  async containerStatus(containerId: string, limits?: CallLimits): Promise<wire.ContainerStatus | undefined> {
    return (await this.#call(runtimeMethods.containerStatus, { containerId, verbose: false }, limits)).status;
  }

  async reopenContainerLog(containerId: string, limits?: CallLimits): Promise<void> {
    await this.#call(runtimeMethods.reopenContainerLog, { containerId }, limits);
  }

  async updateContainerResources(containerId: string, linux: Draft<wire.LinuxContainerResources>, limits?: CallLimits): Promise<void> {
    await this.#call(
      runtimeMethods.updateContainerResources,
      wire.UpdateContainerResourcesRequest.fromPartial({ containerId, linux } as never),
      limits,
    );
  }

  async updatePodSandboxResources(
    podSandboxId: string,
    resources: Draft<wire.LinuxContainerResources>,
    limits?: CallLimits,
  ): Promise<void> {
    const request = wire.UpdatePodSandboxResourcesRequest.fromPartial({ podSandboxId, resources } as never);
    await this.#call(runtimeMethods.updatePodSandboxResources, request, limits);
  }

  /** `timeoutSeconds` limits the command; the runtime then returns DEADLINE_EXCEEDED. */
  execSync(containerId: string, cmd: readonly string[], timeoutSeconds: number, limits?: CallLimits): Promise<wire.ExecSyncResponse> {
    const request = { containerId, cmd: [...cmd], timeout: BigInt(Math.ceil(timeoutSeconds)) };
    const timeoutMs = timeoutSeconds === 0 ? 0 : timeoutSeconds * 1000 + defaultTimeoutMs;
    return this.#call(runtimeMethods.execSync, request, { timeoutMs, ...limits });
  }

  async exec(request: wire.ExecRequest, limits?: CallLimits): Promise<string> {
    return (await this.#call(runtimeMethods.exec, request, limits)).url;
  }

  async attach(request: wire.AttachRequest, limits?: CallLimits): Promise<string> {
    return (await this.#call(runtimeMethods.attach, request, limits)).url;
  }

  async portForward(podSandboxId: string, port: readonly number[], limits?: CallLimits): Promise<string> {
    return (await this.#call(runtimeMethods.portForward, { podSandboxId, port: [...port] }, limits)).url;
  }

  async listPodSandboxStats(limits?: CallLimits): Promise<wire.PodSandboxStats[]> {
    return (await this.#call(runtimeMethods.listPodSandboxStats, wire.ListPodSandboxStatsRequest.fromPartial({}), limits)).stats;
  }

  async updateRuntimeConfig(podCidr: string, limits?: CallLimits): Promise<void> {
    await this.#call(
      runtimeMethods.updateRuntimeConfig,
      wire.UpdateRuntimeConfigRequest.fromPartial({ runtimeConfig: { networkConfig: { podCidr } } }),
      limits,
    );
  }

  /** Reports every change from now on. Rejects when the stream breaks, and resolves when `signal` is aborted. */
  followEvents(onEvent: (event: RuntimeEvent) => void, signal: AbortSignal): Promise<void> {
    const { path, requestSerialize } = runtimeMethods.getContainerEvents;
    return new Promise((resolve, reject) => {
      if (signal.aborted) return resolve();
      const onAbort = (): void => stream.close();
      const options: ClientStreamOptions = {
        ...this.#connection,
        path,
        request: requestSerialize({}),
        receiveBytesMax: maxMessageBytes,
        onMessage: (message) => onEvent(this.#decodeEvent(message)),
        onClose: ({ code, details }) => {
          signal.removeEventListener("abort", onAbort);
          if (code === 0 || signal.aborted) resolve();
          else reject(new CallError(code, details, false));
        },
      };
      const stream = openClientStream(options);
      signal.addEventListener("abort", onAbort, { once: true });
    });
  }

  async listImages(limits?: CallLimits): Promise<wire.Image[]> {
    return (await this.#call(imageMethods.listImages, wire.ListImagesRequest.fromPartial({}), limits)).images;
  }

  async imageStatus(image: string, limits?: CallLimits): Promise<wire.Image | undefined> {
    return (await this.#call(imageMethods.imageStatus, wire.ImageStatusRequest.fromPartial({ image: { image } }), limits)).image;
  }

  /** The ID of the pulled image. Pulls have no deadline of their own: progress is the runtime's business. */
  async pullImage(
    image: string,
    auth: Draft<wire.AuthConfig> | undefined,
    sandboxConfig: Draft<wire.PodSandboxConfig>,
    limits?: CallLimits,
  ): Promise<string> {
    const request = wire.PullImageRequest.fromPartial({ image: { image, userSpecifiedImage: image }, auth, sandboxConfig } as never);
    return (await this.#call(imageMethods.pullImage, request, { timeoutMs: 0, ...limits })).imageRef;
  }

  async removeImage(image: string, limits?: CallLimits): Promise<void> {
    await this.#call(imageMethods.removeImage, wire.RemoveImageRequest.fromPartial({ image: { image } }), limits);
  }

  async #call<Q, R>(method: Method<Q, R>, request: Q, { timeoutMs = defaultTimeoutMs, signal }: CallLimits = {}): Promise<R> {
    signal?.throwIfAborted();
    const startedMs = performance.now();
    let failure: string | undefined;
    try {
      const message = method.requestSerialize(request);
      return method.responseDeserialize(await this.#calls.call(method.path, message, { timeoutMs: timeoutMs || longestMs, signal }));
    } catch (error) {
      failure = error instanceof CallError ? error.details : String(error);
      signal?.throwIfAborted();
      throw error;
    } finally {
      this.onCall?.(method.path.slice(method.path.lastIndexOf("/") + 1), (performance.now() - startedMs) / 1000, failure);
    }
  }
}
