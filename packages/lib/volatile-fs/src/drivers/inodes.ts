// The files of the backing directory that the kernel or the disk cache knows.
//
// Owns:  one file descriptor for each, so that no path is ever resolved again and a symbolic link cannot lead outside.
// I1. An inode is held by each lookup of the kernel, by the disk cache, and by the names in it.
import {
  type BigIntStats,
  closeSync,
  constants,
  fchmodSync,
  fstatSync,
  ftruncateSync,
  lstatSync,
  openSync,
  readlinkSync,
  readSync,
  writeSync,
} from "node:fs";
import { O_PATH } from "@lenj/syscalls";
import type { File } from "../core/disk-cache.js";
import { failure, rootID } from "./protocol.js";

export interface Name {
  readonly parent: Inode;
  /** In Latin-1. */
  readonly name: string;
}

/** With the process's ID, so that a child can use it too. */
export const pathOf = ({ parent, name }: Name): Buffer => Buffer.from(`${parent.self}/${name}`, "latin1");
export const statName = (name: Name): BigIntStats | undefined => lstatSync(pathOf(name), { bigint: true, throwIfNoEntry: false });

export function describeName({ parent, name }: Name): string {
  const text = Buffer.from(name, "latin1").toString();
  return parent.id === rootID ? text : `${parent.path() ?? "?"}/${text}`;
}

function open(path: Buffer, stats: BigIntStats): number {
  const flags = stats.isFile() ? [constants.O_RDWR, constants.O_RDONLY] : stats.isDirectory() ? [constants.O_DIRECTORY] : [];
  for (const flag of flags)
    try {
      return openSync(path, flag | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    } catch (error) {
      // The file may belong to a user outside this user namespace.
      if (!["EACCES", "EPERM", "EROFS", "ETXTBSY"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
    }
  return openSync(path, O_PATH | constants.O_NOFOLLOW);
}

export class Inode implements File {
  /** Those that have been looked up. */
  readonly names: Name[] = [];
  #holds = 0;
  /** As of the last `stat`, which follows every change of its mode. */
  #hasSetID = false;

  constructor(
    readonly id: number,
    public fd: number,
    /** Of a symbolic link. */
    readonly target: Buffer | undefined,
    private readonly onUnused: () => void,
  ) {}

  /** Calls that follow this path act on the inode itself, even on a symbolic link. */
  get self(): string {
    return `/proc/${process.pid}/fd/${this.fd}`;
  }

  stat(): BigIntStats {
    const stats = fstatSync(this.fd, { bigint: true });
    this.#hasSetID = (stats.mode & 0o6000n) !== 0n;
    return stats;
  }

  size(): number {
    return fstatSync(this.fd).size;
  }

  read(offset: number, length: number): Uint8Array {
    const bytes = new Uint8Array(length);
    readSync(this.fd, bytes, 0, length, offset);
    return bytes;
  }

  write(offset: number, bytes: Uint8Array): void {
    this.keepMode(() => {
      for (let done = 0; done < bytes.length;) done += writeSync(this.fd, bytes, done, bytes.length - done, offset + done);
    });
  }

  resize(size: number): void {
    this.keepMode(() => ftruncateSync(this.fd, size));
  }

  /** Without root, the server's own writes clear the set-ID bits. Where a program's write must do so, the kernel asks for it. */
  keepMode(change: () => void): void {
    const mode = this.#hasSetID ? fstatSync(this.fd).mode : undefined;
    change();
    if (mode !== undefined) fchmodSync(this.fd, mode);
  }

  path(): string | undefined {
    return this.id === rootID ? "." : this.names[0] && describeName(this.names[0]);
  }

  hold(): void {
    this.#holds++;
  }

  release(count = 1): void {
    this.#holds -= count;
    if (this.#holds > 0) return;
    closeSync(this.fd);
    this.onUnused();
    for (const { parent } of this.names.splice(0)) parent.release();
  }

  addName(name: Name): void {
    if (this.#indexOf(name) >= 0) return;
    name.parent.hold();
    this.names.push(name);
  }

  removeName(name: Name): void {
    const index = this.#indexOf(name);
    if (index >= 0) this.names.splice(index, 1)[0]?.parent.release();
  }

  /** It was deleted, and has been created again under this name. */
  reopen(name: Name): void {
    const fd = open(pathOf(name), this.stat());
    closeSync(this.fd);
    this.fd = fd;
  }

  #indexOf({ parent, name }: Name): number {
    return this.names.findIndex((own) => own.parent === parent && own.name === name);
  }
}

export class Inodes {
  readonly #byID = new Map<number, Inode>();
  readonly #byNumber = new Map<string, Inode>();
  #lastID = rootID;

  constructor(directory: string) {
    const root = new Inode(rootID, openSync(directory, constants.O_DIRECTORY), undefined, () => {});
    root.hold();
    this.#byID.set(rootID, root);
  }

  get(id: number): Inode {
    const inode = this.#byID.get(id);
    if (inode === undefined) throw failure("ESTALE");
    return inode;
  }

  /** By the number that stat reports. */
  find(number: bigint): Inode | undefined {
    return this.#byNumber.get(`${this.get(rootID).stat().dev}:${number}`);
  }

  /** The caller must release it. */
  acquire(name: Name, stats: BigIntStats): Inode {
    const key = `${stats.dev}:${stats.ino}`;
    let inode = this.#byNumber.get(key);
    if (inode === undefined) {
      const [id, path] = [++this.#lastID, pathOf(name)];
      const target = stats.isSymbolicLink() ? readlinkSync(path, "buffer") : undefined;
      inode = new Inode(id, open(path, stats), target, () => {
        this.#byID.delete(id);
        this.#byNumber.delete(key);
      });
      this.#byID.set(id, inode);
      this.#byNumber.set(key, inode);
    }
    inode.hold();
    inode.addName(name);
    return inode;
  }

  /** Calls `use` with the inode that has this name, if there is one. */
  with<T>(name: Name, use: (inode: Inode | undefined) => T): T {
    const stats = statName(name);
    const inode = stats && this.acquire(name, stats);
    try {
      return use(inode);
    } finally {
      inode?.release();
    }
  }
}
