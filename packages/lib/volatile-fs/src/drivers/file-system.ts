// Serves FUSE requests from a backing directory, and tells the disk cache about every change. The kernel checks permissions.
//
// Not:   FLUSH. After ENOSYS, the kernel does not send it again.
import * as fs from "node:fs";
import { constants } from "node:os";
import type { DiskCache } from "../core/disk-cache.js";
import { Changes } from "./changes.js";
import { type Inode, Inodes, type Name, statName } from "./inodes.js";
import {
  decodeNames,
  encode,
  encodeAttributes,
  encodeDirectoryEntry,
  encodeInit,
  encodeStatfs,
  errorNumberOf,
  failure,
  isWriteback,
  opcodes,
  type Request,
  readLong,
  writeBytesMax,
} from "./protocol.js";
import { allocate, makeNode, renameExchange } from "./system-calls.js";

const { errno } = constants;
/** How long the kernel may cache names and attributes. */
const validSeconds = 1;
const attribute = { mode: 1, uid: 2, gid: 4, size: 8, atime: 16, mtime: 32 };
const [keepSize, punchHole, zeroRange] = [1, 2, 16];
const [keepCache, renameNoReplace] = [2, 1];

/** The body of the reply. With `sync` it is empty, and the caller must first sync that file, on the host's disk and in the cache. */
export interface Response {
  readonly parts: readonly Uint8Array[];
  readonly sync?: { readonly fd: number; readonly isDataOnly: boolean };
}

const respond = (...parts: Uint8Array[]): Response => ({ parts });
export const encodeEntry = (id: number, stats: fs.BigIntStats): Buffer[] => [
  encode([id, 0, validSeconds, validSeconds], [0, 0]),
  encodeAttributes(stats),
];
export const encodeStat = (stats: fs.BigIntStats): Buffer[] => [encode([validSeconds], [0, 0]), encodeAttributes(stats)];
/** A file's handle is its O_DSYNC flag, which O_SYNC includes. */
export const encodeOpened = (body: Buffer): Buffer => encode([body.readUInt32LE(0) & fs.constants.O_DSYNC], [keepCache, 0]);

const diskOpcodes: readonly number[] = (
  [
    "symlink",
    "mknod",
    "mkdir",
    "unlink",
    "rmdir",
    "rename",
    "rename2",
    "link",
    "create",
    "write",
    "fallocate",
    "fsync",
    "fsyncdir",
  ] as const
).map((name) => opcodes[name]);

/** Whether a program asks for a change or a sync. Timestamps are not part of the model. */
export const needsDisk = (request: Request): boolean =>
  request.opcode === opcodes.setattr
    ? (request.body.readUInt32LE(0) & (attribute.mode | attribute.uid | attribute.gid | attribute.size)) !== 0
    : diskOpcodes.includes(request.opcode) && !isWriteback(request);

export class FileSystem {
  readonly inodes: Inodes;
  readonly #changes: Changes;
  /** By handle: the names that an open directory had when it was last read from its start. */
  readonly #listings = new Map<number, readonly string[]>();
  readonly #readBuffer = Buffer.allocUnsafe(writeBytesMax);
  #lastHandle = 0;

  constructor(
    directory: string,
    private readonly cache: DiskCache,
  ) {
    this.inodes = new Inodes(directory);
    this.#changes = new Changes(this.inodes, this.cache);
  }

  /** Throws an error with an `errno`. */
  serve(request: Request): Response {
    try {
      return this.#serve(request);
    } catch (error) {
      // The cache keeps deleted files open.
      if (![errno.ENOSPC, errno.EDQUOT, errno.EMFILE].includes(errorNumberOf(error))) throw error;
      this.cache.syncAll();
      return this.#serve(request);
    }
  }

  #serve(request: Request): Response {
    const { opcode, body } = request;
    if (opcode === opcodes.init) return respond(encodeInit(body));
    const inode = this.inodes.get(request.nodeID);
    const nameAt = (offset: number): Name => ({ parent: inode, name: decodeNames(body, offset)[0] });
    const entryOf = (found: Inode, ...more: Buffer[]): Response => respond(...encodeEntry(found.id, found.stat()), ...more);
    const create = (offset: number, mode: number, make: (path: Buffer) => void): Inode =>
      this.#changes.create(nameAt(offset), request, mode, make);
    switch (opcode) {
      case opcodes.lookup: {
        const name = nameAt(0);
        const stats = statName(name);
        // ID 0 lets the kernel cache that there is no such file.
        return respond(
          ...(stats ? encodeEntry(this.inodes.acquire(name, stats).id, stats) : [Buffer.concat([encode([0, 0, validSeconds])], 128)]),
        );
      }
      case opcodes.getattr:
        return respond(...encodeStat(inode.stat()));
      case opcodes.setattr:
        this.#setAttributes(inode, body);
        return respond(...encodeStat(inode.stat()));
      case opcodes.readlink:
        return respond(inode.target ?? Buffer.alloc(0));
      case opcodes.symlink:
        return entryOf(create(0, 0, (path) => fs.symlinkSync(Buffer.from(decodeNames(body, 0)[1], "latin1"), path)));
      case opcodes.mknod:
        return entryOf(create(16, body.readUInt32LE(0), (path) => makeNode(path, body.readUInt32LE(0), body.readUInt32LE(4))));
      case opcodes.mkdir:
        return entryOf(create(8, 0, (path) => fs.mkdirSync(path, body.readUInt32LE(0))));
      case opcodes.create: {
        const mode = body.readUInt32LE(4) & 0o7777;
        return entryOf(
          create(16, mode, (path) => fs.closeSync(fs.openSync(path, "wx", mode))),
          encodeOpened(body),
        );
      }
      case opcodes.link: {
        const linked = this.inodes.get(readLong(body, 0));
        this.#changes.link(linked, nameAt(8));
        linked.hold();
        return entryOf(linked);
      }
      case opcodes.unlink:
      case opcodes.rmdir:
        this.#changes.remove(nameAt(0));
        return respond();
      case opcodes.rename:
      case opcodes.rename2: {
        const [flags, offset] = opcode === opcodes.rename ? [0, 8] : [body.readUInt32LE(8), 16];
        if (flags & ~(renameNoReplace | renameExchange)) throw failure("EINVAL");
        const to = { parent: this.inodes.get(readLong(body, 0)), name: decodeNames(body, offset)[1] };
        this.#changes.rename(nameAt(offset), to, flags === renameExchange);
        return respond();
      }
      case opcodes.open:
        return respond(encodeOpened(body));
      case opcodes.read:
        return respond(this.#readBuffer.subarray(0, fs.readSync(inode.fd, this.#readBuffer, 0, body.readUInt32LE(16), readLong(body, 8))));
      case opcodes.write: {
        const [offset, bytes] = [readLong(body, 8), body.subarray(40)];
        this.cache.beforeWrite(inode, offset, bytes.length);
        inode.write(offset, bytes);
        return respond(encode([], [bytes.length, 0]));
      }
      case opcodes.fsync:
      case opcodes.fsyncdir:
        return { parts: [], sync: { fd: inode.fd, isDataOnly: (body.readUInt32LE(8) & 1) === 1 } };
      case opcodes.fallocate:
        this.#allocate(inode, body.readUInt32LE(24), readLong(body, 8), readLong(body, 16));
        // Unlike after a write, the kernel leaves this sync to the file system.
        return readLong(body, 0) === 0 ? respond() : { parts: [], sync: { fd: inode.fd, isDataOnly: false } };
      case opcodes.statfs:
        return respond(encodeStatfs(fs.statfsSync(inode.self)));
      case opcodes.opendir:
        return respond(encode([++this.#lastHandle], [0, 0]));
      case opcodes.readdir:
        return respond(this.#list(inode, readLong(body, 0), readLong(body, 8), body.readUInt32LE(16)));
      case opcodes.releasedir:
        this.#listings.delete(readLong(body, 0));
        return respond();
      case opcodes.release:
        return respond();
      default:
        throw failure("ENOSYS");
    }
  }

  #setAttributes(inode: Inode, body: Buffer): void {
    const valid = body.readUInt32LE(0);
    if (valid & attribute.size) {
      const size = readLong(body, 16);
      if (size !== inode.size()) this.cache.resize(inode, size, () => inode.resize(size));
    }
    if (valid & (attribute.mode | attribute.uid | attribute.gid)) {
      const owner = { uid: valid & attribute.uid ? body.readUInt32LE(76) : -1, gid: valid & attribute.gid ? body.readUInt32LE(80) : -1 };
      this.#changes.setPermissions(inode, owner, valid & attribute.mode ? body.readUInt32LE(68) : undefined);
    }
    if (valid & (attribute.atime | attribute.mtime)) {
      const { atimeMs, mtimeMs } = fs.fstatSync(inode.fd);
      const given = (at: number, nanosecondsAt: number): number => readLong(body, at) + body.readUInt32LE(nanosecondsAt) / 1e9;
      const [atime, mtime] = [
        valid & attribute.atime ? given(32, 56) : atimeMs / 1e3,
        valid & attribute.mtime ? given(40, 60) : mtimeMs / 1e3,
      ];
      // Node.js rounds down, and takes a negative number, but not a negative string, for the current time.
      fs.utimesSync(inode.self, String(atime + 4e-7), String(mtime + 4e-7));
    }
  }

  #allocate(inode: Inode, mode: number, offset: number, length: number): void {
    const [size, end] = [inode.size(), offset + length];
    if (mode & (punchHole | zeroRange) && offset < size) this.cache.beforeWrite(inode, offset, Math.min(end, size) - offset);
    const run = (): void => inode.keepMode(() => allocate(inode.self, mode, offset, length));
    if (mode & keepSize || end <= size) run();
    else this.cache.resize(inode, end, run);
  }

  #list(directory: Inode, handle: number, offset: number, bytesMax: number): Buffer {
    const names = (offset > 0 && this.#listings.get(handle)) || [".", "..", ...fs.readdirSync(directory.self, "latin1")];
    this.#listings.set(handle, names);
    const entries: Buffer[] = [];
    for (let [index, bytes] = [offset, 0]; index < names.length; index++) {
      const name = names[index] as string;
      const stats = index < 2 ? ((index === 1 && directory.names[0]?.parent) || directory).stat() : statName({ parent: directory, name });
      if (stats === undefined) continue;
      const entry = encodeDirectoryEntry(name, stats, index + 1);
      bytes += entry.length;
      if (bytes > bytesMax) break;
      entries.push(entry);
    }
    return Buffer.concat(entries);
  }
}
