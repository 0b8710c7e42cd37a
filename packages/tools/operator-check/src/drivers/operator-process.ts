// One process of the operator, with its descendants.
//
// Owns:  a process group; kill() ends it.
// O1. The group ends when this process does, even by SIGKILL: a shell in the group waits for the end of a pipe. On Windows, libuv's job
//     object does the same.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, openSync, readdirSync, readSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { createInterface } from "node:readline";
import { stripVTControlCharacters } from "node:util";
import { attempt, getOrInsert } from "@lenj/base";
import type { Check } from "../check.js";
import type { Thread } from "../clock/drivers/operator-clock.js";

const hasGroups = process.platform !== "win32";
const watchdog = '(read _ <&3; kill -9 0) >/dev/null 2>&1 & exec "$@" 3<&-';
/** A process that left the group may hold the pipes open. */
const drainMsMax = 1_000;
const logLinesMax = 15;
const openFilesMax = 300;

export const canObserveThreads: boolean = existsSync(`/proc/self/task/${process.pid}/schedstat`);
export const canObserveChildren: boolean = existsSync(`/proc/self/task/${process.pid}/children`);
const buffer = Buffer.alloc(4_096);

export interface Usage {
  readonly isRunnable: boolean;
  readonly cpuMs: number;
  readonly threads: readonly Thread[];
}

export interface Launch {
  readonly argv: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly cwd: string;
}

/** Expands `$(NAME)` and `$(FREE_PORT)`. As in a pod, an unknown name stays as it is. */
export async function prepareLaunch(check: Pick<Check, "command" | "env" | "directory">, variables: NodeJS.ProcessEnv): Promise<Launch> {
  const uses = [...check.command, ...Object.values(check.env)].join(" ").match(/\$\(FREE_PORT\)/g) ?? [];
  const servers = uses.map(() => createServer().listen(0, "127.0.0.1"));
  await Promise.all(servers.map((server) => once(server, "listening")));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), "close")));
  // If Lenj itself runs in a pod, the operator must not find that pod's cluster.
  const inherited = Object.entries(process.env).filter(([name]) => !/^KUBERNETES_(SERVICE_|MASTER)/.test(name));
  const env: NodeJS.ProcessEnv = { PYTHONUNBUFFERED: "1", ...Object.fromEntries(inherited), ...variables };
  const expand = (text: string): string =>
    text.replace(/\$\((\w+)\)/g, (whole, name: string) => (name === "FREE_PORT" ? String(ports.pop()) : (env[name] ?? whole)));
  for (const [name, value] of Object.entries(check.env)) env[name] = expand(value);
  return { argv: check.command.map(expand), env, cwd: check.directory };
}

export class OperatorProcess {
  /** "exit code 2", once the process has ended and its output has been read. */
  exit: string | undefined;
  /** The last lines of its output. */
  readonly log: string[] = [];
  readonly #child: ChildProcess;
  readonly #ended: Promise<void>;
  /** Files of /proc stay open, because opening one costs several times more than reading it. */
  readonly #files = new Map<string, number>();
  #isKilled = false;

  constructor({ argv, env, cwd }: Launch, onLine: (line: string) => void) {
    const [program = "", ...args] = hasGroups ? ["/bin/sh", "-c", watchdog, "sh", ...argv] : argv;
    const child = spawn(program, args, { cwd, env, detached: hasGroups, stdio: ["ignore", "pipe", "pipe", "pipe"] });
    this.#child = child;
    for (const input of [child.stdout, child.stderr].filter((stream) => stream !== null))
      createInterface({ input }).on("line", (raw) => {
        const line = stripVTControlCharacters(raw);
        if (this.log.push(line) > logLinesMax) this.log.shift();
        onLine(line);
      });
    child.once("exit", () => {
      void this.kill();
      setTimeout(() => child.stdio.forEach((stream) => stream?.destroy()), drainMsMax).unref();
    });
    this.#ended = once(child, "close")
      .then(
        ([code, signal]) => signal ?? `exit code ${code}`,
        (error: Error) => error.message,
      )
      .then((exit: string) => void (this.exit = exit));
  }

  /** The signal is sent before this returns. */
  kill(): Promise<void> {
    const { pid } = this.#child;
    if (pid !== undefined && !this.#isKilled) attempt(() => process.kill(hasGroups ? -pid : pid, "SIGKILL")); // The group has exited.
    this.#isKilled = true;
    this.#closeFiles();
    return this.#ended;
  }

  /** A thread that waits for a CPU is runnable, so this holds on a busy host too. */
  observeUsage(): Usage {
    const threads: Thread[] = [];
    let isRunnable = this.#isKilled && this.exit === undefined;
    if (this.#files.size > openFilesMax) this.#closeFiles();
    const pids = canObserveThreads && !this.#isKilled && this.exit === undefined ? [Number(this.#child.pid)] : [];
    try {
      for (const pid of pids)
        for (const task of readdirSync(`/proc/${pid}/task`)) {
          const directory = `/proc/${pid}/task/${task}`;
          const cpuMs = Number.parseInt(this.#read(`${directory}/schedstat`), 10) / 1e6;
          threads.push({ pid, tid: Number(task), cpuMs, isRunnable: /\) [RDt] /.test(this.#read(`${directory}/stat`)) });
          if (canObserveChildren) pids.push(...(this.#read(`${directory}/children`).match(/\d+/g) ?? []).map(Number));
        }
    } catch {
      // A thread has just exited.
      isRunnable = true;
    }
    isRunnable ||= threads.some((thread) => thread.isRunnable);
    return { isRunnable, cpuMs: threads.reduce((sum, { cpuMs }) => sum + cpuMs, 0), threads };
  }

  #read(path: string): string {
    const file = getOrInsert(this.#files, path, () => openSync(path, "r"));
    return buffer.toString("latin1", 0, readSync(file, buffer, 0, buffer.length, 0));
  }

  #closeFiles(): void {
    for (const file of this.#files.values()) closeSync(file);
    this.#files.clear();
  }
}
