// Flips bits in a file, or truncates it. Stores preallocate files, so sectors of zeros and zeros at the end do not count as data.
import { constants, createReadStream } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { plural, type Random } from "@lenj/base";
import { type Fault, listSome } from "@lenj/faults";

export const flipBitsMax = 10_000;
const [sectorBytes, chunkBytes] = [512, 2 ** 20];
const zeros = Buffer.alloc(chunkBytes);
const isEmpty = (bytes: Buffer): boolean => bytes.equals(zeros.subarray(0, bytes.length));

export interface PodFile {
  /** In the container. */
  readonly path: string;
  /** A name need not be UTF-8. */
  readonly hostPath: string | Buffer;
}

interface Extent {
  readonly from: number;
  until: number;
}

/** Returns what it did, or undefined if the file has no data or is not allowed. The change is synced, so a power-off does not undo it. */
export async function damageFile(
  { path, hostPath }: PodFile,
  { flipBits = 1, truncateBytes }: Pick<Fault<"kill">, "flipBits" | "truncateBytes">,
  random: Random,
  isAllowed: (descriptor: number) => boolean = () => true,
): Promise<string | undefined> {
  const file = await open(hostPath, constants.O_RDWR | constants.O_NOFOLLOW);
  try {
    if (!isAllowed(file.fd)) return undefined;
    const [extents, { size }] = [await findData(file), await file.stat()];
    const last = extents.at(-1);
    if (last === undefined) return undefined;
    if (truncateBytes !== undefined) {
      await file.truncate(Math.max(0, last.until - truncateBytes));
      await file.sync();
      return `truncated ${path} from ${size} to ${plural((await file.stat()).size, "byte")}`;
    }
    const bits = chooseBits(extents, flipBits, random);
    for (const bit of bits) {
      const { buffer } = await file.read(Buffer.alloc(1), 0, 1, byteOf(bit));
      await file.write(Uint8Array.of(buffer.readUInt8() ^ (1 << (bit % 8))), 0, 1, byteOf(bit));
    }
    await file.sync();
    const offsets = [...new Set(bits.map(byteOf))].map(String);
    return `flipped ${plural(bits.length, "bit")} of ${path}, at offset ${listSome(offsets, offsets.length)}`;
  } finally {
    await file.close();
  }
}

export async function hasData({ hostPath }: PodFile): Promise<boolean> {
  for await (const chunk of createReadStream(hostPath, { highWaterMark: chunkBytes })) if (!isEmpty(chunk)) return true;
  return false;
}

const byteOf = (bit: number): number => Math.floor(bit / 8);

async function findData(file: FileHandle): Promise<Extent[]> {
  const [extents, chunk] = [[] as Extent[], Buffer.alloc(chunkBytes)];
  for (let offset = 0, bytesRead = 1; bytesRead > 0; offset += bytesRead) {
    ({ bytesRead } = await file.read(chunk.fill(0), 0, chunkBytes, offset));
    if (isEmpty(chunk)) continue;
    for (let at = 0; at < bytesRead; at += sectorBytes) {
      const [sector, from, last] = [chunk.subarray(at, at + sectorBytes), offset + at, extents.at(-1)];
      if (isEmpty(sector)) continue;
      const until = from + sector.findLastIndex((byte) => byte !== 0) + 1;
      if (last !== undefined && from - last.until < sectorBytes) last.until = until;
      else extents.push({ from, until });
    }
  }
  return extents;
}

/** Distinct positions in the file, in ascending order. */
function chooseBits(extents: readonly Extent[], count: number, random: Random): number[] {
  const total = 8 * extents.reduce((sum, { from, until }) => sum + until - from, 0);
  const ranks = new Set<number>();
  while (ranks.size < Math.min(count, total)) ranks.add((random.below(2 ** 26) * 2 ** 26 + random.below(2 ** 26)) % total);
  const [sorted, bits] = [[...ranks].sort((one, other) => one - other), [] as number[]];
  let passed = 0;
  for (const { from, until } of extents) {
    passed += 8 * (until - from);
    for (let rank = sorted[bits.length]; rank !== undefined && rank < passed; rank = sorted[bits.length])
      bits.push(8 * until - (passed - rank));
  }
  return bits;
}
