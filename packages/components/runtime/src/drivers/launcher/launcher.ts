// Runs launcher programs as processes and reads what they report.
//
// Owns:  the launcher's executable file, program files while they start.
// Not:   what the programs do (core/launch), which process belongs to whom (drivers/runtime.ts).
// L1. Shims are their own sessions: they outlive this process and its signals.
// L2. A program file is removed as soon as its process has mapped it.

import { type ChildProcess, spawn } from "node:child_process";
import { chmodSync, mkdirSync, readdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Duplex, Readable, Writable } from "node:stream";
import { attempt } from "@lenj/base";
import { removeFile } from "@lenj/component-base";
import { type Architecture, type AssembledProgram, encodeLauncher, formatErrno } from "@lenj/syscalls";
import { RuntimeError } from "../../core/errors.js";
import { decodeReport, type Report, reportBytes } from "../../core/launch/reports.js";
import { assembleStarter } from "../../core/launch/starter-program.js";
import { type StartedProgram, Starter } from "./starter.js";

/** A shim whose process is in place. */
export interface StartedShim {
  /** The process the shim waits for. */
  readonly pid: number;
  readonly shimPID: number;
  /** Resolves when the shim has exited, or with false if that can no longer be observed. */
  readonly ended: Promise<boolean>;
}

/** A program that failed, with the call that did. */
export class LaunchError extends Error {
  override readonly name = "LaunchError";
  constructor(
    readonly call: string,
    readonly errno: number,
  ) {
    super(`${call}: ${formatErrno(errno)}`);
  }
}

/** A running foreground program: exec or port forward. */
export interface ForegroundProgram {
  /** Kills the shim, and with it the process. */
  kill(): void;
  /** Resolves with the pid once started; rejects with LaunchError. */
  readonly started: Promise<number>;
  /** Resolves with the wait status; rejects when the program ended without one. */
  readonly exited: Promise<number>;
  readonly stdin: Writable;
  readonly stdout: Readable;
  readonly stderr: Readable;
  readonly control: Writable;
  /** Resolves when the program is gone and its streams have ended. */
  readonly closed: Promise<void>;
}

export class Launcher {
  readonly #executable: string;
  readonly #programs: string;
  readonly #starter: Starter;
  #count = 0;

  /** `directory` must be on a file system that allows execution. */
  constructor(
    directory: string,
    readonly architecture: Architecture,
  ) {
    this.#programs = join(directory, "programs");
    this.#executable = join(directory, "shim");
    mkdirSync(this.#programs, { recursive: true, mode: 0o700 });
    for (const name of readdirSync(this.#programs)) if (/^\d+-\d+$/.test(name)) removeFile(join(this.#programs, name));
    // By rename: an executable that a shim of an earlier run uses cannot be written to.
    const draft = `${this.#executable}.${process.pid}`;
    writeFileSync(draft, encodeLauncher(architecture));
    chmodSync(draft, 0o755);
    renameSync(draft, this.#executable);
    this.#starter = new Starter(this.#executable, this.#write(assembleStarter(architecture, this.#executable)));
  }

  /**
   * Runs a container's or sandbox's program and resolves once its process executes. Rejects with LaunchError; nothing is left running then.
   */
  async startShim(program: AssembledProgram): Promise<StartedShim> {
    const { pid: shimPID, reports, ended } = await this.#start(program);
    const failure = reports.find((report) => report.kind === "failed");
    if (failure !== undefined) {
      // Otherwise it would wait forever for a reader of its output.
      endProcess(shimPID);
      await ended;
      throw new LaunchError(program.describe(failure.recordAddress), failure.errno);
    }
    const started = reports.find((report) => report.kind === "started");
    if (started === undefined) {
      await ended;
      throw new RuntimeError("UNKNOWN", "shim exited before its process was started");
    }
    return { pid: started.pid, shimPID, ended };
  }

  /** Runs a program that has nothing to report and waits for its end. */
  async runToEnd(program: AssembledProgram): Promise<void> {
    const { ended } = await this.#start(program);
    if (!(await ended)) throw new RuntimeError("UNKNOWN", "cannot run the launcher: its starter was killed");
  }

  /** Leaves shims running. */
  close(): void {
    this.#starter.close();
  }

  async #start(program: AssembledProgram): Promise<StartedProgram> {
    const file = this.#write(program);
    try {
      return await this.#starter.start(file);
    } finally {
      removeFile(file);
    }
  }

  /** Runs a program whose descriptors 0-2 and 4 are streams of the caller's. */
  runForeground(program: AssembledProgram): ForegroundProgram {
    const { child, file } = this.#spawn(program, ["pipe", "pipe", "pipe", "pipe", "pipe"]);
    const closed = new Promise<void>((resolve) => child.once("close", () => resolve()));
    let onStarted: (pid: number) => void = () => {};
    let onExited: (status: number) => void = () => {};
    let fail: (error: Error) => void = () => {};
    const started = new Promise<number>((resolve, reject) => {
      onStarted = resolve;
      fail = reject;
    });
    const exited = new Promise<number>((resolve, reject) => {
      onExited = resolve;
      const failStart = fail;
      fail = (error) => {
        failStart(error);
        reject(error);
      };
    });
    // Callers look at one of the two; the other's rejection is the same error.
    started.catch(() => {});
    exited.catch(() => {});
    readReports(child.stdio[3] as Readable, (report) => {
      removeFile(file);
      if (report.kind === "started") onStarted(report.pid);
      else if (report.kind === "exited") onExited(report.waitStatus);
      else fail(new LaunchError(program.describe(report.recordAddress), report.errno));
    });
    child.once("error", fail);
    // After a good end both promises are settled and this does nothing.
    void closed.then(() =>
      fail(new RuntimeError("UNKNOWN", `process exited without a status (exit code ${child.exitCode}, signal ${child.signalCode})`)),
    );
    const control = child.stdio[4] as Duplex;
    for (const stream of [child.stdin, child.stdout, child.stderr, control]) stream?.on("error", () => {}); // EPIPE: the process is gone, its exit says so.
    return {
      kill: () => void child.kill("SIGKILL"),
      started,
      exited,
      stdin: child.stdin as Writable,
      stdout: child.stdout as Readable,
      stderr: child.stderr as Readable,
      control,
      closed,
    };
  }

  #spawn(program: AssembledProgram, stdio: ("pipe" | "ignore")[]): { child: ChildProcess; file: string } {
    const file = this.#write(program);
    return { child: spawn(this.#executable, [file], { detached: true, stdio, env: {}, cwd: "/" }), file };
  }

  #write({ image }: AssembledProgram): string {
    const file = `${this.#programs}/${process.pid}-${this.#count++}`;
    writeFileSync(file, image, { mode: 0o600 });
    return file;
  }
}

function endProcess(pid: number): void {
  attempt(() => process.kill(pid, "SIGKILL")); // It has just ended.
}

function readReports(status: Readable, onReport: (report: Report) => void): void {
  let held = Buffer.alloc(0);
  status.on("data", (chunk: Buffer) => {
    held = Buffer.concat([held, chunk]);
    while (held.length >= reportBytes) {
      onReport(decodeReport(held.subarray(0, reportBytes)));
      held = held.subarray(reportBytes);
    }
  });
  status.on("error", () => {}); // A reset is an end; what was reported counts.
}
