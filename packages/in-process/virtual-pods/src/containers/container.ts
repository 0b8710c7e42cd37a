// One container: its processes, files, log and resource usage.
//
// Owns:  its clock and its listeners; destroy() ends them.
// C1. Signals and exits are delivered by timers, never during the call that causes them.
// C2. As on Linux, the first process ignores SIGTERM unless it has a handler.

import { delay, type Random } from "@lenj/base";
import { decodeLossless } from "@lenj/base/bytes";
import type { Exit, Workload } from "@lenj/fake-nodes/parts";
import { annotations, type cri, type Draft } from "@lenj/kubelet";
import { childController, untilAborted } from "@lenj/shell/cancellation";
import { type FileTree, type MemoryFiles, resolvePath } from "@lenj/shell/files";
import { Pipe } from "@lenj/shell/pipe";
import { inputOf, type Process } from "@lenj/shell/process";
import { spawn } from "@lenj/shell/spawn";
import { type Image, mebibyte, type System } from "../images/image.js";
import { type Handler, NetworkError } from "../network/messages.js";
import type { NetworkNamespace } from "../network/network.js";
import { ContainerClock } from "./container-clock.js";
import { CPU, type CPUPeriod } from "./cpu.js";
import { ContainerLog, type SavedLog } from "./log.js";
import { MainProgram, type SavedProgram } from "./main-program.js";
import type { MountedFiles } from "./mounts.js";
import type { ProcessTable } from "./processes.js";

export interface ContainerOptions {
  readonly config: Draft<cri.ContainerConfig>;
  readonly image: Image;
  readonly namespace: NetworkNamespace;
  readonly files: MountedFiles;
  /** The part of `files` that is not mounted. */
  readonly root: MemoryFiles;
  readonly processes: ProcessTable;
  readonly hostname: string;
  /** The limits of a container that has none. */
  readonly node: { readonly milliCPU: number; readonly memoryBytes: number };
}

export interface SavedContainer extends Pick<ContainerOptions, "config"> {
  readonly root: FileTree;
  readonly log: SavedLog;
  readonly cpu: readonly CPUPeriod[];
  readonly resources: Draft<cri.LinuxContainerResources> | undefined;
  readonly program: SavedProgram | undefined;
}

export type Streams = Pick<Process, "stdin" | "stdout" | "stderr" | "terminal" | "onTerminate">;

const killedCode = 137;
const startMs = 5;
const requestCPUMs = 1;

export class Container implements Workload, System {
  readonly clock: ContainerClock;
  readonly random: Random;
  readonly namespace: NetworkNamespace;
  readonly files: MountedFiles;
  readonly processes: ProcessTable;
  readonly imageName: string;
  readonly user: System["user"];
  readonly log: ContainerLog;
  readonly main = new MainProgram();
  /** Its timers also fire while the container is paused. */
  readonly #kernelClock: ContainerClock;
  readonly #cpu: CPU;
  readonly #inherited: Pick<Process, "env" | "cwd" | "files" | "clock" | "commands">;
  /** Of processes and listeners. */
  readonly #running = new Set<AbortController>();
  #resources: SavedContainer["resources"];
  #savedProgram: SavedProgram | undefined;
  #memoryBytes = mebibyte / 2;
  #memoryBytesMax = 0;
  #onTerminate: (() => void) | undefined;
  #onExit: ((exit: Exit) => void) | undefined;

  constructor(readonly options: ContainerOptions) {
    const { config, image, namespace, files, processes, hostname } = options;
    const { clock, random } = namespace.host.network;
    const { runAsUser, runAsGroup, supplementalGroups = [] } = config.linux?.securityContext ?? {};
    const gid = Number(runAsGroup?.value ?? 0);
    this.clock = new ContainerClock(clock);
    this.random = random;
    this.namespace = namespace;
    this.files = files;
    this.processes = processes;
    this.imageName = config.image?.userSpecifiedImage ?? "";
    this.user = { uid: Number(runAsUser?.value ?? 0), gid, groups: [...new Set([gid, ...supplementalGroups.map(Number)])] };
    this.log = new ContainerLog(clock);
    this.#kernelClock = new ContainerClock(clock);
    this.#cpu = new CPU(clock);
    const variables = Object.fromEntries(
      (config.envs ?? []).map(({ key = "", value }) => [key, value === undefined ? "" : decodeLossless(value)]),
    );
    this.#inherited = {
      env: { PATH: "/usr/local/bin:/usr/bin:/bin", HOSTNAME: hostname, HOME: "/root", ...image.env, ...variables },
      cwd: workingDirOf(config, image),
      files,
      clock: this.clock,
      commands: this.main.track(processes.track(image.commands(this), this.user.uid)),
    };
  }

  get usage(): Workload["usage"] {
    return { milliCPU: this.#cpu.millicores, memoryBytes: this.#memoryBytes };
  }

  get cpuNanoSeconds(): number {
    return this.#cpu.usedMs * 1e6;
  }

  save(): SavedContainer {
    const { config, root } = this.options;
    return {
      config,
      root: root.copyTree(),
      log: this.log.save(),
      cpu: this.#cpu.save(),
      resources: this.#resources,
      program: this.main.save(),
    };
  }

  /** Call it before `start`. */
  restore({ root, log, cpu, resources, program }: SavedContainer): void {
    this.options.root.replaceTree(root);
    this.log.restore(log);
    this.#cpu.restore(cpu);
    this.#resources = resources;
    this.#savedProgram = program;
  }

  memoryOf<Memory extends object>(caller: Process, initial: Memory): Memory {
    return this.main.memoryOf(caller, initial);
  }

  start(onExit: (exit: Exit) => void): void {
    const { config, image } = this.options;
    const { command = [], args = [] } = config;
    const argv =
      command.length > 0 ? [...command, ...args] : [...(image.entrypoint ?? []), ...(args.length > 0 ? args : (image.cmd ?? []))];
    this.#onExit = onExit;
    this.resize(this.#resources ?? config.linux?.resources ?? {});
    const killer = new AbortController();
    const saved = this.#savedProgram;
    const streams: Streams = {
      ...(saved && { env: saved.env, cwd: saved.cwd }),
      stdin: config.stdin ? new Pipe() : inputOf(""),
      stdout: (text) => this.log.write("stdout", text),
      stderr: (text) => this.log.write("stderr", text),
      onTerminate: (handler) => {
        this.#onTerminate = handler;
      },
    };
    this.main.onStart({ ...streams, signal: killer.signal }, saved);
    try {
      void this.exec(saved?.argv ?? argv, streams, killer).then((code) => this.#exitAfter(0, code));
    } catch (error) {
      onExit({ code: 128, reason: "StartError", message: (error as Error).message });
      throw error;
    }
  }

  /** Throws at once if the command cannot start. Aborting `killer` kills it. */
  exec(argv: readonly string[], streams: Streams, killer = new AbortController()): Promise<number> {
    if (this.#onExit === undefined) throw new Error("container is not running");
    this.#checkExecutable(argv[0] ?? "");
    const { signal } = killer;
    this.#running.add(killer);
    return delay(this.clock, startMs, signal)
      .then(() => spawn(argv, { ...this.#inherited, ...streams, signal }))
      .catch(() => killedCode)
      .finally(() => this.#running.delete(killer));
  }

  terminate(): void {
    this.clock.after(0, () => this.#onTerminate?.());
  }

  stop(graceMs: number): void {
    if (graceMs > 0) this.terminate();
    this.#exitAfter(graceMs, killedCode);
  }

  destroy(): void {
    this.#onExit = undefined;
    this.log.close();
    this.clock.stop();
    this.#kernelClock.stop();
    this.#cpu.setLimit(0);
    for (const each of this.#running) each.abort();
  }

  resize(resources: Draft<cri.LinuxContainerResources>): void {
    const { cpuQuota, cpuPeriod, memoryLimitInBytes } = resources;
    this.#resources = resources;
    const { milliCPU, memoryBytes } = this.options.node;
    this.#cpu.setLimit(Math.min(Number(cpuQuota) / Number(cpuPeriod) || Infinity, milliCPU / 1000));
    this.#memoryBytesMax = Number(memoryLimitInBytes) || memoryBytes;
    this.#checkMemory();
  }

  useCPU(cpuMs: number): Promise<void> {
    return delay(this.clock, this.#cpu.enqueue(cpuMs));
  }

  hold({ millicores = 0, memoryBytes = 0 }: Parameters<System["hold"]>[0]): () => void {
    let isHeld = true;
    this.#cpu.addLoad(millicores);
    this.#memoryBytes += memoryBytes;
    this.#checkMemory();
    return () => {
      if (!isHeld) return;
      isHeld = false;
      this.#cpu.addLoad(-millicores);
      this.#memoryBytes -= memoryBytes;
    };
  }

  listen(port: number, handler: Handler, signal: AbortSignal): () => Promise<unknown> {
    const { listeners } = this.namespace;
    signal.throwIfAborted();
    if (!Number.isInteger(port) || port < 0 || port > 65_535) throw new NetworkError("EINVAL", `invalid port ${port}`);
    if (listeners.has(port)) throw new NetworkError("EADDRINUSE", `address already in use :::${port}`);
    const server = childController(signal);
    const open = new Map<AbortController, Promise<unknown>>();
    const serve: Handler = (request) => {
      server.signal.throwIfAborted();
      const connection = new AbortController();
      const handled = this.useCPU(requestCPUMs).then(() => handler(request));
      const response = untilAborted(connection.signal, handled).finally(() => open.delete(connection));
      open.set(connection, response);
      return response;
    };
    const close = (): Promise<unknown> => {
      if (listeners.get(port) === serve) listeners.delete(port);
      return Promise.allSettled(open.values());
    };
    server.signal.addEventListener("abort", () => {
      void close();
      for (const [connection] of open) connection.abort();
    });
    listeners.set(port, serve);
    this.#running.add(server);
    return close;
  }

  #checkExecutable(path: string): void {
    const { commands, cwd } = this.#inherited;
    if (Object.hasOwn(commands, path.replace(/^(\/usr(\/local)?)?\/s?bin\//, ""))) return;
    if (path.includes("/") && "sh" in commands && this.files.typeOf(resolvePath(cwd, path)) === "file") return;
    const why = path.includes("/") ? `stat ${path}: no such file or directory` : "executable file not found in $PATH";
    throw new Error(`unable to start container process: exec: ${JSON.stringify(path)}: ${why}`);
  }

  #checkMemory(): void {
    if (this.#memoryBytes <= this.#memoryBytesMax) return;
    this.#exitAfter(0, killedCode, "OOMKilled");
    this.log.close();
    for (const each of this.#running) each.abort();
  }

  #exitAfter(delayMs: number, code: number, reason = code === 0 ? "Completed" : "Error"): void {
    this.#kernelClock.after(delayMs, () => {
      this.log.close();
      this.#onExit?.({ code, reason, message: this.#terminationMessage(code) });
    });
  }

  #terminationMessage(code: number): string {
    const settings = this.options.config.annotations ?? {};
    const path = resolvePath("/", settings[annotations.terminationMessagePath] ?? "");
    const written = this.files.typeOf(path) === "file" ? this.files.read(path).slice(-4096) : "";
    const usesLog = code !== 0 && settings[annotations.terminationMessagePolicy] === "FallbackToLogsOnError";
    return written || (usesLog ? this.log.tail(80).slice(-2048) : "");
  }
}

export const workingDirOf = (config: Draft<cri.ContainerConfig>, image: Image): string =>
  resolvePath("/", config.workingDir || image.workingDir || "/");
