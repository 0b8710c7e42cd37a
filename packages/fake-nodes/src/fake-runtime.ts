// A container runtime that runs nothing: containers start, pass probes and exit according to their pod's behaviour.
//
// Owns:  sandboxes, containers and images of one node, and the timers of its containers. It outlives kubelets, as a real one does.
// T1. A call's effect is visible when it resolves. A spontaneous change is visible before it is reported.
import { createHash } from "node:crypto";
import { type Clock, delay, type Random, type TaskGroup, type Timer } from "@lenj/base";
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
import { AddressRange } from "./address-range.js";
import { behaviourOfContainer, type ContainerBehaviour, exitOf, type PodBehaviour, type Usage } from "./behaviour.js";

export interface FakeRuntimeOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** Of a pod that is about to start. Throws what is wrong with it. */
  readonly behaviourOf: (uid: string) => PodBehaviour;
}

interface Container {
  readonly uid: string;
  readonly behaviour: ContainerBehaviour;
  record: ContainerRecord;
  timer: Timer | undefined;
  /** When it was first signalled to stop. */
  signalledMs: number | undefined;
  readonly onEnd: Set<() => void>;
}

const stopMs = 500;
const imageBytes = 50_000_000;
/** Every image has a numeric user other than root, so that it satisfies `runAsNonRoot`. */
const imageUserID = 65_532n;
/** Of a process that got SIGKILL. */
const killedCode = 137;

export class FakeRuntime implements ContainerRuntime, ImageService, RuntimeControl, ObservedRuntime {
  readonly #pods = new Map<string, PodRuntimeState>();
  readonly #behaviours = new Map<string, PodBehaviour>();
  readonly #containers = new Map<string, Container>();
  readonly #images = new Map<string, cri.Image>();
  #removedCPUNanoSeconds = 0;
  #addresses: AddressRange | undefined;
  #onChange: (uid: string) => void = () => {};

  constructor(readonly options: FakeRuntimeOptions) {}

  get lastListMs(): number {
    return this.options.clock.monotonicMs();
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
  find(containerID: string): { readonly record: ContainerRecord; readonly behaviour: ContainerBehaviour } | undefined {
    return this.#containers.get(containerID);
  }

  /** Of the containers of a pod that run, by name. */
  usage(uid: string): ReadonlyMap<string, Usage> {
    const running = (this.#pods.get(uid)?.containers ?? []).filter(({ state }) => state === "running");
    return new Map(running.map(({ id, name }) => [name, this.#container(id).behaviour.usage ?? {}]));
  }

  /** CPU time that a container has used since its start. */
  cpuNanoSecondsOf(containerID: string): number {
    const { record, behaviour } = this.#container(containerID);
    if (record.startedAtMs === 0) return 0;
    const endMs = record.state === "running" ? this.options.clock.wallMs() : record.finishedAtMs;
    return (behaviour.usage?.milliCPU ?? 0) * 1e3 * (endMs - record.startedAtMs);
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

  async runPodSandbox(config: Draft<cri.PodSandboxConfig>, _handler: string, { signal }: CallLimits = {}): Promise<string> {
    const { clock, random, behaviourOf } = this.options;
    const { uid = "", namespace = "", name = "", attempt = 0 } = config.metadata ?? {};
    const behaviour = behaviourOf(uid);
    this.#behaviours.set(uid, behaviour);
    await delay(clock, behaviour.startsAfterMs ?? 500 + random.below(1_500), signal);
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
    return sandbox.id;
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
      createdAtMs: this.options.clock.wallMs(),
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
    const behaviour = behaviourOfContainer(this.#behaviours.get(uid) ?? {}, name);
    const container: Container = { uid, behaviour, record, timer: undefined, signalledMs: undefined, onEnd: new Set() };
    this.#containers.set(id, container);
    const pod = this.#podOfSandbox(sandboxID);
    this.#put({ ...pod, containers: [record, ...pod.containers] });
    return Promise.resolve(id);
  }

  startContainer(id: string): Promise<void> {
    const { clock } = this.options;
    const container = this.#container(id);
    const { behaviour, record } = container;
    if (behaviour.startError !== undefined) return Promise.reject(new Error(behaviour.startError));
    this.#change(container, { state: "running", startedAtMs: clock.wallMs() });
    const exit = exitOf(behaviour, record.restartCount);
    if (exit !== undefined) {
      const { afterMs, code, reason = code === 0 ? "Completed" : "Error", message = "" } = exit;
      this.#endAfter(container, (behaviour.readyAfterMs ?? 0) + afterMs, { code, reason, message });
    }
    return Promise.resolve();
  }

  async stopContainer(id: string, graceSeconds: number, { signal }: CallLimits = {}): Promise<void> {
    const container = this.#container(id);
    if (container.record.state !== "running") return;
    const nowMs = this.options.clock.monotonicMs();
    container.signalledMs ??= nowMs;
    const leftMs = Math.max(container.signalledMs + (container.behaviour.stopsAfterMs ?? stopMs) - nowMs, 0);
    const graceMs = graceSeconds * 1000;
    const isKilled = graceMs < leftMs;
    this.#endAfter(container, Math.min(leftMs, graceMs), {
      code: isKilled ? killedCode : 0,
      reason: isKilled ? "Error" : "Completed",
      message: "",
    });
    await new Promise<void>((resolve, reject) => {
      const onAbort = (): void => {
        container.onEnd.delete(onEnd);
        reject(signal?.reason as Error);
      };
      const onEnd = (): void => {
        signal?.removeEventListener("abort", onAbort);
        resolve();
      };
      container.onEnd.add(onEnd);
      signal?.addEventListener("abort", onAbort, { once: true });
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

  updateContainerResources(id: string): Promise<void> {
    this.#container(id);
    return Promise.resolve();
  }

  /** Every command does what it should, and says nothing. */
  execSync(id: string): Promise<CommandResult> {
    this.#container(id);
    return Promise.resolve({ stdout: Buffer.alloc(0), stderr: Buffer.alloc(0), exitCode: 0 });
  }

  listImages(): Promise<readonly cri.Image[]> {
    return Promise.resolve([...this.#images.values()]);
  }

  imageStatus(image: string): Promise<cri.Image | undefined> {
    return Promise.resolve(this.#images.get(image) ?? [...this.#images.values()].find(({ id }) => id === image));
  }

  pullImage(image: string, _auth: unknown, sandboxConfig: Draft<cri.PodSandboxConfig>): Promise<string> {
    const error = this.#behaviours.get(sandboxConfig.metadata?.uid ?? "")?.pullError;
    if (error !== undefined) return Promise.reject(new Error(error));
    const id = `sha256:${createHash("sha256").update(image).digest("hex")}`;
    this.#images.set(image, {
      id,
      repoTags: image.includes("@") ? [] : [image],
      repoDigests: [`${image.replace(/@.*$/, "").replace(/:[^/:]*$/, "")}@${id}`],
      size: BigInt(imageBytes),
      uid: { value: imageUserID },
      username: "",
      spec: undefined,
      pinned: false,
    });
    return Promise.resolve(id);
  }

  removeImage(image: string): Promise<void> {
    for (const [name, { id }] of this.#images) if (name === image || id === image) this.#images.delete(name);
    return Promise.resolve();
  }

  version(): Promise<cri.VersionResponse> {
    return Promise.resolve({ version: "0.1.0", runtimeName: "pretend", runtimeVersion: "1.0.0", runtimeApiVersion: "v1" });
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

  #endAfter(
    container: Container,
    delayMs: number,
    end: { readonly code: number; readonly reason: string; readonly message: string },
  ): void {
    container.timer?.cancel();
    container.timer = this.options.clock.after(delayMs, () => this.#end(container, end));
  }

  #end(
    container: Container,
    { code, reason, message }: { readonly code: number; readonly reason: string; readonly message: string },
  ): void {
    container.timer?.cancel();
    this.#change(container, { state: "exited", finishedAtMs: this.options.clock.wallMs(), exitCode: code, reason, message });
    for (const tell of container.onEnd) tell();
    container.onEnd.clear();
    this.#onChange(container.uid);
  }

  #change(container: Container, change: Partial<ContainerRecord>): void {
    const before = container.record;
    container.record = { ...before, ...change };
    const pod = this.#pods.get(container.uid);
    if (pod !== undefined)
      this.#put({ ...pod, containers: pod.containers.map((record) => (record === before ? container.record : record)) });
  }

  #put(pod: PodRuntimeState): void {
    if (pod.sandboxes.length > 0 || pod.containers.length > 0) {
      this.#pods.set(pod.uid, pod);
      return;
    }
    this.#pods.delete(pod.uid);
    this.#behaviours.delete(pod.uid);
  }

  #container(id: string): Container {
    const container = this.#containers.get(id);
    if (container === undefined) throw notFound(`container ${JSON.stringify(id)}`);
    return container;
  }

  #podOfSandbox(id: string): PodRuntimeState {
    for (const pod of this.#pods.values()) if (pod.sandboxes.some((sandbox) => sandbox.id === id)) return pod;
    throw notFound(`sandbox ${JSON.stringify(id)}`);
  }

  #newID(): string {
    return Buffer.from(this.options.random.bytes(32)).toString("hex");
  }
}

function notFound(what: string): Error {
  return Object.assign(new Error(`${what} not found`), { code: criNotFound });
}
