// One volatile volume: a FUSE connection, the worker thread that serves it, and its holder.
//
// Owns:  all three, until `cut` or `close`. Afterwards a mount that remains fails with ENOTCONN.
// V1. An fsync returns only after the backing file is synced too, so the volume is as durable as a plain one.
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { closeSync, fdatasync, fsync, openSync } from "node:fs";
import { promisify } from "node:util";
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker } from "node:worker_threads";
import { programFile } from "@lenj/base/programs";
import type { Loss, LossMode } from "../core/disk-cache.js";
import { evict, Holder, mountAgain, rewritePage } from "./holder.js";
import { resolveMsync } from "./msync.js";
import { errorNumberOf, reply } from "./protocol.js";
import type { Command, Notice, Outcome, Synced, WorkerOptions } from "./worker-protocol.js";

export interface VolatileVolume {
  /** `through` is a command that enters another mount namespace, such as nsenter. */
  mount(target: string, through: readonly string[]): Promise<void>;
  /** Brings the backing directory up to date with what was written through mmap. */
  drain(): Promise<void>;
  /** Makes all that has been written survive a cut. */
  sync(): Promise<void>;
  /**
   * Drops the unsynced data of a file, whose path is in a mount of the volume. The kernel then fails the next fsync of each descriptor that
   * is open. Returns the dropped bytes, or undefined if nothing was unsynced. One call at a time.
   */
  failWriteback(path: string, inode: bigint, errno: number): Promise<number | undefined>;
  /** Stops the disk: no change or fsync completes any more. Call it before the users are killed. */
  halt(): Promise<void>;
  /** Lets a signal end the calls that wait for a halted disk, so that their users can die. Call it once no client can hear of that. */
  release(): Promise<void>;
  /** Call it when the users are gone. Drops what they have not synced, and closes the volume. The seed chooses the mode, unless it is given. */
  cut(seed: number, mode?: LossMode): Promise<Loss>;
  /** Loses nothing. */
  close(): Promise<void>;
}

const [syncFile, syncData] = [promisify(fsync), promisify(fdatasync)];

/** The process must have a umask of 0. */
export class LocalVolume implements VolatileVolume {
  readonly #device = openSync("/dev/fuse", "r+");
  readonly #holder: Holder;
  readonly #port: MessagePort;
  readonly #exited: Promise<unknown>;
  readonly #commands: { resolve(outcome: Outcome): void; reject(error: Error): void }[] = [];
  /** The fsync calls on backing files, whose descriptors belong to the worker. */
  readonly #syncs = new Set<Promise<unknown>>();
  #isHalted = false;
  #isClosed = false;

  private constructor(directory: string) {
    const sentinel = `.lenj-${randomUUID()}`;
    const { port1, port2 } = new MessageChannel();
    const workerData: WorkerOptions = { directory, device: this.#device, sentinel, port: port2 };
    const worker = new Worker(programFile("volatile-fs/dist/bin/worker.js"), { workerData, transferList: [port2], execArgv: [] });
    this.#port = port1.on("message", (notice: Notice) => this.#onNotice(notice));
    this.#holder = new Holder(this.#device, sentinel);
    // Without the worker, requests must fail and not hang.
    this.#exited = once(worker, "exit").finally(() => this.#disconnect());
    this.#exited.catch(() => {}); // The next command reports it.
  }

  static async open(directory: string): Promise<LocalVolume> {
    const volume = new LocalVolume(directory);
    await Promise.race([volume.#holder.mounted, volume.#exited]).catch(async (error: unknown) => {
      await volume.close().catch(() => {});
      throw error;
    });
    return volume;
  }

  mount(target: string, through: readonly string[]): Promise<void> {
    return mountAgain(this.#device, target, through);
  }

  drain(): Promise<void> {
    return this.#holder.drain();
  }

  async sync(): Promise<void> {
    await this.#run({ type: "syncAll" });
  }

  async failWriteback(path: string, inode: bigint, errno: number): Promise<number | undefined> {
    await evict(path);
    if (!(await this.#run({ type: "fail", inode, errno })).isDirty) return undefined;
    // The file may be gone by now. The worker knows whether the kernel has got the error.
    await rewritePage(path).catch(() => {});
    const { droppedBytes } = await this.#run({ type: "drop", inode });
    await evict(path).catch(() => {});
    return droppedBytes;
  }

  async halt(): Promise<void> {
    this.#isHalted = true;
    await this.#run({ type: "halt" });
  }

  async release(): Promise<void> {
    await this.#run({ type: "release" });
  }

  async cut(seed: number, mode?: LossMode): Promise<Loss> {
    return (await this.#end({ type: "cut", seed, mode })).loss as Loss;
  }

  async close(): Promise<void> {
    await this.#end({ type: "close" });
  }

  async #end(command: Command): Promise<Outcome> {
    const result = this.halt()
      .then(() => Promise.all(this.#syncs))
      .then(() => this.#run(command));
    await Promise.allSettled([result, this.#exited]);
    await this.#holder.close();
    // The worker's error says more than that the volume is closed.
    await this.#exited;
    return await result;
  }

  #run(command: Command): Promise<Outcome> {
    if (this.#isClosed) return Promise.reject(new Error("the volume is closed"));
    const done = new Promise<Outcome>((resolve, reject) => this.#commands.push({ resolve, reject }));
    this.#port.postMessage(command);
    // If the holder is gone, the worker looks for commands by itself once the last mount is gone too.
    this.#holder.send("wake").catch(() => {});
    return done;
  }

  #onNotice(notice: Notice): void {
    if (notice.type === "done") this.#commands.shift()?.resolve(notice);
    else if (notice.type === "writeback")
      this.#holder
        .send("dirty")
        .then(() => this.#run({ type: "dirtied" }))
        .catch(() => {}); // The volume has been closed.
    else if (notice.type === "drain")
      this.drain()
        .then(() => this.#run({ ...notice, type: "drained" }))
        .catch(() => {}); // The writeback then ends by time.
    else {
      const synced: Promise<unknown> = this.#syncBackingFile(notice).finally(() => this.#syncs.delete(synced));
      this.#syncs.add(synced);
    }
  }

  async #syncBackingFile({ unique, fd, isDataOnly, msync }: Extract<Notice, { type: "fsync" }>): Promise<void> {
    const sinceMs = performance.now();
    const [result, range] = await Promise.all([
      (isDataOnly ? syncData : syncFile)(fd).then(() => [], errorNumberOf),
      msync && resolveMsync(msync, fd).catch(() => undefined),
    ]);
    if (this.#isHalted || this.#isClosed) return;
    this.#port.postMessage({ type: "synced", unique, range, tookMs: performance.now() - sinceMs } satisfies Synced);
    reply(this.#device, unique, result);
  }

  #disconnect(): void {
    this.#isClosed = true;
    closeSync(this.#device);
    for (let next = receiveMessageOnPort(this.#port); next !== undefined; next = receiveMessageOnPort(this.#port))
      if (next.message.type === "done") this.#onNotice(next.message);
    for (const { reject } of this.#commands.splice(0)) reject(new Error("the volume is closed"));
  }
}
