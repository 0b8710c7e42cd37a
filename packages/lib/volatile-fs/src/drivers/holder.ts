// A process that keeps a volume mounted and its sentinel dirty, and the other processes that mount or use a volume for its server.
//
// The server must never use its own file system: if it were killed during a request, it would wait for itself forever.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:fs";
import { AT_FDCWD, CLOCK_REALTIME, CLONE_NEWNS, MS_PRIVATE, MS_REC, type Program } from "@lenj/syscalls";
import { channelDescriptor, spawnProgram } from "@lenj/syscalls/spawn";
import { pageBytes } from "../core/unsynced-file.js";
import { writeBytesMax } from "./protocol.js";
import { assemble, errorOf } from "./system-calls.js";

export const fileSystemType = "fuse.lenj-volatile";
const [readAndWrite, mapShared, dontNeed, populateWrite] = [3, 1, 4, 23];
const commands = { dirty: 1, wake: 2 };
/** Any directory serves in the holder's own mount namespace. */
const mountPoint = "/sys";

function emitMount(program: Program, target: string): void {
  // The kernel counts max_pages in its own pages, which have up to 64 KiB. max_read keeps a read within the server's buffer.
  const options = `fd=${channelDescriptor},rootmode=40000,user_id=0,group_id=0,allow_other,default_permissions,max_read=${writeBytesMax}`;
  program.call("mount", [program.text("lenj-volatile"), program.text(target), program.text(fileSystemType), 0, program.text(options)]);
}

async function run(name: string, child: ChildProcess): Promise<void> {
  const [code] = await once(child, "exit");
  if (code !== 0) throw errorOf(name, code);
}

/** Mounts a connection once more, which needs Linux 5.15. */
export const mountAgain = (device: number, target: string, through: readonly string[]): Promise<void> =>
  run(
    "mount",
    spawnProgram(
      assemble((program) => emitMount(program, target)),
      { file: device, through },
    ),
  );

function runOnFile(name: string, path: string, emit: (program: Program, file: ReturnType<Program["variable"]>) => void): Promise<void> {
  const whole = assemble((program) => {
    const file = program.variable();
    program.call("openat", [AT_FDCWD, program.text(path), constants.O_RDWR], { into: file });
    emit(program, file);
  });
  return run(name, spawnProgram(whole, {}));
}

/** Has the kernel write back a file's pages, and forget those that are not mapped. */
export const evict = (path: string): Promise<void> =>
  runOnFile("fadvise", path, (program, file) => program.call("fadvise64", [file, 0, 0, dontNeed]));

/** Has the kernel write back a file's first page, unchanged. */
export const rewritePage = (path: string): Promise<void> =>
  runOnFile("madvise", path, (program, file) => {
    const page = program.variable();
    program.call("mmap", [0, pageBytes, readAndWrite, mapShared, file, 0], { into: page });
    program.call("madvise", [page, pageBytes, populateWrite]);
    program.call("fdatasync", [file], { onError: "ignore" });
  });

export class Holder {
  readonly #child: ChildProcess;
  readonly #waiting: { resolve(): void; reject(error: Error): void }[] = [];
  readonly #exited: Promise<void>;
  #error: Error | undefined;
  readonly mounted = this.#confirmation();

  constructor(device: number, sentinel: string) {
    const holder = assemble((program) => {
      const [file, page, count, command] = [program.variable(), program.variable(), program.variable(), program.variable()];
      const [dirty, confirm, end] = [program.label(), program.label(), program.label()];
      program.call("unshare", [CLONE_NEWNS]);
      program.call("mount", [0, program.text("/"), 0, MS_REC | MS_PRIVATE, 0]);
      emitMount(program, mountPoint);
      program.call("close", [channelDescriptor]);
      program.call("chdir", [program.text(mountPoint)]);
      program.call("openat", [AT_FDCWD, program.text(sentinel), constants.O_RDWR], { into: file });
      program.call("mmap", [0, pageBytes, readAndWrite, mapShared, file, 0], { into: page });
      program.place(dirty);
      // Any store into the page would do.
      program.call("clock_gettime", [CLOCK_REALTIME, page]);
      program.place(confirm);
      program.call("write", [1, command.cell, 1]);
      program.call("read", [0, command.cell, 1], { into: count });
      program.jumpIfEqual(count, 0, end);
      program.jumpIfEqual(command, commands.dirty, dirty);
      program.call("fstatfs", [file, program.buffer(128)], { onError: "ignore" });
      program.jump(confirm);
      program.place(end);
    });
    this.#child = spawnProgram(holder, { file: device, hasInput: true });
    this.#child.stdin?.on("error", () => {}); // The missing confirmation reports it.
    this.#child.stdout?.on("data", (bytes: Buffer) => {
      for (const { resolve } of this.#waiting.splice(0, bytes.length)) resolve();
    });
    this.#exited = run("mount", this.#child).catch((error: Error) => {
      this.#error = error;
      for (const { reject } of this.#waiting.splice(0)) reject(error);
    });
  }

  send(command: keyof typeof commands): Promise<void> {
    this.#child.stdin?.write(Uint8Array.of(commands[command]));
    return this.#confirmation();
  }

  /** Has the kernel write back all pages that were changed through mmap. Closing a file waits for that; syncfs does not. */
  async drain(): Promise<void> {
    const args = [`/proc/${this.#child.pid}/cwd/`, "-ignore_readdir_race", "-type", "f", "-exec", "head", "-c0", "{}", "+"];
    await run("find", spawn("find", args, { stdio: "ignore" }));
  }

  /** Call it once the connection is aborted, because the holder may be waiting for a reply. */
  async close(): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#exited;
  }

  #confirmation(): Promise<void> {
    return new Promise((resolve, reject) => (this.#error ? reject(this.#error) : this.#waiting.push({ resolve, reject })));
  }
}
