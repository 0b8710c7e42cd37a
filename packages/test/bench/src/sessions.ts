// The servers of a benchmark. Each has a session of its own: Linux shares processors by session, and none may share with its client.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { openSync } from "node:fs";
import { pidsUnder } from "./store/usage.js";

const open = new Set<Sessions>();

/** Also those that are still starting. */
export const closeAllSessions = (): Promise<unknown> => Promise.all([...open].map((sessions) => sessions.close()));

export class Sessions {
  readonly #children = new Map<string, ChildProcess>();

  constructor(readonly beforeClose?: () => Promise<unknown>) {
    open.add(this);
  }

  /** Without `logFile` its output is dropped. */
  start(name: string, command: readonly string[], logFile?: string): ChildProcess {
    const log = logFile === undefined ? "ignore" : openSync(logFile, "a");
    const child = spawn("setsid", ["--wait", ...command], { stdio: ["ignore", log, log], detached: true });
    this.#children.set(name, child);
    return child;
  }

  /** Of `name`, or of all. */
  pids(name?: string): number[] {
    return [...this.#children].flatMap(([one, child]) => (one === (name ?? one) ? pidsUnder(child) : []));
  }

  async stop(name: string, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    const child = this.#children.get(name);
    this.#children.delete(name);
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    for (const pid of pidsUnder(child)) process.kill(pid, signal);
    await once(child, "exit");
  }

  async close(): Promise<void> {
    open.delete(this);
    await this.beforeClose?.();
    await Promise.all([...this.#children.keys()].map((name) => this.stop(name, "SIGKILL")));
  }
}
