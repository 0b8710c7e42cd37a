// Detects exits: each shim writes a file named after its container or sandbox into one directory.
//
// W1. Every exit file is reported once, including those written while no runtime was watching.
// W2. A shim that died without writing its file is reported as lost. A sweep finds those whose exit the starter does not report.

import { existsSync, type FSWatcher, mkdirSync, readdirSync, readFileSync, watch } from "node:fs";
import { attempt, readProcessStat } from "@lenj/base";
import { exitFileBytes } from "../../core/launch/container-program.js";
import { exitCodeOf } from "../../core/launch/reports.js";

export interface ObservedExit {
  readonly exitCode: number;
  /** Nanoseconds since the epoch. */
  readonly finishedAt: bigint;
}

export interface WatchedShim {
  readonly shimPID: number;
  /** Resolves when the shim has exited, or with false if that can no longer be observed. Undefined: an earlier runtime started it. */
  readonly ended?: Promise<boolean>;
}

interface Watched {
  readonly shim: WatchedShim;
  readonly onExit: (exit: ObservedExit | undefined) => void;
}

const sweepIntervalMs = 1_000;

export class ExitWatch {
  readonly #watched = new Map<string, Watched>();
  /** Of `#watched`, those that are swept. */
  readonly #untold = new Set<string>();
  readonly #watcher: FSWatcher;
  readonly #sweep: NodeJS.Timeout;

  constructor(readonly directory: string) {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    this.#watcher = watch(directory, (_, fileName) => {
      if (fileName !== null) this.#check(fileName);
    });
    this.#watcher.on("error", () => {}); // The sweep alone is enough, only slower.
    this.#sweep = setInterval(() => {
      // Events may be dropped.
      if (this.#watched.size > 0) for (const id of filesIn(directory)) this.#check(id);
      for (const id of [...this.#untold]) this.#sweepOne(id);
    }, sweepIntervalMs);
    this.#sweep.unref();
  }

  fileOf(id: string): string {
    return `${this.directory}/${id}`;
  }

  /** Calls `onExit` once, never synchronously: with the exit, or with undefined when the shim vanished without telling. */
  watch(id: string, watched: Watched): void {
    this.#watched.set(id, watched);
    setImmediate(() => this.#check(id));
    void (watched.shim.ended ?? Promise.resolve(false)).then((hasEnded) => (hasEnded ? this.#shimEnded(id) : this.#untold.add(id)));
  }

  forget(id: string): void {
    this.#watched.delete(id);
  }

  /** Looks for the exit file of `id` now. */
  #check(id: string): void {
    const watched = this.#watched.get(id);
    if (watched === undefined) return;
    const exit = readExit(this.fileOf(id));
    if (exit === undefined) return;
    this.#watched.delete(id);
    watched.onExit(exit);
  }

  /** The shim of `id` has ended: what is not in a file now never will be. */
  #shimEnded(id: string): void {
    this.#check(id);
    const watched = this.#watched.get(id);
    if (watched === undefined) return;
    this.#watched.delete(id);
    watched.onExit(undefined);
  }

  close(): void {
    clearInterval(this.#sweep);
    this.#watcher.close();
  }

  #sweepOne(id: string): void {
    const watched = this.#watched.get(id);
    if (watched === undefined) this.#untold.delete(id);
    else if (!isProcessAlive(watched.shim.shimPID)) this.#shimEnded(id);
  }
}

function filesIn(directory: string): string[] {
  // Out of descriptors, for one: the next sweep tries again.
  return attempt(() => readdirSync(directory)) ?? [];
}

export function readExit(file: string): ObservedExit | undefined {
  if (!existsSync(file)) return undefined;
  const bytes = readFileSync(file);
  if (bytes.length < exitFileBytes) return undefined;
  return { exitCode: exitCodeOf(bytes.readUInt32LE(0)), finishedAt: bytes.readBigInt64LE(8) * 1_000_000_000n + bytes.readBigInt64LE(16) };
}

/** False for a process that is gone or waits to be reaped. */
export function isProcessAlive(pid: number): boolean {
  const [state = "X"] = readProcessStat(pid);
  return state !== "Z" && state !== "X";
}

/** Parent of a process, or undefined when it is gone. */
export function parentOfProcess(pid: number): number | undefined {
  const [, parent] = readProcessStat(pid);
  return parent === undefined ? undefined : Number(parent);
}
