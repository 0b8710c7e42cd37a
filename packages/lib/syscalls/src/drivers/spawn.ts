// Starts a program of system calls as a child process.
//
// Not:   files on disk: program and launcher have no name any more when they run.
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { accessSync, closeSync, constants, mkdtempSync, openSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { messageOf } from "@lenj/base";
import { encodeLauncher } from "../elf.js";
import type { AssembledProgram } from "../program.js";
import type { Architecture } from "../syscall-table.js";

export interface SpawnOptions {
  /** A command that becomes the program, such as nsenter with its arguments. */
  readonly through?: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
  readonly timeoutMs?: number;
  /** Its standard input is a pipe, too. */
  readonly hasInput?: boolean;
  /** It gets an IPC channel as `channelDescriptor`. */
  readonly hasChannel?: boolean;
  /** Or it gets this open file as `channelDescriptor`. */
  readonly file?: number;
}

export const channelDescriptor = 5;

/** The host's architecture. Throws if there is no launcher for it. */
export function architecture(): Architecture {
  if (process.arch !== "x64" && process.arch !== "arm64") throw new Error(`no launcher for ${process.arch}`);
  return process.arch;
}

/** Its standard output is a pipe. */
export function spawnProgram(program: AssembledProgram, options: SpawnOptions = {}): ChildProcess {
  const { through = [], env, timeoutMs, hasInput = false, hasChannel = false, file } = options;
  const files = openNameless([encodeLauncher(architecture()), program.image]);
  const [command = "", ...args] = [...through, "/proc/self/fd/3", "/proc/self/fd/4"];
  const channel = hasChannel ? "ipc" : (file ?? "ignore");
  try {
    return spawn(command, args, {
      stdio: [hasInput ? "pipe" : "ignore", "pipe", "ignore", ...files, channel],
      env,
      timeout: timeoutMs,
    });
  } finally {
    for (const own of files) closeSync(own);
  }
}

/** Returns its exit code. */
export function runProgramSync(program: AssembledProgram): number {
  const files = openNameless([encodeLauncher(architecture()), program.image]);
  try {
    const { status, signal, error } = spawnSync("/proc/self/fd/3", ["/proc/self/fd/4"], {
      stdio: ["ignore", "ignore", "ignore", ...files],
    });
    if (status === null) throw error ?? new Error(`killed by ${signal}`);
    return status;
  } finally {
    for (const own of files) closeSync(own);
  }
}

/** Open, executable files that no directory lists. Hardened hosts mount /tmp with noexec, but a lab and each node have their own /run. */
function openNameless(contents: readonly Uint8Array[]): number[] {
  try {
    return openIn(tmpdir(), contents);
  } catch (error) {
    try {
      return openIn("/run", contents);
    } catch {
      throw new Error(`Cannot run a program from ${tmpdir()}: ${messageOf(error)}. Set TMPDIR to a directory that allows it.`);
    }
  }
}

function openIn(parent: string, contents: readonly Uint8Array[]): number[] {
  const directory = mkdtempSync(`${parent}/lenj-program-`);
  try {
    return contents.map((content, place) => {
      writeFileSync(`${directory}/${place}`, content, { mode: 0o700 });
      accessSync(`${directory}/${place}`, constants.X_OK);
      return openSync(`${directory}/${place}`, "r");
    });
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
