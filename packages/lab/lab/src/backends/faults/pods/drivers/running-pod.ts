// Finds a pod's processes and namespaces, through the api-server and the CRI of its node.

import { Client, credentials, type MethodDefinition, type ServiceError, status as statusCodes } from "@grpc/grpc-js";
import { coded, resultOf } from "@lenj/base";
import { type ApiClient, isNotFound, resources } from "@lenj/client";
import { parsePodTarget } from "@lenj/faults";
import { componentOf } from "@lenj/kubelet/system-pods";
import { ContainerState, RuntimeServiceService as cri, type Mount, PodSandboxState } from "@lenj/proto/cri";
import type { corev1 } from "@lenj/proto/k8s";
import { LabError, unknownName } from "../../../../api/errors.js";
import { MainProcess } from "./processes.js";

export const callMsMax = 20_000;

export interface PodHost {
  readonly client: ApiClient;
  /** The init process of a node. Undefined unless the node is real, on this host and powered on. */
  readonly initPidOf: (node: string) => number | undefined;
  /** The names that a network fault takes as peers, with their addresses. */
  readonly peerGroups: () => ReadonlyMap<string, readonly string[]>;
  /** The path of the CRI socket on a node. */
  readonly runtimeSocket: string;
  /** Where the lab keeps the files of nodes and volumes. Absent in a Compose node, which sees no files of the host. */
  readonly hostsDirectory?: string;
}

export interface RunningContainer {
  readonly name: string;
  readonly id: string;
  readonly main: MainProcess;
}

export const addressesOf = (pod: corev1.Pod): string[] => (pod.status?.podIPs ?? []).flatMap(({ ip }) => ip ?? []);

export function readPod({ client }: Pick<PodHost, "client">, target: string): Promise<corev1.Pod> {
  const key = parsePodTarget(target) ?? { name: target };
  return client.get<corev1.Pod>(resources.pods, key, { signal: AbortSignal.timeout(callMsMax) }).catch((error: unknown) => {
    throw isNotFound(error) ? new LabError("NOT_FOUND", `${target} does not exist. \`kubectl get pods -A\` lists the pods.`) : error;
  });
}

/** Connects for each call: the runtime may have been restarted. */
export function callRuntime<Request, Response>(
  socket: string,
  method: MethodDefinition<Request, Response>,
  request: NoInfer<Request>,
): Promise<Response> {
  const options = { "grpc.enable_channelz": 0, "grpc.enable_http_proxy": 0, "grpc.use_local_subchannel_pool": 1 };
  const client = new Client(`unix:${socket}`, credentials.createInsecure(), options);
  const { path, requestSerialize, responseDeserialize } = method;
  const limit = { deadline: Date.now() + callMsMax };
  return resultOf<Response>((done) => client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, limit, done))
    .catch(({ code, details }: ServiceError) => {
      // The runtime itself reports a command's timeout with that code.
      const isSilent = (code === statusCodes.DEADLINE_EXCEEDED && path !== cri.execSync.path) || code === statusCodes.UNAVAILABLE;
      throw new Error(
        isSilent
          ? `its node's container runtime does not respond, and may be paused or down (${details})`
          : `container runtime: ${details}`,
      );
    })
    .finally(() => client.close());
}

/** Lenj's runtime, containerd and CRI-O all report the PID this way. */
const mainProcessOf = (nodeRoot: string, info: Readonly<Record<string, string>>): MainProcess =>
  new MainProcess(nodeRoot, (JSON.parse(info["info"] ?? "{}") as { pid?: number }).pid ?? 0);

export class RunningPod {
  private constructor(
    readonly host: PodHost,
    readonly object: corev1.Pod,
    /** The /proc directory of the node's init process. */
    readonly node: string,
    readonly sandboxID: string,
    readonly sandbox: MainProcess,
    readonly addresses: readonly string[],
  ) {}

  static async find(host: PodHost, object: corev1.Pod): Promise<RunningPod> {
    const { nodeName = "" } = object.spec ?? {};
    if (nodeName === "") throw new Error("the pod has not been scheduled");
    const component = componentOf(object);
    if (component !== undefined) throw new Error(`the pod has no container: it stands for ${component}, so target that instead`);
    const initPid = host.initPidOf(nodeName);
    if (initPid === undefined)
      throw new Error(coded("fault-needs-real-node", `its node ${nodeName} is powered off, fake or on another host`));
    const node = `/proc/${initPid}`;
    const socket = `${node}/root${host.runtimeSocket}`;
    const filter = { id: "", state: { state: PodSandboxState.SANDBOX_READY }, labelSelector: { "io.kubernetes.pod.uid": uidOf(object) } };
    const [sandbox] = (await callRuntime(socket, cri.listPodSandbox, { filter })).items;
    if (sandbox === undefined) throw new Error("the pod is not running");
    const { info, status } = await callRuntime(socket, cri.podSandboxStatus, { podSandboxId: sandbox.id, verbose: true });
    const addresses = [status?.network, ...(status?.network?.additionalIps ?? [])].flatMap((one) => one?.ip || []);
    return new RunningPod(host, object, node, sandbox.id, mainProcessOf(`${node}/root`, info), addresses);
  }

  /** As its kubelet knows it. */
  get uid(): string {
    return uidOf(this.object);
  }

  get #socket(): string {
    return `${this.node}/root${this.host.runtimeSocket}`;
  }

  /** The prefix of a command that runs in the network namespace of the pod or of its node, with the host's files. */
  enterNetwork(of: "pod" | "node" = "pod"): string[] {
    if (this.object.spec?.hostNetwork === true)
      throw new Error(coded("fault-on-host-network", `the pod uses the network of ${this.object.spec.nodeName}; target that node instead`));
    return ["nsenter", `--net=${of === "pod" ? this.sandbox.directory : this.node}/ns/net`, "--"];
  }

  /** The containers in a comma-separated list. Default: all, with the init containers last. */
  specsOf(list: string | undefined): corev1.Container[] {
    const all = [...(this.object.spec?.containers ?? []), ...(this.object.spec?.initContainers ?? [])];
    const names = all.map(({ name = "" }) => name);
    const wanted = list?.split(",") ?? names;
    for (const name of wanted)
      if (!names.includes(name))
        throw new LabError("NOT_FOUND", `${unknownName("container", name, names).message} (in pod ${this.object.metadata?.name})`);
    return all.filter(({ name = "" }) => wanted.includes(name));
  }

  /** Without those that had completed when the pod was read, and are not restarted. */
  unfinishedSpecsOf(list: string | undefined): corev1.Container[] {
    const { spec, status } = this.object;
    const statuses = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])];
    return this.specsOf(list).filter((one) => {
      const policy = one.restartPolicy ?? (spec?.containers?.includes(one) ? spec.restartPolicy : "OnFailure");
      const exit = statuses.find(({ name }) => name === one.name)?.state?.terminated;
      return exit === undefined || policy === "Always" || (exit.exitCode ?? 0) !== 0;
    });
  }

  get firstContainer(): string | undefined {
    return this.object.spec?.containers?.[0]?.name;
  }

  /** Those of the list that are running now. */
  async containers(list: string | undefined): Promise<RunningContainer[]> {
    const names = this.specsOf(list).map(({ name }) => name);
    const filter = { id: "", podSandboxId: this.sandboxID, state: { state: ContainerState.CONTAINER_RUNNING }, labelSelector: {} };
    const found: RunningContainer[] = [];
    for (const { id, metadata } of (await callRuntime(this.#socket, cri.listContainers, { filter })).containers) {
      if (metadata === undefined || !names.includes(metadata.name)) continue;
      const { info } = await callRuntime(this.#socket, cri.containerStatus, { containerId: id, verbose: true });
      found.push({ id, name: metadata.name, main: mainProcessOf(`${this.node}/root`, info) });
    }
    return found.filter(({ main }) => main.isAlive);
  }

  /** The mounts of a container, also of one that has exited. */
  async mountsOf(name: string): Promise<Mount[]> {
    const filter = { id: "", podSandboxId: this.sandboxID, state: undefined, labelSelector: { "io.kubernetes.container.name": name } };
    const { containers } = await callRuntime(this.#socket, cri.listContainers, { filter });
    const [latest] = containers.sort((one, other) => Number(other.createdAt - one.createdAt));
    return (
      (latest && (await callRuntime(this.#socket, cri.containerStatus, { containerId: latest.id, verbose: false })).status?.mounts) ?? []
    );
  }

  /** Throws if none is running. */
  async requireContainers(list: string | undefined): Promise<[RunningContainer, ...RunningContainer[]]> {
    const [first, ...others] = await this.containers(list);
    if (first === undefined) throw new Error(list === undefined ? "none of its containers is running" : `container ${list} is not running`);
    return [first, ...others];
  }

  /** The standard output of a command. Rejects unless it exits with 0. */
  async exec(container: string | undefined, command: readonly string[], timeoutSeconds: number): Promise<string> {
    const [{ id }] = await this.requireContainers(container ?? this.firstContainer);
    const { exitCode, stdout, stderr } = await callRuntime(this.#socket, cri.execSync, {
      containerId: id,
      cmd: [...command],
      timeout: BigInt(timeoutSeconds),
    });
    if (exitCode !== 0) throw new Error(`exit code ${exitCode} ${Buffer.from(stderr)}`.trim());
    return Buffer.from(stdout).toString();
  }
}

/** The API object of a static pod is a mirror with a UID of its own. */
const uidOf = ({ metadata }: corev1.Pod): string => metadata?.annotations?.["kubernetes.io/config.mirror"] ?? metadata?.uid ?? "";
