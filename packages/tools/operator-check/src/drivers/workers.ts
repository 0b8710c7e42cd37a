// The worker processes of a campaign. They are reused, because a warm process starts a cluster several times faster.
//
// Owns:  the workers, each with a temporary directory; close() ends them.
// K1. A worker has its own process group and exits when its channel closes, so it cleans up even if the campaign is killed.
// K2. If copies of the operator collide on a port, each worker gets a network namespace. Where that is impossible, runs take turns.
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir, totalmem } from "node:os";
import { join } from "node:path";
import { findProgram, programFile } from "@lenj/base/programs";
import type { Trace } from "../core/trace.js";
import type { RunRequest } from "./run.js";

export type WorkerReply = { readonly trace: Trace } | { readonly error: string; readonly isPortConflict: boolean };

/** A run creates a cluster's worth of short-lived objects. */
const nodeFlags = ["--min-semi-space-size=32", "--max-semi-space-size=32"];
const workerBytes = 2 ** 30;
const errorLengthMax = 2_000;

/** A run spends about half of its time waiting for the operator's timers. */
export function defaultJobs(): number {
  const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY);
  return Math.max(1, Math.min(2 * availableParallelism(), Math.floor(memoryBytes / workerBytes)));
}

/** The command prefix that gives a process its own loopback interface, if this host allows it. */
function findIsolation(): string[] | undefined {
  const [unshare, ip] = [findProgram("unshare"), findProgram("ip")];
  if (unshare === undefined || ip === undefined) return undefined;
  const args = [process.getuid?.() === 0 ? "-n" : "-rn", "/bin/sh", "-c", '"$0" link set lo up && exec "$@"', ip];
  return spawnSync(unshare, [...args, "true"]).status === 0 ? [unshare, ...args] : undefined;
}

class Worker {
  readonly #child: ChildProcess;
  readonly #ended: Promise<WorkerReply>;

  constructor(prefix: readonly string[]) {
    const directory = mkdtempSync(join(tmpdir(), "lenj-check-"));
    const [program = "", ...args] = [
      ...prefix,
      process.execPath,
      ...nodeFlags,
      programFile("operator-check/dist/bin/worker.js"),
      directory,
    ];
    this.#child = spawn(program, args, { detached: process.platform !== "win32", stdio: ["ignore", "ignore", "pipe", "ipc"] });
    let log = "";
    this.#child.stderr?.on("data", (text: Buffer) => (log = (log + text).slice(-errorLengthMax)));
    this.#ended = once(this.#child, "exit")
      .catch((error: Error) => [undefined, error.message])
      .then(([code, signal]) => {
        rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
        return { error: `A worker process exited (${signal ?? `exit code ${code}`}). ${log}`.trim(), isPortConflict: false };
      });
  }

  run(request: RunRequest): Promise<WorkerReply> {
    this.#child.send(request, () => {}); // A failure shows as its exit.
    return Promise.race([new Promise<WorkerReply>((resolve) => this.#child.once("message", resolve)), this.#ended]);
  }

  async close(): Promise<void> {
    if (this.#child.connected) this.#child.disconnect();
    await this.#ended;
  }
}

export class Workers {
  /** How K2 was applied, for the report. */
  note: string | undefined;
  readonly #all = new Set<Worker>();
  readonly #idle: Worker[] = [];
  readonly #busy = new Set<Promise<unknown>>();
  #prefix: readonly string[];
  #isClosed = false;

  /** `prefix` goes before the command of each worker. */
  constructor(
    public jobs: number,
    prefix: readonly string[],
  ) {
    this.#prefix = prefix;
  }

  async run(request: RunRequest): Promise<WorkerReply> {
    while (this.#busy.size >= this.jobs) await Promise.race(this.#busy);
    if (this.#isClosed) throw new Error("Interrupted.");
    const { note } = this;
    const worker = this.#idle.pop() ?? new Worker(this.#prefix);
    this.#all.add(worker);
    const running = worker.run(request);
    this.#busy.add(running);
    const reply = await running;
    this.#busy.delete(running);
    if (this.#isClosed) throw new Error("Interrupted.");
    const isPortConflict = "error" in reply && reply.isPortConflict;
    if (isPortConflict && request.fault === undefined) this.separate();
    // A run that overlapped with a collision may have reached another run's webhook server.
    const isOutdated = note !== this.note;
    if (isOutdated || ("error" in reply && !isPortConflict)) void worker.close();
    else this.#idle.push(worker);
    return isOutdated ? this.run(request) : reply;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#all].map((worker) => worker.close()));
  }

  /** Applies K2. */
  separate(): void {
    if (this.#prefix.length > 0 || this.note !== undefined) return;
    const prefix = findIsolation();
    if (prefix === undefined) this.jobs = 1;
    else this.#prefix = prefix;
    const effect = prefix === undefined ? "only one run was executed at a time" : "each run had a network namespace with only loopback";
    this.note = `The operator listens on a fixed port, so ${effect}. To avoid this, use $(FREE_PORT) or $(WEBHOOK_PORT) in command or env.`;
    this.#idle.length = 0;
    for (const worker of this.#all) void worker.close();
  }
}
