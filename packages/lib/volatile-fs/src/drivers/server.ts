// Serves volatile volumes from a child process, so that their file descriptors, threads and umask are not the caller's.
//
// Owns:  that process, which runs while a volume is open.
import { type ChildProcess, fork } from "node:child_process";
import { programFile } from "@lenj/base/programs";
import type { VolatileVolume } from "./volume.js";

/** An fsync occupies a thread. */
const threads = 32;

export interface Call {
  readonly id: number;
  readonly volume: number;
  readonly method: "open" | keyof VolatileVolume;
  readonly args: readonly unknown[];
}

export interface Result {
  readonly id: number;
  readonly value?: unknown;
  readonly error?: string;
}

interface Running {
  readonly child: ChildProcess;
  readonly volumes: Set<number>;
  readonly calls: Map<number, (result: Omit<Result, "id">) => void>;
}

const exited = "the process that serves it has exited";

export class VolumeServer {
  #running: Running | undefined;
  #lastID = 0;

  /** Needs read and write access to /dev/fuse, and the right to mount, as in a user namespace. */
  async open(directory: string): Promise<VolatileVolume> {
    if (this.#running?.child.connected !== true) this.#running = start();
    const [running, volume] = [this.#running, ++this.#lastID];
    const call = <T>(method: Call["method"], ...args: unknown[]): Promise<T> => send(running, { id: ++this.#lastID, volume, method, args });
    const release = (): void => {
      running.volumes.delete(volume);
      if (running.volumes.size === 0 && running.child.connected) running.child.disconnect();
    };
    running.volumes.add(volume);
    await call("open", directory).catch((error: unknown) => {
      release();
      throw error;
    });
    return {
      mount: (...args) => call("mount", ...args),
      drain: () => call("drain"),
      sync: () => call("sync"),
      failWriteback: (...args) => call("failWriteback", ...args),
      halt: () => call("halt"),
      release: () => call("release"),
      cut: (...args) => call<never>("cut", ...args).finally(release),
      close: () => call<void>("close").finally(release),
    };
  }
}

function start(): Running {
  const child = fork(programFile("volatile-fs/dist/bin/server.js"), {
    execArgv: [],
    serialization: "advanced",
    env: { ...process.env, UV_THREADPOOL_SIZE: String(threads) },
  });
  const calls: Running["calls"] = new Map();
  const failAll = (): void => {
    for (const settle of calls.values()) settle({ error: exited });
  };
  child.on("message", (result: Result) => calls.get(result.id)?.(result));
  return { child: child.on("error", failAll).on("exit", failAll), volumes: new Set(), calls };
}

async function send<T>({ child, calls }: Running, call: Call): Promise<T> {
  if (!child.connected) throw new Error(exited);
  child.send(call);
  const { value, error } = await new Promise<Omit<Result, "id">>((resolve) => calls.set(call.id, resolve));
  calls.delete(call.id);
  if (error !== undefined) throw new Error(error);
  return value as T;
}
