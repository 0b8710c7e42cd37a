// What makes life hard for a lab's processes while they run: bad disks, little room on a node, a frozen node.
//
// Owns:  the programs that do it. H1. A hardship belongs to a name: who is started again under it has it again, until it is taken back.

import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { attempt } from "@lenj/base";
import { findProgram, programFile } from "@lenj/base/programs";
import type { FaultParameters } from "@lenj/faults";
import { run } from "../../../../host/drivers/run.js";
import { type ProcessOptions, SupervisedProcess } from "../../../namespaces/drivers/supervised-process.js";
import { planDiskFault } from "../disk-plan.js";

/** A program appears some time after the shell that starts it. */
const appearMsMax = 5_000;
const pollMs = 20;

/**
 * Run inside a node, whose /proc has nothing but its own processes: stops each but the init and itself, again until none has slipped through
 * by a fork, and prints their numbers. Those that were stopped already are not among them.
 */
const freezeScript = `
  stopped=" "
  for round in 1 2 3 4 5 6 7 8; do
    before=$stopped
    for folder in /proc/[0-9]*; do
      pid=\${folder#/proc/}
      case " 1 $$$stopped" in *" $pid "*) continue ;; esac
      read -r stat < $folder/stat || continue
      case \${stat##*) } in T*) continue ;; esac
      kill -STOP $pid && stopped="$stopped$pid "
    done 2>/dev/null
    [ "$stopped" = "$before" ] && break
  done
  echo $stopped`;

export interface HardshipPorts {
  /** Undefined while it does not run. */
  readonly pidOf: (process: string) => number | undefined;
  /** Runs a program on a node. */
  readonly commandOn: (node: string, program: string, args: readonly string[]) => ReturnType<ProcessOptions["command"]>;
  readonly logFileOf: (process: string) => string;
}

export class Hardships {
  readonly #disks = new Map<string, { readonly quality: FaultParameters<"io-fault">; tracer?: ChildProcess }>();
  readonly #presses = new Map<string, SupervisedProcess>();
  /** Node → processes that were stopped, by the numbers that they have inside. */
  readonly #frozen = new Map<string, readonly string[]>();

  constructor(readonly ports: HardshipPorts) {}

  isFrozen(node: string): boolean {
    return this.#frozen.has(node);
  }

  /** Undefined clears the fault. */
  async setDisk(name: string, quality: FaultParameters<"io-fault"> | undefined): Promise<void> {
    await endOf(this.#disks.get(name)?.tracer);
    this.#disks.delete(name);
    if (quality === undefined) return;
    if (findProgram("strace") === undefined)
      throw new Error("Bad disks are made with the program strace, which is missing (Debian package strace)");
    this.#disks.set(name, { quality });
    await this.onStarted(name);
    await this.#confirmAttached(name);
  }

  /** Throws Error, and forgets the fault, if strace cannot attach to a running process: the host may forbid ptrace. */
  async #confirmAttached(name: string): Promise<void> {
    const disk = this.#disks.get(name);
    const [tracer, pid] = [disk?.tracer, this.ports.pidOf(name)];
    if (tracer === undefined || pid === undefined) return;
    // A process that the fault itself has ended is no failure.
    while (this.ports.pidOf(name) === pid && disk?.tracer === tracer && this.#disks.get(name) === disk && !isTracedBy(pid, tracer)) {
      if (tracer.pid === undefined || (tracer.exitCode ?? 0) !== 0) {
        this.#disks.delete(name);
        throw new Error(`Cannot inject a disk fault into ${name}: strace cannot attach to it. Check that the host allows ptrace.`);
      }
      if (tracer.exitCode !== null || tracer.signalCode !== null) return;
      await new Promise((resolve) => setTimeout(resolve, pollMs));
    }
  }

  /** To be told of every start. */
  async onStarted(name: string): Promise<void> {
    const disk = this.#disks.get(name);
    if (disk === undefined) return;
    const deadlineMs = performance.now() + appearMsMax;
    while (this.ports.pidOf(name) === undefined && performance.now() < deadlineMs)
      await new Promise((resolve) => setTimeout(resolve, pollMs));
    const pid = this.ports.pidOf(name);
    if (pid === undefined || this.#disks.get(name) !== disk) return;
    await endOf(disk.tracer);
    disk.tracer = spawn("strace", planDiskFault(pid, disk.quality), { stdio: "ignore" });
    disk.tracer.on("error", () => {}); // It was there a moment ago.
  }

  async stress(node: string, pressure: FaultParameters<"stress"> | undefined): Promise<void> {
    await this.#presses.get(node)?.stop(0);
    this.#presses.delete(node);
    if (pressure === undefined) return;
    const { cpus = 0, memoryBytes = 0, diskBytes = 0 } = pressure;
    const name = `${node}/pressure`;
    const args = [programFile("lab/dist/bin/stress.js"), String(cpus), String(memoryBytes), String(diskBytes)];
    const program = new SupervisedProcess({
      spec: { name },
      logFile: this.ports.logFileOf(name),
      onEvent: () => {},
      command: () => this.ports.commandOn(node, process.execPath, args),
    });
    program.start();
    this.#presses.set(node, program);
  }

  /** Its kernel goes on: connections are accepted and packets forwarded, and nobody reads them. */
  async freeze(node: string): Promise<void> {
    const pids = (await this.#shell(node, freezeScript)).match(/\d+/g) ?? [];
    this.#frozen.set(node, [...(this.#frozen.get(node) ?? []), ...pids]);
  }

  /** Does nothing to a node that is not frozen. */
  async thaw(node: string): Promise<void> {
    const pids = this.#frozen.get(node) ?? [];
    this.#frozen.delete(node);
    // Some may have been killed meanwhile.
    if (pids.length > 0) await this.#shell(node, `kill -CONT ${pids.join(" ")} 2>/dev/null || true`);
  }

  /** What was frozen has ended with the node. */
  onPoweredOff(node: string): void {
    this.#frozen.delete(node);
  }

  #shell(node: string, script: string): Promise<string> {
    const { program, args } = this.ports.commandOn(node, "sh", ["-c", script]);
    return run(program, args);
  }

  async close(): Promise<void> {
    await Promise.allSettled([...this.#frozen.keys()].map((node) => this.thaw(node)));
    await Promise.all([...this.#disks.values()].map(({ tracer }) => endOf(tracer)));
    await Promise.all([...this.#presses.values()].map((program) => program.stop(0)));
  }
}

function isTracedBy(pid: number, tracer: ChildProcess): boolean {
  return attempt(() => readFileSync(`/proc/${pid}/status`, "utf8").includes(`TracerPid:\t${tracer.pid}\n`)) ?? false;
}

/** strace lets go of its process when it is told to end. */
async function endOf(child: ChildProcess | undefined): Promise<void> {
  if (child?.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
  const ended = new Promise((resolve) => child.once("exit", resolve));
  child.kill("SIGTERM");
  await ended;
}
