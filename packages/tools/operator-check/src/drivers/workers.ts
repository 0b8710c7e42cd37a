// The worker processes of a campaign. Runs share them, one for each CPU, because a warm process runs a cluster several times faster.
//
// Owns:  the workers, each with a temporary directory; close() ends them.
// K1. A worker has its own process group and exits when its channel closes, so it cleans up even if the campaign is killed.
// K2. If copies of the operator collide on a port, each run gets a worker with a network namespace. Where that is impossible, runs take turns.
// K3. At most `jobs` runs work at once, those of the lowest rank first. Runs that only wait do not count, unless `jobs` is 1.
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir, totalmem } from "node:os";
import { join } from "node:path";
import { findProgram, programFile } from "@lenj/base/programs";
import type { Trace } from "../core/trace.js";
import type { RunRequest } from "./execute-run.js";
import { canObserveThreads } from "./operator-process.js";
import type { Circumstances } from "./reference-run.js";

export type WorkerReply = { readonly durationMs?: number } & (
  | { readonly trace: Trace }
  | ({ readonly error: string; readonly isPortConflict: boolean } & Circumstances)
);

export interface ToWorker {
  readonly id: number;
  readonly request: RunRequest;
}

export interface FromWorker {
  readonly id: number;
  readonly reply: WorkerReply | "waiting";
}

/** A run creates a cluster's worth of short-lived objects. */
const nodeFlags = ["--min-semi-space-size=32", "--max-semi-space-size=32"];
const workerBytes = 2 ** 30;
const errorLengthMax = 2_000;

const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY);
const workersMax = Math.max(1, Math.floor(memoryBytes / workerBytes));

/** A run spends most of its time making sure that the operator is idle. Without /proc, a busy host makes that less reliable. */
export const defaultJobs = (): number => Math.min((canObserveThreads ? 3 : 2) * availableParallelism(), workersMax);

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
  readonly #runs = new Map<number, (reply: FromWorker["reply"]) => void>();
  #lastID = 0;
  #isRetired = false;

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
    this.#child.on("message", ({ id, reply }: FromWorker) => this.#runs.get(id)?.(reply));
    let log = "";
    this.#child.stderr?.on("data", (text: Buffer) => (log = (log + text).slice(-errorLengthMax)));
    this.#ended = once(this.#child, "exit")
      .catch((error: Error) => [undefined, error.message])
      .then(([code, signal]) => {
        rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
        return { error: `A worker process exited (${signal ?? `exit code ${code}`}). ${log}`.trim(), isPortConflict: false };
      });
  }

  get runCount(): number {
    return this.#runs.size;
  }

  get isUsable(): boolean {
    return !this.#isRetired && this.#child.connected;
  }

  async run(request: RunRequest, onLongWait: () => void): Promise<WorkerReply> {
    const id = ++this.#lastID;
    this.#child.send({ id, request } satisfies ToWorker, () => {}); // A failure shows as its exit.
    const sent = new Promise<WorkerReply>((resolve) =>
      this.#runs.set(id, (reply) => (reply === "waiting" ? onLongWait() : resolve(reply))),
    );
    const reply = await Promise.race([sent, this.#ended]);
    this.#runs.delete(id);
    // A broken run may have left its cluster behind.
    this.#isRetired ||= "error" in reply && !reply.isPortConflict;
    if (this.#isRetired && this.runCount === 0) void this.close();
    return reply;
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
  readonly #queue: { readonly rank: number; readonly start: () => void }[] = [];
  #workingCount = 0;
  #waitingCount = 0;
  #prefix: readonly string[];
  #isClosed = false;

  /** `prefix` goes before the command of each worker. */
  constructor(
    public jobs: number,
    prefix: readonly string[],
  ) {
    this.#prefix = prefix;
  }

  /** `prepare` is called when the run can start, and may return undefined to give up. */
  async run(rank: number, prepare: () => RunRequest | undefined): Promise<WorkerReply | undefined> {
    await new Promise<void>((start) => {
      this.#queue.push({ rank, start });
      this.#dispatch();
    });
    let isWaiting = false;
    const onLongWait = (): void => {
      if (this.jobs === 1) return;
      [isWaiting, this.#workingCount, this.#waitingCount] = [true, this.#workingCount - 1, this.#waitingCount + 1];
      this.#dispatch();
    };
    let reply: WorkerReply | "outdated" | undefined;
    try {
      if (this.#isClosed) throw new Error("Interrupted.");
      const request = prepare();
      reply = request && (await this.#execute(request, onLongWait));
    } finally {
      if (isWaiting) this.#waitingCount--;
      else this.#workingCount--;
      // The caller may first ask for a run of a lower rank.
      setImmediate(() => this.#dispatch());
    }
    return reply === "outdated" ? this.run(rank, prepare) : reply;
  }

  #dispatch(): void {
    this.#queue.sort((a, b) => a.rank - b.rank);
    const hasRoom = (): boolean =>
      this.#workingCount < this.jobs && this.#workingCount + this.#waitingCount < Math.max(this.jobs, workersMax);
    for (; this.#queue.length > 0 && hasRoom(); this.#workingCount++) this.#queue.shift()?.start();
  }

  #choose(): Worker {
    const usable = [...this.#all].filter(({ isUsable }) => isUsable).sort((a, b) => a.runCount - b.runCount);
    const mustShare = this.#prefix.length === 0 && usable.length >= availableParallelism();
    const worker = usable.find(({ runCount }) => runCount === 0 || mustShare) ?? new Worker(this.#prefix);
    this.#all.add(worker);
    return worker;
  }

  async #execute(request: RunRequest, onLongWait: () => void): Promise<WorkerReply | "outdated"> {
    const { note } = this;
    const reply = await this.#choose().run(request, onLongWait);
    if (this.#isClosed) throw new Error("Interrupted.");
    if ("error" in reply && reply.isPortConflict && request.fault === undefined) this.separate();
    // A run that overlapped with a collision may have reached another run's webhook server.
    return note === this.note ? reply : "outdated";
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
    for (const worker of this.#all) void worker.close();
  }
}
