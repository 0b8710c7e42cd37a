// The bookkeeping of a container runtime in memory. A subclass decides what its containers do.
//
// Owns:  sandboxes, containers and images of one node. It outlives kubelets, as a real one does.
// T1. A call's effect is visible when it resolves. A spontaneous change is visible before it is reported.

import type { Clock, Random, TaskGroup } from "@lenj/base";
import { abortable } from "@lenj/base";
import { encodeHex } from "@lenj/base/bytes";
import { createHash } from "@lenj/base/hash";
import {
  annotations,
  type CallLimits,
  type CommandResult,
  type ContainerRecord,
  type ContainerRuntime,
  type cri,
  criNotFound,
  type Draft,
  emptyRuntimeState,
  type ImageService,
  type ObservedRuntime,
  type PodRuntimeState,
  type RuntimeControl,
  type SandboxRecord,
} from "@lenj/kubelet";
import { AddressRange, type SavedRange } from "./address-range.js";
import type { Usage } from "./behaviour.js";

export interface Exit {
  readonly code: number;
  readonly reason: string;
  readonly message: string;
}

/** What runs in one container. */
export interface Workload {
  /** Throws if it cannot start. */
  start(onExit: (exit: Exit) => void): void;
  /** Sends the stop signal, and kills it after `graceMs`. It never exits during this call. */
  stop(graceMs: number): void;
  /** Ends it without a call of `onExit`. */
  destroy(): void;
  readonly usage: Usage;
  /** CPU time since its start. */
  readonly cpuNanoSeconds: number;
}

interface Container<W> {
  readonly uid: string;
  readonly workload: W;
  record: ContainerRecord;
  readonly onEnd: Set<() => void>;
}

/** What a runtime knows apart from its workloads, as plain data. */
export interface RuntimeRecords {
  readonly pods: readonly PodRuntimeState[];
  readonly images: readonly (readonly [name: string, image: cri.Image])[];
  readonly addresses: SavedRange | undefined;
  readonly removedCPUNanoSeconds: number;
}

const imageBytes = 50_000_000;

export abstract class MemoryRuntime<W extends Workload = Workload>
  implements ContainerRuntime, ImageService, RuntimeControl, ObservedRuntime
{
  readonly #pods = new Map<string, PodRuntimeState>();
  readonly #containers = new Map<string, Container<W>>();
  readonly #images = new Map<string, cri.Image>();
  #removedCPUNanoSeconds = 0;
  #addresses: AddressRange | undefined;
  #onChange: (uid: string) => void = () => {};

  constructor(
    readonly name: string,
    readonly ports: { readonly clock: Clock; readonly random: Random },
  ) {}

  abstract runPodSandbox(config: Draft<cri.PodSandboxConfig>, handler: string, limits?: CallLimits): Promise<string>;
  abstract execSync(id: string, command: readonly string[], timeoutSeconds: number, limits?: CallLimits): Promise<CommandResult>;
  abstract pullImage(image: string, auth: unknown, sandboxConfig: Draft<cri.PodSandboxConfig>): Promise<string>;
  protected abstract createWorkload(record: ContainerRecord, config: Draft<cri.ContainerConfig>, uid: string): W;
  /** The runtime holds nothing of the pod any more. */
  protected onPodRemoved?(uid: string): void;

  get lastListMs(): number {
    return this.ports.clock.monotonicMs();
  }

  get(uid: string): PodRuntimeState | undefined {
    return this.#pods.get(uid);
  }

  all(): PodRuntimeState[] {
    return [...this.#pods.values()];
  }

  observe(uid: string, signal?: AbortSignal): Promise<PodRuntimeState> {
    if (signal?.aborted === true) return Promise.reject(signal.reason as Error);
    return Promise.resolve(this.#pods.get(uid) ?? emptyRuntimeState(uid, "", ""));
  }

  start(_tasks: TaskGroup, onChange: (uid: string) => void): Promise<void> {
    this.#onChange = onChange;
    return Promise.resolve();
  }

  /** Undefined: there is no such container. */
  find(containerID: string): { readonly record: ContainerRecord; readonly workload: W } | undefined {
    return this.#containers.get(containerID);
  }

  /** Of the containers of a pod that run, by name. */
  usage(uid: string): ReadonlyMap<string, Usage> {
    const running = (this.#pods.get(uid)?.containers ?? []).filter(({ state }) => state === "running");
    return new Map(running.map(({ id, name }) => [name, this.#container(id).workload.usage]));
  }

  /** CPU time that a container has used since its start. */
  cpuNanoSecondsOf(containerID: string): number {
    return this.workloadOf(containerID).cpuNanoSeconds;
  }

  /** CPU time of all containers that the node has ever run. */
  get cpuNanoSeconds(): number {
    return [...this.#containers.keys()].reduce((total, id) => total + this.cpuNanoSecondsOf(id), this.#removedCPUNanoSeconds);
  }

  get imageBytes(): number {
    return this.#images.size * imageBytes;
  }

  /** Simulates a power loss: all containers exit, and no event is sent. */
  loseAll(): void {
    this.#onChange = () => {};
    for (const container of this.#containers.values())
      if (container.record.state === "running") this.#end(container, { code: 255, reason: "Unknown", message: "" });
    for (const pod of this.#pods.values()) this.#put({ ...pod, sandboxes: pod.sandboxes.map((sandbox) => ({ ...sandbox, ready: false })) });
  }

  protected saveRecords(): RuntimeRecords {
    return {
      pods: this.all(),
      images: [...this.#images],
      addresses: this.#addresses?.save(),
      removedCPUNanoSeconds: this.#removedCPUNanoSeconds,
    };
  }

  /** Fills a new runtime. It starts no workload. */
  protected restoreRecords(saved: RuntimeRecords, workloadOf: (record: ContainerRecord) => W): void {
    for (const [name, image] of saved.images) this.#images.set(name, image);
    this.#addresses = saved.addresses && AddressRange.restore(saved.addresses);
    this.#removedCPUNanoSeconds = saved.removedCPUNanoSeconds;
    for (const pod of saved.pods) {
      this.#put(pod);
      for (const record of pod.containers.toReversed())
        this.#containers.set(record.id, { uid: pod.uid, workload: workloadOf(record), record, onEnd: new Set() });
    }
  }

  /** Starts the workloads of the restored containers that were running. Their records stay as they are. */
  resumeContainers(): void {
    for (const container of this.#containers.values())
      if (container.record.state === "running") container.workload.start((exit) => this.#end(container, exit));
  }

  protected addSandbox(config: Draft<cri.PodSandboxConfig>): SandboxRecord {
    const { clock } = this.ports;
    const { uid = "", namespace = "", name = "", attempt = 0 } = config.metadata ?? {};
    const hostNetwork = config.linux?.securityContext?.namespaceOptions?.network === 2;
    const ip = hostNetwork ? undefined : this.#addresses?.take();
    if (!hostNetwork && ip === undefined) throw new Error("no IP addresses available in the node's pod CIDR");
    const sandbox: SandboxRecord = {
      id: this.#newID(),
      attempt,
      ready: true,
      createdAtMs: clock.wallMs(),
      ips: ip === undefined ? [] : [ip],
      hostNetwork,
    };
    const pod = this.#pods.get(uid) ?? emptyRuntimeState(uid, namespace, name);
    this.#put({ ...pod, sandboxes: [sandbox, ...pod.sandboxes] });
    return sandbox;
  }

  async stopPodSandbox(id: string): Promise<void> {
    const pod = this.#podOfSandbox(id);
    for (const { id: containerID, sandboxID, state } of pod.containers)
      if (sandboxID === id && state === "running") await this.stopContainer(containerID, 0);
    const now = this.#podOfSandbox(id);
    this.#put({ ...now, sandboxes: now.sandboxes.map((sandbox) => (sandbox.id === id ? { ...sandbox, ready: false } : sandbox)) });
  }

  async removePodSandbox(id: string): Promise<void> {
    await this.stopPodSandbox(id);
    const pod = this.#podOfSandbox(id);
    for (const container of pod.containers) if (container.sandboxID === id) await this.removeContainer(container.id);
    const now = this.#podOfSandbox(id);
    this.#addresses?.giveBack(now.sandboxes.find((sandbox) => sandbox.id === id)?.ips[0]);
    this.#put({ ...now, sandboxes: now.sandboxes.filter((sandbox) => sandbox.id !== id) });
  }

  createContainer(sandboxID: string, config: Draft<cri.ContainerConfig>): Promise<string> {
    const { uid } = this.#podOfSandbox(sandboxID);
    const name = config.metadata?.name ?? "";
    const id = this.#newID();
    const record: ContainerRecord = {
      id,
      sandboxID,
      name,
      state: "created",
      createdAtMs: this.ports.clock.wallMs(),
      startedAtMs: 0,
      finishedAtMs: 0,
      exitCode: 0,
      reason: "",
      message: "",
      image: config.image?.userSpecifiedImage ?? "",
      imageID: config.image?.image ?? "",
      restartCount: Number(config.annotations?.[annotations.restartCount] ?? 0),
      hash: config.annotations?.[annotations.containerHash] ?? "",
      logPath: "",
    };
    this.#containers.set(id, { uid, workload: this.createWorkload(record, config, uid), record, onEnd: new Set() });
    const pod = this.#podOfSandbox(sandboxID);
    this.#put({ ...pod, containers: [record, ...pod.containers] });
    return Promise.resolve(id);
  }

  async startContainer(id: string): Promise<void> {
    const container = this.#container(id);
    container.workload.start((exit) => this.#end(container, exit));
    this.#change(container, { state: "running", startedAtMs: this.ports.clock.wallMs() });
  }

  async stopContainer(id: string, graceSeconds: number, { signal }: CallLimits = {}): Promise<void> {
    const container = this.#container(id);
    if (container.record.state !== "running") return;
    container.workload.stop(graceSeconds * 1000);
    await abortable(signal, (onEnd) => {
      container.onEnd.add(onEnd);
      return () => container.onEnd.delete(onEnd);
    });
  }

  async removeContainer(id: string): Promise<void> {
    const container = this.#container(id);
    if (container.record.state === "running") await this.stopContainer(id, 0);
    if (this.#containers.has(id)) this.#removedCPUNanoSeconds += this.cpuNanoSecondsOf(id);
    this.#containers.delete(id);
    const pod = this.#pods.get(container.uid);
    if (pod !== undefined) this.#put({ ...pod, containers: pod.containers.filter((record) => record.id !== id) });
  }

  updateContainerResources(id: string, _resources: Draft<cri.LinuxContainerResources>): Promise<void> {
    this.#container(id);
    return Promise.resolve();
  }

  protected workloadOf(containerID: string): W {
    return this.#container(containerID).workload;
  }

  listImages(): Promise<readonly cri.Image[]> {
    return Promise.resolve([...this.#images.values()]);
  }

  imageStatus(image: string): Promise<cri.Image | undefined> {
    return Promise.resolve(this.#images.get(image) ?? [...this.#images.values()].find(({ id }) => id === image));
  }

  /** Returns its ID. */
  protected addImage(image: string, userID: bigint): string {
    const id = `sha256:${createHash("sha256").update(image).digest("hex")}`;
    this.#images.set(image, {
      id,
      repoTags: image.includes("@") ? [] : [image],
      repoDigests: [`${image.replace(/@.*$/, "").replace(/:[^/:]*$/, "")}@${id}`],
      size: BigInt(imageBytes),
      uid: { value: userID },
      username: "",
      spec: undefined,
      pinned: false,
    });
    return id;
  }

  removeImage(image: string): Promise<void> {
    for (const [name, { id }] of this.#images) if (name === image || id === image) this.#images.delete(name);
    return Promise.resolve();
  }

  version(): Promise<cri.VersionResponse> {
    return Promise.resolve({ version: "0.1.0", runtimeName: this.name, runtimeVersion: "1.0.0", runtimeApiVersion: "v1" });
  }

  cgroupDriver(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  status(): Promise<cri.StatusResponse> {
    const hasNetwork = this.#addresses !== undefined;
    const conditions = [
      { type: "RuntimeReady", status: true, reason: "", message: "" },
      {
        type: "NetworkReady",
        status: hasNetwork,
        reason: hasNetwork ? "" : "NetworkPluginNotReady",
        message: hasNetwork ? "" : "the node has no pod CIDR yet",
      },
    ];
    const features = { recursiveReadOnlyMounts: true, userNamespaces: true };
    return Promise.resolve({
      status: { conditions },
      info: {},
      runtimeHandlers: [{ name: "", features }],
      features: { supplementalGroupsPolicy: true },
    });
  }

  updateRuntimeConfig(podCIDR: string): Promise<void> {
    if (this.#addresses?.range !== podCIDR) this.#addresses = new AddressRange(podCIDR);
    return Promise.resolve();
  }

  #end(container: Container<W>, { code, reason, message }: Exit): void {
    container.workload.destroy();
    this.#change(container, { state: "exited", finishedAtMs: this.ports.clock.wallMs(), exitCode: code, reason, message });
    for (const tell of container.onEnd) tell();
    container.onEnd.clear();
    this.#onChange(container.uid);
  }

  #change(container: Container<W>, change: Partial<ContainerRecord>): void {
    const before = container.record;
    container.record = { ...before, ...change };
    const pod = this.#pods.get(container.uid);
    if (pod !== undefined)
      this.#put({ ...pod, containers: pod.containers.map((record) => (record.id === before.id ? container.record : record)) });
  }

  #put(pod: PodRuntimeState): void {
    if (pod.sandboxes.length > 0 || pod.containers.length > 0) {
      this.#pods.set(pod.uid, pod);
      return;
    }
    this.#pods.delete(pod.uid);
    this.onPodRemoved?.(pod.uid);
  }

  #container(id: string): Container<W> {
    const container = this.#containers.get(id);
    if (container === undefined) throw notFound(`container ${JSON.stringify(id)}`);
    return container;
  }

  #podOfSandbox(id: string): PodRuntimeState {
    for (const pod of this.#pods.values()) if (pod.sandboxes.some((sandbox) => sandbox.id === id)) return pod;
    throw notFound(`sandbox ${JSON.stringify(id)}`);
  }

  #newID(): string {
    return encodeHex(this.ports.random.bytes(32));
  }
}

function notFound(what: string): Error {
  return Object.assign(new Error(`${what} not found`), { code: criNotFound });
}
