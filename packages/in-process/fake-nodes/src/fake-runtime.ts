// A container runtime that runs nothing: containers start, pass probes and exit according to their pod's behaviour.
import { type Clock, delay, type Random, type Timer } from "@lenj/base";
import type { CallLimits, CommandResult, ContainerRecord, cri, Draft } from "@lenj/kubelet";
import { behaviourOfContainer, type ContainerBehaviour, exitOf, type PodBehaviour, type Usage } from "./behaviour.js";
import { type Exit, MemoryRuntime, type Workload } from "./memory-runtime.js";

export interface FakeRuntimeOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** Of a pod that is about to start. Throws what is wrong with it. */
  readonly behaviourOf: (uid: string) => PodBehaviour;
}

const stopMs = 500;
/** Every image has a numeric user other than root, so that it satisfies `runAsNonRoot`. */
const imageUserID = 65_532n;
/** Of a process that got SIGKILL. */
const killedCode = 137;

export class FakeRuntime extends MemoryRuntime<FakeWorkload> {
  readonly #behaviours = new Map<string, PodBehaviour>();

  constructor(readonly options: FakeRuntimeOptions) {
    super("fake", options);
  }

  async runPodSandbox(config: Draft<cri.PodSandboxConfig>, _handler: string, { signal }: CallLimits = {}): Promise<string> {
    const { clock, random, behaviourOf } = this.options;
    const uid = config.metadata?.uid ?? "";
    const behaviour = behaviourOf(uid);
    this.#behaviours.set(uid, behaviour);
    await delay(clock, behaviour.startsAfterMs ?? 500 + random.below(1_500), signal);
    return this.addSandbox(config).id;
  }

  /** Every command succeeds without output. */
  execSync(id: string): Promise<CommandResult> {
    this.workloadOf(id);
    return Promise.resolve({ stdout: new Uint8Array(), stderr: new Uint8Array(), exitCode: 0 });
  }

  pullImage(image: string, _auth: unknown, sandboxConfig: Draft<cri.PodSandboxConfig>): Promise<string> {
    const error = this.#behaviours.get(sandboxConfig.metadata?.uid ?? "")?.pullError;
    return error === undefined ? Promise.resolve(this.addImage(image, imageUserID)) : Promise.reject(new Error(error));
  }

  protected createWorkload({ name, restartCount }: ContainerRecord, _config: unknown, uid: string): FakeWorkload {
    return new FakeWorkload(this.options.clock, behaviourOfContainer(this.#behaviours.get(uid) ?? {}, name), restartCount);
  }

  protected override onPodRemoved(uid: string): void {
    this.#behaviours.delete(uid);
  }
}

class FakeWorkload implements Workload {
  #onExit: (exit: Exit) => void = () => {};
  #timer: Timer | undefined;
  #startedAtMs: number | undefined;
  #finishedAtMs: number | undefined;
  /** When it was first signalled to stop. */
  #signalledMs: number | undefined;

  constructor(
    readonly clock: Clock,
    readonly behaviour: ContainerBehaviour,
    readonly restartCount: number,
  ) {}

  get usage(): Usage {
    return this.behaviour.usage ?? {};
  }

  get cpuNanoSeconds(): number {
    const endMs = this.#finishedAtMs ?? this.clock.wallMs();
    return (this.usage.milliCPU ?? 0) * 1e3 * (endMs - (this.#startedAtMs ?? endMs));
  }

  start(onExit: (exit: Exit) => void): void {
    const { startError, readyAfterMs = 0 } = this.behaviour;
    if (startError !== undefined) throw new Error(startError);
    this.#onExit = onExit;
    this.#startedAtMs = this.clock.wallMs();
    const exit = exitOf(this.behaviour, this.restartCount);
    if (exit !== undefined) this.#exitAfter(readyAfterMs + exit.afterMs, exit);
  }

  stop(graceMs: number): void {
    const nowMs = this.clock.monotonicMs();
    this.#signalledMs ??= nowMs;
    const leftMs = Math.max(this.#signalledMs + (this.behaviour.stopsAfterMs ?? stopMs) - nowMs, 0);
    this.#exitAfter(Math.min(leftMs, graceMs), { code: graceMs < leftMs ? killedCode : 0 });
  }

  destroy(): void {
    this.#timer?.cancel();
    this.#finishedAtMs = this.clock.wallMs();
  }

  #exitAfter(delayMs: number, { code = 0, reason = code === 0 ? "Completed" : "Error", message = "" }: Partial<Exit>): void {
    this.#timer?.cancel();
    this.#timer = this.clock.after(delayMs, () => this.#onExit({ code, reason, message }));
  }
}
