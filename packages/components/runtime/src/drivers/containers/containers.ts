// Containers: their records, processes, output and exits.
//
// Owns:  container records, shims of containers, output of running ones.
// Not:   the sandbox they are in (sandboxes.ts), images (images/).
// K1. A record is running before the start call returns, and exited only after all output has been read.
// K2. Operations on one container run one after another (lock); an exit is noted whenever it comes.
// K3. Whatever a killed runtime left half-done is finished by recover(): a started shim is taken over, an exit file counted.

import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { attempt, KeyedLock } from "@lenj/base";
import { removeFile, removeTree } from "@lenj/component-base";
import { type ContainerConfig, type LinuxContainerResources, NamespaceMode, Signal } from "@lenj/proto/cri";
import { withNamedDevices } from "../../core/cdi.js";
import { planDeviceRules } from "../../core/cgroup-files.js";
import { RuntimeError } from "../../core/errors.js";
import { assembleContainer } from "../../core/launch/container-program.js";
import type { DeviceFilter } from "../../core/launch/device-filter.js";
import type { ProcessSpec } from "../../core/launch/process-steps.js";
import { formatTimestamp, LogFormatter } from "../../core/log-format.js";
import { limitOf } from "../../core/memory-limits.js";
import type { MountPoint } from "../../core/mount-points.js";
import {
  type ContainerRecord,
  cgroupParentOf,
  containerExited,
  containerLost,
  containerName,
  containerStarted,
  containerStartFailed,
  findByIDPrefix,
  type SandboxRecord,
} from "../../core/records.js";
import { parseSignal, sigkill, signalFromCRI, sigterm } from "../../core/stop-signal.js";
import { type ContainerEventKind, type Environment, nowNanoseconds } from "../environment.js";
import type { ObservedExit, WatchedShim } from "../launcher/exit-watch.js";
import { endShim, findShimmed, signalShimmed } from "../launcher/shim-processes.js";
import { settlesWithin } from "../settles-within.js";
import { outputJournal, pidFile, pipe, runDirectory } from "../state/layout.js";
import { provideAppArmorProfile } from "./apparmor.js";
import { describeLaunch, describeProcess, observeDevices } from "./container-launch.js";
import { ContainerOutput } from "./container-output.js";
import { killLeftovers } from "./leftover-processes.js";
import { LogFile } from "./log-file.js";
import { describeStartError, refusedExecutable } from "./start-errors.js";

interface Running {
  readonly output: ContainerOutput;
  readonly exited: Promise<void>;
  readonly settle: () => void;
  /** The stop signal is sent once, however often the container is told to stop. */
  isSignaled?: boolean;
}

/** Output that is held open by something outside the container counts as ended when it is silent for so long. */
const drainTimeoutMs = 10_000;
/** A process that SIGKILL does not end within this is stuck in the kernel. */
const killTimeoutMs = 30_000;

export class Containers {
  readonly records = new Map<string, ContainerRecord>();
  readonly #names = new Map<string, string>();
  readonly #idsBySandbox = new Map<string, readonly string[]>();
  readonly #running = new Map<string, Running>();
  /** Of which nothing but the record and its files is left. */
  readonly #cleaned = new Set<string>();
  readonly #lock = new KeyedLock();

  constructor(private readonly environment: Environment) {}

  /** The record whose ID is or starts with `id`. Throws RuntimeError NOT_FOUND. */
  get(id: string): ContainerRecord {
    const record = findByIDPrefix(this.records, id);
    if (record === undefined) throw new RuntimeError("NOT_FOUND", `an error occurred when try to find container "${id}": not found`);
    return record;
  }

  inSandbox(sandboxID: string): ContainerRecord[] {
    return (this.#idsBySandbox.get(sandboxID) ?? []).flatMap((id) => this.records.get(id) ?? []);
  }

  /** Output of a running container; undefined once it has ended. */
  outputOf(id: string): ContainerOutput | undefined {
    return this.#running.get(id)?.output;
  }

  recover(sandboxes: ReadonlyMap<string, SandboxRecord>): void {
    const { containerRecords, logger } = this.environment;
    for (const record of containerRecords.load((id) => logger.warn("Removed container without record", { container: id }))) {
      const sandbox = sandboxes.get(record.sandboxID);
      if (sandbox === undefined) {
        containerRecords.remove(record.id);
        continue;
      }
      this.#enter(containerName(record.config, sandbox.config), record.id, sandbox.id);
      this.#recoverOne(record);
    }
  }

  #recoverOne(record: ContainerRecord): void {
    const { layout, exits } = this.environment;
    this.records.set(record.id, record);
    if (record.state.name === "exited") return;
    const file = pidFile(layout, record.id);
    if (record.state.name === "created" && !existsSync(file)) return;
    const shimmed = findShimmed(file);
    const hasExited = existsSync(exits.fileOf(record.id));
    if (shimmed === undefined && !hasExited) {
      this.#save(containerLost(record, nowNanoseconds(this.environment)));
      return;
    }
    // A runtime that was killed between the shim's start and the record's: the pid file's time is the start.
    const started =
      record.state.name === "running"
        ? record
        : containerStarted(record, { startedAt: BigInt(Math.round(statSync(file).mtimeMs * 1e6)), ...(shimmed ?? { pid: 0, shimPID: 0 }) });
    this.#save(started);
    void this.environment.memoryLimits?.watch(started);
    this.#follow(started, { shimPID: shimmed?.shimPID ?? (started.state.name === "running" ? started.state.shimPID : 0) });
  }

  async create(sandbox: SandboxRecord, wanted: ContainerConfig): Promise<string> {
    const config = await this.#withNamedDevices(wanted);
    await provideAppArmorProfile(config.linux?.securityContext?.apparmor);
    if (config.metadata === undefined) throw new RuntimeError("INVALID_ARGUMENT", "container config must include metadata");
    if (sandbox.state.name !== "ready")
      throw new RuntimeError("NOT_FOUND", `failed to get sandbox container task: no running task found: task ${sandbox.id} not found`);
    const id = randomBytes(32).toString("hex");
    const name = containerName(config, sandbox.config);
    const holder = this.#names.get(name);
    if (holder !== undefined)
      throw new RuntimeError("UNKNOWN", `failed to reserve container name "${name}": name "${name}" is reserved for "${holder}"`);
    const image = this.environment.images.find(config.image?.image ?? "");
    if (image === undefined) throw new RuntimeError("NOT_FOUND", `failed to resolve image "${config.image?.image ?? ""}": not found`);
    // Fails here, not at start, for what can be known now.
    this.#targetPID(config);
    const process_ = describeProcess(this.environment, config, sandbox, image);
    const stopSignal = signalFromCRI(Signal[config.stopSignal] ?? "") ?? parseSignal(image.config.StopSignal ?? "") ?? sigterm;
    this.#enter(name, id, sandbox.id);
    this.#save({
      id,
      sandboxID: sandbox.id,
      config,
      imageID: image.id,
      imageName: [...image.repoTags].sort()[0] ?? image.id,
      imageRef: image.repoDigests[0] ?? image.id,
      createdAt: nowNanoseconds(this.environment),
      logPath: config.logPath === "" || sandbox.config.logDirectory === "" ? "" : join(sandbox.config.logDirectory, config.logPath),
      cgroupPath: `${cgroupParentOf(sandbox.config)}/${id}`,
      stopSignal,
      user: { uid: process_.uid, gid: process_.gid, groups: process_.groups },
      state: { name: "created" },
    });
    this.#emit("created", id, sandbox.id);
    return id;
  }

  async #withNamedDevices(config: ContainerConfig): Promise<ContainerConfig> {
    if (config.CDIDevices.length === 0) return config;
    // Most nodes never need it.
    const { readCDISpecs } = await import("./cdi-specs.js");
    return withNamedDevices(config, readCDISpecs(this.environment.logger));
  }

  start(id: string, sandbox: SandboxRecord): Promise<void> {
    const { id: fullID } = this.get(id);
    return this.#lock.run(fullID, () => this.#start(this.get(fullID), sandbox));
  }

  async #start(record: ContainerRecord, sandbox: SandboxRecord): Promise<void> {
    const { environment } = this;
    if (record.state.name !== "created")
      throw new RuntimeError("UNKNOWN", `container "${record.id}" is in CONTAINER_${record.state.name.toUpperCase()} state`);
    if (sandbox.state.name !== "ready") throw new RuntimeError("UNKNOWN", `sandbox container "${sandbox.id}" is not running`);
    const image = environment.images.find(record.imageID);
    if (image === undefined) throw new RuntimeError("NOT_FOUND", `failed to get image "${record.imageID}": not found`);
    let spec: ProcessSpec | undefined;
    try {
      mkdirSync(runDirectory(environment.layout, record.id), { recursive: true, mode: 0o711 });
      environment.cgroups.create(record.cgroupPath);
      environment.cgroups.applyLimits(record.cgroupPath, record.config.linux?.resources);
      const launch = describeLaunch(environment, record, sandbox, image, {
        targetPID: this.#targetPID(record.config),
        layerWith: (points) => this.#layerWith(record, points),
      });
      spec = launch.process;
      const program = assembleContainer({ ...launch, deviceFilter: this.#limitDevices(record) });
      await environment.memoryLimits?.watch(record);
      const startedAt = nowNanoseconds(environment);
      const shim = await environment.launcher.startShim(program);
      const started = containerStarted(this.get(record.id), { startedAt, pid: shim.pid, shimPID: shim.shimPID });
      this.#save(started);
      this.#follow(started, shim);
      this.#emit("started", record.id, record.sandboxID);
    } catch (error) {
      await this.#onStartFailed(record, error, spec?.argv[0] ?? "");
    }
  }

  /** Throws unless the failure is the process's own. */
  async #onStartFailed(record: ContainerRecord, error: unknown, command: string): Promise<void> {
    const [refused, message, now] = [refusedExecutable(error), describeStartError(error, command), nowNanoseconds(this.environment)];
    // Its log may be empty, but is not missing.
    const log = record.logPath === "" ? undefined : attempt(() => new LogFile(record.logPath));
    if (refused === undefined) this.#save(containerStartFailed(record, now, message));
    else {
      const lines = new LogFormatter(record.config.tty ? "stdout" : "stderr").push(refused.output, formatTimestamp(now));
      attempt(() => log?.append(lines));
      const started = containerStarted(record, { startedAt: now, pid: 0, shimPID: 0 });
      this.#save(containerExited(started, { finishedAt: now, exitCode: refused.exitCode, oomKilled: false }));
    }
    log?.close();
    await this.#cleanUp(record);
    this.#emit("stopped", record.id, record.sandboxID);
    if (refused === undefined) throw new RuntimeError("UNKNOWN", message, { cause: error });
  }

  #layerWith(record: ContainerRecord, points: readonly MountPoint[]): string | undefined {
    const layers = this.environment.mountPoints;
    const name = layers.provide(points, () => new Set([...this.records.values()].map(({ mountPoints }) => mountPoints)));
    if (name === undefined) return undefined;
    this.#save({ ...record, mountPoints: name });
    return layers.pathOf(name);
  }

  #limitDevices({ config, cgroupPath }: ContainerRecord): DeviceFilter | undefined {
    if (config.linux?.securityContext?.privileged === true) return undefined;
    const { cgroups, privileges } = this.environment;
    const filter = cgroups.applyDeviceRules(cgroupPath, planDeviceRules(observeDevices(config)));
    // In a user namespace neither filters nor device files can be made.
    return privileges.makesDevices ? filter : undefined;
  }

  /** Throws if the container is to join the processes of one that does not run. */
  #targetPID(config: ContainerConfig): number | undefined {
    const options = config.linux?.securityContext?.namespaceOptions;
    if (options?.pid !== NamespaceMode.TARGET) return undefined;
    const { id, state } = this.get(options.targetId);
    if (state.name === "running") return state.pid;
    const why = `is not running - in state CONTAINER_${state.name.toUpperCase()}`;
    throw new RuntimeError("UNKNOWN", `invalid target container: container "${id}" ${why}`);
  }

  /** Attaches to a started shim: reads its output, waits for its end. */
  #follow(record: ContainerRecord, shim: WatchedShim): void {
    const { layout, logger, exits } = this.environment;
    const { id, config } = record;
    const output = new ContainerOutput({
      logPath: record.logPath,
      journalPath: outputJournal(layout, id),
      outputPipe: pipe(layout, id, "output"),
      answersPipe: pipe(layout, id, "output-answers"),
      plainPipes: (config.tty ? (["stdout"] as const) : (["stdout", "stderr"] as const)).map((name) => [name, pipe(layout, id, name)]),
      logger: logger.child({ container: id }),
      now: () => nowNanoseconds(this.environment),
    });
    let settle = (): void => {};
    const exited = new Promise<void>((resolve) => {
      settle = resolve;
    });
    this.#running.set(id, { output, exited, settle });
    exits.watch(id, {
      shim,
      onExit: (exit) => {
        this.#onExit(id, exit).catch((error: unknown) => logger.error("Recording a container's exit failed", { container: id, error }));
      },
    });
  }

  async #onExit(id: string, exit: ObservedExit | undefined): Promise<void> {
    const record = this.records.get(id);
    const running = this.#running.get(id);
    if (record === undefined || running === undefined || record.state.name !== "running") return;
    const { cgroups, memoryLimits } = this.environment;
    memoryLimits?.forget(id);
    const isSampled = memoryLimits?.wasKilled(id) === true;
    // It may have exited between the sample and the signal, but a cgroup would have killed it before that.
    const killed = { oomKilled: isSampled || cgroups.oomKills(record.cgroupPath) > 0n, ...(isSampled && { exitCode: 128 + sigkill }) };
    // What shares the sandbox's pid namespace outlives the first process, and would hold the output open.
    if (exit === undefined || !hasOwnProcesses(record)) await this.#killAll(record);
    // A shim whose container's output is still held by something waits for the end of that.
    if (!(await isDrained(running.output))) endShim(record.state.shimPID);
    running.output.close();
    this.#save(
      exit === undefined ? containerLost(record, nowNanoseconds(this.environment)) : containerExited(record, { ...exit, ...killed }),
    );
    this.#running.delete(id);
    await this.#cleanUp(record);
    running.settle();
    this.#emit("stopped", id, record.sandboxID);
  }

  #killAll({ id, cgroupPath }: ContainerRecord): Promise<void> {
    const { cgroups } = this.environment;
    return cgroups.kind === "none" ? killLeftovers(id) : cgroups.killAll(cgroupPath);
  }

  async #cleanUp(record: ContainerRecord): Promise<void> {
    if (this.#cleaned.has(record.id)) return;
    this.environment.memoryLimits?.forget(record.id);
    const isGone = await this.environment.cgroups.remove(record.cgroupPath);
    removeTree(runDirectory(this.environment.layout, record.id));
    removeFile(this.environment.exits.fileOf(record.id));
    if (isGone && this.records.has(record.id)) this.#cleaned.add(record.id);
  }

  /** Sends the stop signal, waits up to `timeoutMs`, then sends SIGKILL. Idempotent; the caller reports NOT_FOUND. */
  async stop(id: string, timeoutMs: number): Promise<void> {
    const record = this.get(id);
    const running = this.#running.get(record.id);
    if (record.state.name !== "running" || running === undefined) return;
    if (timeoutMs > 0) {
      if (running.isSignaled !== true) this.#signal(record, record.stopSignal);
      running.isSignaled = true;
      if (await settlesWithin(running.exited, timeoutMs)) return;
    }
    this.#signal(record, sigkill);
    if (!hasOwnProcesses(record)) await this.#killAll(record);
    if (await settlesWithin(running.exited, killTimeoutMs)) return;
    throw new RuntimeError("DEADLINE_EXCEEDED", `failed to kill container "${record.id}": context deadline exceeded`);
  }

  async remove(id: string): Promise<void> {
    const record = findByIDPrefix(this.records, id);
    if (record === undefined) return;
    await this.stop(record.id, 0);
    await this.#lock.run(record.id, async () => {
      if (!this.records.has(record.id)) return;
      await this.#cleanUp(record);
      this.environment.containerRecords.remove(record.id);
      this.records.delete(record.id);
      this.#cleaned.delete(record.id);
      this.#leave(record);
      this.#emit("deleted", record.id, record.sandboxID);
    });
  }

  /** Changes limits of a created or running container. Fields that are 0 stay as they are. */
  updateResources(id: string, resources: LinuxContainerResources): void {
    const record = this.get(id);
    if (record.state.name === "exited")
      throw new RuntimeError("UNKNOWN", `failed to update container "${record.id}": container is in CONTAINER_EXITED state`);
    const linux = record.config.linux ?? { resources: undefined, securityContext: undefined };
    const merged = mergeResources(linux.resources, resources);
    const memoryLimits = record.state.name === "running" ? this.environment.memoryLimits : undefined;
    if (limitOf(merged) < limitOf(linux.resources)) memoryLimits?.checkFits(limitOf(merged), record.sandboxID, record.id);
    // A new limit of memory must not take the container's swap away.
    if (record.state.name === "running") this.environment.cgroups.applyLimits(record.cgroupPath, { ...resources, unified: merged.unified });
    this.#save({ ...record, config: { ...record.config, linux: { ...linux, resources: merged } } });
    void memoryLimits?.watch(this.get(record.id));
  }

  reopenLog(id: string): void {
    const record = this.get(id);
    if (record.state.name !== "running") throw new RuntimeError("UNKNOWN", "container is not running");
    this.#running.get(record.id)?.output.reopenLog();
  }

  /** A running container with what exec needs. Throws RuntimeError when it is not running. */
  execTarget(id: string, sandboxes: ReadonlyMap<string, SandboxRecord>): { record: ContainerRecord; pid: number; process: ProcessSpec } {
    const record = this.get(id);
    const sandbox = sandboxes.get(record.sandboxID);
    const image = this.environment.images.find(record.imageID);
    if (record.state.name !== "running" || sandbox === undefined)
      throw new RuntimeError("UNKNOWN", `failed to exec in container: container is in CONTAINER_${record.state.name.toUpperCase()} state`);
    if (image === undefined) throw new RuntimeError("NOT_FOUND", `failed to get image "${record.imageID}": not found`);
    return { record, pid: record.state.pid, process: describeProcess(this.environment, record.config, sandbox, image) };
  }

  /** Lets go of output pipes without touching containers; they are found again by recover(). */
  close(): void {
    for (const { output } of this.#running.values()) output.close();
  }

  #enter(name: string, id: string, sandboxID: string): void {
    this.#names.set(name, id);
    this.#idsBySandbox.set(sandboxID, [...(this.#idsBySandbox.get(sandboxID) ?? []), id]);
  }

  #leave({ id, sandboxID }: ContainerRecord): void {
    for (const [name, holder] of this.#names) if (holder === id) this.#names.delete(name);
    const others = (this.#idsBySandbox.get(sandboxID) ?? []).filter((other) => other !== id);
    if (others.length > 0) this.#idsBySandbox.set(sandboxID, others);
    else this.#idsBySandbox.delete(sandboxID);
  }

  #signal(record: ContainerRecord, signal: number): void {
    if (record.state.name === "running") signalShimmed(record.state, signal);
  }

  #save(record: ContainerRecord): void {
    this.environment.containerRecords.write(record);
    this.records.set(record.id, record);
  }

  #emit(kind: ContainerEventKind, id: string, sandboxID: string): void {
    this.environment.onEvent({ kind, id, sandboxID, at: nowNanoseconds(this.environment) });
  }
}

/** In a pid namespace of its own, which the kernel empties when the first of them ends. */
const hasOwnProcesses = ({ config }: ContainerRecord): boolean =>
  config.linux?.securityContext?.namespaceOptions?.pid === NamespaceMode.CONTAINER;

/** Waits until all output was taken, however long that takes while some comes. False: it is held open, and silent. */
async function isDrained(output: ContainerOutput): Promise<boolean> {
  for (;;) {
    const before = output.takenBytes;
    const hasEnded = await settlesWithin(output.drained, drainTimeoutMs);
    if (hasEnded || output.takenBytes === before) return hasEnded;
  }
}

function mergeResources(current: LinuxContainerResources | undefined, update: LinuxContainerResources): LinuxContainerResources {
  if (current === undefined) return update;
  const pick = (next: bigint, previous: bigint): bigint => (next === 0n ? previous : next);
  return {
    cpuPeriod: pick(update.cpuPeriod, current.cpuPeriod),
    cpuQuota: pick(update.cpuQuota, current.cpuQuota),
    cpuShares: pick(update.cpuShares, current.cpuShares),
    memoryLimitInBytes: pick(update.memoryLimitInBytes, current.memoryLimitInBytes),
    oomScoreAdj: current.oomScoreAdj,
    cpusetCpus: update.cpusetCpus || current.cpusetCpus,
    cpusetMems: update.cpusetMems || current.cpusetMems,
    hugepageLimits: update.hugepageLimits.length > 0 ? update.hugepageLimits : current.hugepageLimits,
    unified: { ...current.unified, ...update.unified },
    memorySwapLimitInBytes: pick(update.memorySwapLimitInBytes, current.memorySwapLimitInBytes),
  };
}
