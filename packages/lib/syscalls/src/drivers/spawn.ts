// Starts a program of system calls as a child process.
//
// Not:   files on disk: program and launcher have no name any more when they run.
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { closeSync, mkdtempSync, openSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { encodeLauncher } from "../elf.js";
import type { AssembledProgram } from "../program.js";
import type { Architecture } from "../syscall-table.js";

export interface SpawnOptions {
  /** A command that becomes the program, such as nsenter with its arguments. */
  readonly through?: readonly string[];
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
  const { through = [], timeoutMs, hasInput = false, hasChannel = false, file } = options;
  const files = openNameless([encodeLauncher(architecture()), program.image]);
  const [command = "", ...args] = [...through, "/proc/self/fd/3", "/proc/self/fd/4"];
  try {
    return spawn(command, args, {
      stdio: [hasInput ? "pipe" : "ignore", "pipe", "ignore", ...files, ...(hasChannel ? ["ipc" as const] : [file ?? ("ignore" as const)])],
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

/** Open files that no directory lists. */
export function openNameless(contents: readonly Uint8Array[]): number[] {
  const directory = mkdtempSync(`${tmpdir()}/lenj-program-`);
  try {
    return contents.map((content, place) => {
      writeFileSync(`${directory}/${place}`, content, { mode: 0o700 });
      return openSync(`${directory}/${place}`, "r");
    });
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
