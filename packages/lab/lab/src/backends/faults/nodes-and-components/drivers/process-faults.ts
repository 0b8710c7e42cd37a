// What makes life hard for a lab's processes while they run: bad disks, little room on a node, a frozen node.
//
// Owns:  the programs that do it. H1. A hardship belongs to a name: who is started again under it has it again, until it is taken back.

import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { attempt, coded, getOrInsert, pollUntil, SystemClock } from "@lenj/base";
import { findProgram, programFile } from "@lenj/base/programs";
import type { FaultParameters } from "@lenj/faults";
import { type ProcessOptions, SupervisedProcess } from "../../../namespaces/drivers/supervised-process.js";
import { observeProcess } from "../../../namespaces/nodes/drivers/node-sandbox.js";
import { pidsOfNode, sendSignal, stopProcesses } from "../../pods/drivers/processes.js";
import { Undo } from "../../pods/drivers/undo.js";
import { isHit, planDiskFault } from "../disk-plan.js";

/** A program appears some time after the shell that starts it. */
const appearMsMax = 5_000;
const pollMs = 20;

export interface HardshipPorts {
  /** Undefined while it does not run. */
  readonly pidOf: (process: string) => number | undefined;
  /** Undefined while the node is powered off. */
  readonly initPidOf: (node: string) => number | undefined;
  /** The components of a node that run. */
  readonly pidsOf: (node: string) => readonly number[];
  /** The processes of a node that a fault has paused. */
  readonly pausedPidsOf: (node: string) => readonly number[];
  /** Runs a program on a node. */
  readonly commandOn: (node: string, program: string, args: readonly string[]) => ReturnType<ProcessOptions["command"]>;
  readonly logFileOf: (process: string) => string;
}

interface Freeze {
  readonly undo: Undo;
  readonly watchdog: NodeJS.Timeout;
  /** What other faults have started or woken on the node meanwhile, and was stopped again. */
  readonly late: Set<number>;
}

export class Hardships {
  readonly #disks = new Map<string, { readonly quality: FaultParameters<"io-fault">; tracer?: ChildProcess }>();
  readonly #presses = new Map<string, SupervisedProcess>();
  readonly #frozen = new Map<string, Freeze>();
  /** The calls that strace has delayed or failed, by process. */
  readonly diskHits = new Map<string, number>();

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
      throw new Error(`Cannot inject a disk fault into ${name}: strace is missing. Install the package strace.`);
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
        throw new Error(
          coded(
            "fault-needs-ptrace",
            `Cannot inject a disk fault into ${name}: strace cannot attach to it. Check that the host allows ptrace.`,
          ),
        );
      }
      if (tracer.exitCode !== null || tracer.signalCode !== null) return;
      await new Promise((resolve) => setTimeout(resolve, pollMs));
    }
  }

  /** To be told of every start. */
  async onStarted(name: string): Promise<void> {
    const disk = this.#disks.get(name);
    if (disk === undefined) return;
    const pid = await pollUntil(() => this.ports.pidOf(name), { clock: new SystemClock(), intervalMs: pollMs, timeoutMs: appearMsMax });
    if (pid === undefined || this.#disks.get(name) !== disk) return;
    await endOf(disk.tracer);
    const tracer = spawn("strace", planDiskFault(pid, disk.quality), { stdio: ["ignore", "ignore", "pipe"] });
    disk.tracer = tracer;
    createInterface(tracer.stderr).on("line", (line) => {
      if (isHit(line)) this.diskHits.set(name, (this.diskHits.get(name) ?? 0) + 1);
    });
    disk.tracer.on("error", () => {}); // It was there a moment ago.
  }

  async stress(node: string, pressure: FaultParameters<"stress"> | undefined): Promise<void> {
    const former = this.#presses.get(node);
    this.#presses.delete(node);
    await former?.stop(0);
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
    if (former === undefined || this.ports.initPidOf(node) !== undefined) program.start();
    this.#presses.set(node, program);
  }

  onPoweredOn(node: string): void {
    this.#presses.get(node)?.start();
  }

  /** Its kernel goes on: connections are accepted and packets forwarded, and nobody reads them. */
  async freeze(node: string): Promise<void> {
    const initPid = this.ports.initPidOf(node);
    if (initPid === undefined) throw new Error(`Cannot pause ${node}: it is powered off`);
    const { undo } = getOrInsert(this.#frozen, node, () => ({
      undo: new Undo(),
      watchdog: setInterval(() => this.keepFrozen(node), pollMs),
      late: new Set<number>(),
    }));
    await stopProcesses(() => pidsOfNode(initPid), undo);
  }

  /** Does nothing to a node that is not frozen. A process or pod that has a pause of its own stays paused. */
  async thaw(node: string): Promise<void> {
    const freeze = this.#frozen.get(node);
    if (freeze === undefined) return;
    clearInterval(freeze.watchdog);
    await freeze.undo.run();
    this.#frozen.delete(node);
    for (const pid of freeze.late) sendSignal(pid, "SIGCONT");
    for (const pid of this.ports.pausedPidsOf(node)) sendSignal(pid, "SIGSTOP");
  }

  keepFrozen(node: string): void {
    const late = this.#frozen.get(node)?.late;
    if (late === undefined) return;
    for (const pid of [...this.ports.pidsOf(node), this.#presses.get(node)?.pid()]) {
      if (pid === undefined || observeProcess(pid) !== "runs") continue;
      sendSignal(pid, "SIGSTOP");
      late.add(pid);
    }
  }

  /** What was frozen has ended with the node. */
  onPoweredOff(node: string): void {
    const freeze = this.#frozen.get(node);
    this.#frozen.delete(node);
    clearInterval(freeze?.watchdog);
    freeze?.undo.run().catch(() => {});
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
  const ended = new Promise((resolve) => child.once("close", resolve));
  child.kill("SIGTERM");
  await ended;
}
