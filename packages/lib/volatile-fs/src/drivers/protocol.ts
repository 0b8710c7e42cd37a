// The wire format of FUSE 7.31, on a little-endian host.
// Source: the kernel's include/uapi/linux/fuse.h.
import { type BigIntStats, type StatsFs, writevSync } from "node:fs";
import { constants } from "node:os";

export const requestHeaderBytes = 40;
export const writeBytesMax = 2 ** 20;
export const rootID = 1;

export const opcodes = {
  lookup: 1,
  forget: 2,
  getattr: 3,
  setattr: 4,
  readlink: 5,
  symlink: 6,
  mknod: 8,
  mkdir: 9,
  unlink: 10,
  rmdir: 11,
  rename: 12,
  link: 13,
  open: 14,
  read: 15,
  write: 16,
  statfs: 17,
  release: 18,
  fsync: 20,
  init: 26,
  opendir: 27,
  readdir: 28,
  releasedir: 29,
  fsyncdir: 30,
  create: 35,
  interrupt: 36,
  batchForget: 42,
  fallocate: 43,
  rename2: 45,
} as const;

export interface Request {
  readonly opcode: number;
  readonly unique: bigint;
  readonly nodeID: number;
  readonly uid: number;
  readonly gid: number;
  /** 0 if it is the kernel's, or in a PID namespace that the server cannot see. */
  readonly threadID: number;
  /** Valid until the next request is read. */
  readonly body: Buffer;
}

export const readLong = (buffer: Buffer, offset: number): number => buffer.readUInt32LE(offset) + buffer.readInt32LE(offset + 4) * 2 ** 32;

export const decodeRequest = (buffer: Buffer, length: number): Request => ({
  opcode: buffer.readUInt32LE(4),
  unique: buffer.readBigUInt64LE(8),
  nodeID: readLong(buffer, 16),
  uid: buffer.readUInt32LE(24),
  threadID: buffer.readUInt32LE(32),
  gid: buffer.readUInt32LE(28),
  body: buffer.subarray(requestHeaderBytes, length),
});

/** Whether it is the writeback of pages that were changed through mmap. */
export const isWriteback = ({ opcode, body }: Request): boolean => opcode === opcodes.write && (body.readUInt32LE(20) & 1) === 1;

/** Names are bytes, so they are kept in Latin-1. */
export const decodeNames = (body: Buffer, offset: number): [string, string] =>
  body.toString("latin1", offset).split("\0") as [string, string];

/** 64-bit numbers, followed by 32-bit numbers. */
export function encode(longs: readonly (number | bigint)[], words: readonly (number | bigint)[] = []): Buffer {
  const buffer = Buffer.allocUnsafe(8 * longs.length + 4 * words.length);
  let offset = 0;
  for (const long of longs) offset = buffer.writeBigUInt64LE(BigInt.asUintN(64, BigInt(long)), offset);
  for (const word of words) offset = buffer.writeUInt32LE(Number(word) >>> 0, offset);
  return buffer;
}

const billion = 1_000_000_000n;

export function encodeAttributes(stats: BigIntStats): Buffer {
  const times = [stats.atimeNs, stats.mtimeNs, stats.ctimeNs];
  const nanoseconds = times.map((ns) => ((ns % billion) + billion) % billion);
  const seconds = times.map((ns, index) => (ns - (nanoseconds[index] as bigint)) / billion);
  const { ino, size, blocks, mode, nlink, uid, gid, rdev, blksize } = stats;
  return encode([ino, size, blocks, ...seconds], [...nanoseconds, mode, nlink, uid, gid, rdev, blksize, 0]);
}

export const encodeStatfs = ({ blocks, bfree, bavail, files, ffree, bsize }: StatsFs): Buffer =>
  encode([blocks, bfree, bavail, files, ffree], [bsize, 255, bsize, 0, 0, 0, 0, 0, 0, 0]);

export const encodeDirectoryEntry = (name: string, { ino, mode }: BigIntStats, next: number): Buffer =>
  Buffer.concat([encode([ino, next], [name.length, mode >> 12n]), Buffer.from(name, "latin1")], 24 + Math.ceil(name.length / 8) * 8);

const [asyncRead, bigWrites, parallelLookups, maxPages] = [1 << 0, 1 << 5, 1 << 18, 1 << 22];

/**
 * Locks stay in the kernel. Without the writeback cache, every write arrives at once and in order. Without asynchronous direct I/O,
 * every O_SYNC write is followed by an FSYNC.
 */
export function encodeInit(request: Buffer): Buffer {
  const wanted = asyncRead | bigWrites | parallelLookups | maxPages;
  // Node.js sets times to the microsecond.
  const words = [
    7,
    31,
    request.readUInt32LE(8),
    wanted & request.readUInt32LE(12),
    0xffff_ffff,
    writeBytesMax,
    1_000,
    writeBytesMax / 4_096,
  ];
  return Buffer.concat([encode([], words)], 64);
}

export const errorNumberOf = (error: unknown): number => Math.abs((error as NodeJS.ErrnoException).errno ?? 0) || constants.errno.EIO;

export const failure = (code: keyof typeof constants.errno): Error =>
  Object.assign(new Error(code), { code, errno: constants.errno[code] });

/** `result` is an error number, or the body. */
export function reply(device: number, unique: bigint, result: number | readonly Uint8Array[]): void {
  const [error, parts] = typeof result === "number" ? [result, []] : [0, result];
  const header = Buffer.allocUnsafe(16);
  header.writeUInt32LE(
    parts.reduce((sum, { length }) => sum + length, header.length),
    0,
  );
  header.writeInt32LE(-error, 4);
  header.writeBigUInt64LE(unique, 8);
  try {
    writevSync(device, [header, ...parts]);
  } catch {
    // The caller was killed, or the file system unmounted.
  }
}
