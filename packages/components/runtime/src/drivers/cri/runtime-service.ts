// The CRI RuntimeService on top of the runtime.

import { lenjVersion } from "@lenj/base/installation";
import type { RpcCall, RpcServerStream, ServerStreamHandler, UnaryHandler } from "@lenj/grpc";
import {
  CgroupDriver,
  ContainerEventType,
  type ContainerFilter,
  type ExecSyncRequest,
  type ExecSyncResponse,
  type GetEventsRequest,
  type ListContainersRequest,
  type ListPodSandboxRequest,
  type RuntimeServiceServer,
  type StatusResponse,
} from "@lenj/proto/cri";
import { RuntimeError } from "../../core/errors.js";
import { exitCodeOf } from "../../core/launch/reports.js";
import { describeLimits } from "../../core/node-limits.js";
import type { ContainerRecord, SandboxRecord } from "../../core/records.js";
import { describeExecError, refusedExecutable } from "../containers/start-errors.js";
import type { ContainerEvent } from "../environment.js";
import { LaunchError } from "../launcher/launcher.js";
import type { Runtime } from "../runtime.js";
import { timerMsMax } from "../settles-within.js";
import type { StreamingServer } from "../streaming/streaming-server.js";
import type { PodEvent } from "./encoding.js";
import { type UnaryHandlers, unary } from "./handlers.js";
import { containerState, describeContainerStatus, describeSandboxStatus, sandboxState } from "./messages.js";
import { Stats } from "./stats.js";

export const runtimeName = "lenj";
/** The most output that ExecSync returns per stream: 16 MiB, as in containerd. */
const execOutputBytesMax = 16 * 1024 * 1024;
const eventBacklogMax = 1_000;
const eventTypes = {
  created: ContainerEventType.CONTAINER_CREATED_EVENT,
  started: ContainerEventType.CONTAINER_STARTED_EVENT,
  stopped: ContainerEventType.CONTAINER_STOPPED_EVENT,
  deleted: ContainerEventType.CONTAINER_DELETED_EVENT,
} as const;

/** The unary methods and the event stream. Lists and events carry records, which the server encodes. */
type RuntimeHandlers = UnaryHandlers<RuntimeServiceServer, "getContainerEvents" | "listPodSandbox" | "listContainers"> & {
  readonly listPodSandbox: UnaryHandler<ListPodSandboxRequest, SandboxRecord[]>;
  readonly listContainers: UnaryHandler<ListContainersRequest, ContainerRecord[]>;
  readonly getContainerEvents: ServerStreamHandler<GetEventsRequest, PodEvent>;
};

export function createRuntimeService(runtime: Runtime, streaming: StreamingServer): RuntimeHandlers {
  const { logger } = runtime.environment;
  const stats = new Stats(runtime);
  const wrap = <Request, Response>(name: string, handle: (request: Request, call: RpcCall) => Promise<Response> | Response) =>
    unary<Request, Response>(logger, name, handle);
  return {
    version: wrap("Version", () => ({ version: "0.1.0", runtimeName, runtimeVersion: lenjVersion(), runtimeApiVersion: "v1" })),
    status: wrap("Status", (request) => describeRuntime(runtime, request.verbose)),
    runtimeConfig: wrap("RuntimeConfig", () => ({ linux: { cgroupDriver: CgroupDriver.CGROUPFS } })),
    updateRuntimeConfig: wrap("UpdateRuntimeConfig", async (request) => {
      const cidr = request.runtimeConfig?.networkConfig?.podCidr ?? "";
      if (cidr !== "") runtime.setPodCIDR(cidr);
      await runtime.sandboxes.stopOutsideRange();
      return {};
    }),

    runPodSandbox: wrap("RunPodSandbox", async (request) => {
      if (request.config === undefined) throw new RuntimeError("INVALID_ARGUMENT", "sandbox config must be set");
      if (request.runtimeHandler !== "" && request.runtimeHandler !== runtimeName)
        throw new RuntimeError("UNKNOWN", `failed to get sandbox runtime: no runtime for "${request.runtimeHandler}" is configured`);
      return { podSandboxId: await runtime.sandboxes.run(request.config, request.runtimeHandler) };
    }),
    stopPodSandbox: wrap("StopPodSandbox", async (request) => {
      await runtime.stopSandbox(request.podSandboxId);
      return {};
    }),
    removePodSandbox: wrap("RemovePodSandbox", async (request) => {
      await runtime.removeSandbox(request.podSandboxId);
      return {};
    }),
    podSandboxStatus: wrap("PodSandboxStatus", (request) => {
      const record = runtime.getSandbox(request.podSandboxId);
      const info: Record<string, string> = request.verbose
        ? {
            info: JSON.stringify({
              pid: record.state.name === "ready" ? record.state.pid : 0,
              cgroupPath: record.cgroupPath,
              runtimeHandler: record.runtimeHandler,
            }),
          }
        : {};
      return {
        status: describeSandboxStatus(record),
        info,
        containersStatuses: runtime.containers.inSandbox(record.id).map(describeContainerStatus),
        timestamp: BigInt(Date.now()) * 1_000_000n,
      };
    }),
    listPodSandbox: wrap("ListPodSandbox", ({ filter }) =>
      [...runtime.sandboxes.records.values()].filter(
        (record) =>
          matchesID(record.id, filter?.id) &&
          (filter?.state === undefined || filter.state.state === sandboxState(record)) &&
          matchesLabels(record.config.labels, filter?.labelSelector),
      ),
    ),
    updatePodSandboxResources: wrap("UpdatePodSandboxResources", (request) => {
      const record = runtime.getSandbox(request.podSandboxId);
      if (request.resources !== undefined) runtime.sandboxes.updateResources(record, request.resources);
      return {};
    }),

    createContainer: wrap("CreateContainer", async (request) => {
      if (request.config === undefined) throw new RuntimeError("INVALID_ARGUMENT", "container config must be set");
      return { containerId: await runtime.containers.create(runtime.getSandbox(request.podSandboxId), request.config) };
    }),
    startContainer: wrap("StartContainer", async (request) => {
      const record = runtime.containers.get(request.containerId);
      await runtime.containers.start(record.id, runtime.getSandbox(record.sandboxID));
      return {};
    }),
    stopContainer: wrap("StopContainer", async (request) => {
      if (isKnown(runtime, request.containerId)) await runtime.containers.stop(request.containerId, Number(request.timeout) * 1_000);
      return {};
    }),
    removeContainer: wrap("RemoveContainer", async (request) => {
      await runtime.removeContainer(request.containerId);
      return {};
    }),
    listContainers: wrap("ListContainers", ({ filter }) => selectContainers(runtime, filter)),
    containerStatus: wrap("ContainerStatus", (request) => {
      const record = runtime.containers.get(request.containerId);
      const info: Record<string, string> = request.verbose
        ? {
            info: JSON.stringify({
              sandboxID: record.sandboxID,
              pid: record.state.name === "running" ? record.state.pid : 0,
              cgroupPath: record.cgroupPath,
            }),
          }
        : {};
      return { status: describeContainerStatus(record), info };
    }),
    updateContainerResources: wrap("UpdateContainerResources", (request) => {
      if (request.linux !== undefined) runtime.containers.updateResources(request.containerId, request.linux);
      return {};
    }),
    reopenContainerLog: wrap("ReopenContainerLog", (request) => {
      runtime.containers.reopenLog(request.containerId);
      return {};
    }),

    execSync: wrap("ExecSync", (request) => execSync(runtime, request)),
    exec: wrap("Exec", (request) => {
      runtime.containers.execTarget(request.containerId, runtime.sandboxes.records);
      if (request.tty && request.stderr) throw new RuntimeError("INVALID_ARGUMENT", "tty and stderr cannot both be true");
      return { url: streaming.offer({ kind: "exec", request }) };
    }),
    attach: wrap("Attach", (request) => {
      const record = runtime.containers.get(request.containerId);
      if (record.state.name !== "running")
        throw new RuntimeError("UNKNOWN", `container is in CONTAINER_${record.state.name.toUpperCase()} state`);
      if (request.tty && request.stderr) throw new RuntimeError("INVALID_ARGUMENT", "tty and stderr cannot both be true");
      return { url: streaming.offer({ kind: "attach", request }) };
    }),
    portForward: wrap("PortForward", (request) => {
      const record = runtime.getSandbox(request.podSandboxId);
      if (record.state.name !== "ready") throw new RuntimeError("UNKNOWN", `sandbox container "${record.id}" is not running`);
      return { url: streaming.offer({ kind: "portForward", request }) };
    }),

    containerStats: wrap("ContainerStats", (request) => ({ stats: stats.container(runtime.containers.get(request.containerId)) })),
    listContainerStats: wrap("ListContainerStats", ({ filter }) => ({
      stats: selectContainers(runtime, {
        id: filter?.id ?? "",
        podSandboxId: filter?.podSandboxId ?? "",
        labelSelector: filter?.labelSelector ?? {},
        state: undefined,
      })
        .filter((record) => record.state.name === "running")
        .map((record) => stats.container(record)),
    })),
    podSandboxStats: wrap("PodSandboxStats", (request) => ({ stats: stats.sandbox(runtime.getSandbox(request.podSandboxId)) })),
    listPodSandboxStats: wrap("ListPodSandboxStats", ({ filter }) => ({
      stats: [...runtime.sandboxes.records.values()]
        .filter(
          (record) =>
            record.state.name === "ready" && matchesID(record.id, filter?.id) && matchesLabels(record.config.labels, filter?.labelSelector),
        )
        .map((record) => stats.sandbox(record)),
    })),
    getContainerEvents: (_, stream) => streamEvents(runtime, stream),

    checkpointContainer: wrap("CheckpointContainer", () => {
      throw new RuntimeError("UNIMPLEMENTED", "method CheckpointContainer not implemented");
    }),
    listMetricDescriptors: wrap("ListMetricDescriptors", () => ({ descriptors: [] })),
    listPodSandboxMetrics: wrap("ListPodSandboxMetrics", () => ({ podMetrics: [] })),
  };
}

function networkProblem({ environment }: Runtime): string | undefined {
  try {
    const plugins = environment.networks.current();
    if (plugins !== undefined) environment.cni.checkInstalled(plugins.list);
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}

function describeRuntime(runtime: Runtime, verbose: boolean): StatusResponse {
  const problem = networkProblem(runtime);
  return {
    status: {
      conditions: [
        { type: "RuntimeReady", status: true, reason: "", message: "" },
        problem === undefined
          ? { type: "NetworkReady", status: true, reason: "", message: "" }
          : {
              type: "NetworkReady",
              status: false,
              reason: "NetworkPluginNotReady",
              message: `Network plugin returns error: ${problem}`,
            },
        ...[runtime.environment.networks.describeSecondNetwork() ?? []].flat(),
        ...describeLimits(runtime.environment.privileges, runtime.cgroups.hasLimits),
      ],
    },
    info: verbose
      ? {
          config: JSON.stringify({
            cgroups: runtime.cgroups.kind,
            root: runtime.environment.layout.root,
            state: runtime.environment.layout.state,
          }),
        }
      : {},
    runtimeHandlers: ["", runtimeName].map((name) => ({
      name,
      features: { recursiveReadOnlyMounts: true, userNamespaces: runtime.environment.privileges.shiftsOwners },
    })),
    features: { supplementalGroupsPolicy: true },
  };
}

async function execSync(runtime: Runtime, request: ExecSyncRequest): Promise<ExecSyncResponse> {
  const program = runtime.exec(request.containerId, { argv: request.cmd, terminal: false, stdin: false });
  const output = [collect(program.stdout), collect(program.stderr)];
  const timeoutMs = Math.min(Number(request.timeout) * 1_000, timerMsMax);
  const timeoutError = (): RuntimeError =>
    new RuntimeError("DEADLINE_EXCEEDED", `failed to exec in container: timeout ${request.timeout}s exceeded: context deadline exceeded`);
  let timedOut = false;
  const timer =
    timeoutMs > 0
      ? setTimeout(() => {
          timedOut = true;
          program.kill();
        }, timeoutMs)
      : undefined;
  try {
    await program.started;
    const waitStatus = await program.exited;
    // As in containerd, the timeout is the command's alone. What it left in the background can hold its output for longer.
    clearTimeout(timer);
    await program.closed;
    if (timedOut) throw timeoutError();
    const [stdout, stderr] = output.map((one) => one.bytes());
    return { stdout: stdout as Buffer, stderr: stderr as Buffer, exitCode: exitCodeOf(waitStatus) };
  } catch (error) {
    if (timedOut) throw timeoutError();
    const refused = refusedExecutable(error);
    if (refused !== undefined) return { stdout: Buffer.alloc(0), stderr: refused.output, exitCode: refused.exitCode };
    if (error instanceof LaunchError) throw new RuntimeError("UNKNOWN", describeExecError(error, request.cmd[0] ?? ""), { cause: error });
    throw error;
  } finally {
    clearTimeout(timer);
    program.control.destroy();
  }
}

function collect(stream: NodeJS.ReadableStream): { bytes: () => Buffer } {
  const chunks: Buffer[] = [];
  let size = 0;
  stream.on("data", (chunk: Buffer) => {
    size += chunk.length;
    // Read on, so that the process can end, but keep no more.
    if (size <= execOutputBytesMax) chunks.push(chunk);
  });
  return {
    bytes: () => {
      if (size > execOutputBytesMax)
        throw new RuntimeError("RESOURCE_EXHAUSTED", `grpc: trying to send message larger than max (${size} vs. ${execOutputBytesMax})`);
      return Buffer.concat(chunks);
    },
  };
}

function streamEvents(runtime: Runtime, stream: RpcServerStream<PodEvent>): void {
  let waiting = 0;
  const describe = (event: ContainerEvent): PodEvent => ({
    event: { containerId: event.id, containerEventType: eventTypes[event.kind], createdAt: event.at },
    sandbox: runtime.sandboxes.records.get(event.sandboxID),
    containers: runtime.containers.inSandbox(event.sandboxID),
  });
  stream.onClose = runtime.onEvent((event) => {
    waiting = stream.write(describe(event)) ? 0 : waiting + 1;
    // A reader that lists again knows more than one that waits for old events.
    if (waiting > eventBacklogMax) stream.fail(new RuntimeError("RESOURCE_EXHAUSTED", "event reader is too slow"));
  });
}

function isKnown(runtime: Runtime, id: string): boolean {
  const { records } = runtime.containers;
  return records.has(id) || (id !== "" && [...records.keys()].some((known) => known.startsWith(id)));
}

function selectContainers(runtime: Runtime, filter: ContainerFilter | undefined): ContainerRecord[] {
  return [...runtime.containers.records.values()].filter(
    (record) =>
      matchesID(record.id, filter?.id) &&
      matchesID(record.sandboxID, filter?.podSandboxId) &&
      (filter?.state === undefined || filter.state.state === containerState(record)) &&
      matchesLabels(record.config.labels, filter?.labelSelector),
  );
}

function matchesID(id: string, wanted: string | undefined): boolean {
  return wanted === undefined || wanted === "" || id.startsWith(wanted);
}

function matchesLabels(labels: Readonly<Record<string, string>>, selector: Readonly<Record<string, string>> | undefined): boolean {
  for (const key in selector) if (labels[key] !== selector[key]) return false;
  return true;
}
