// Measures the disk usage of directories repeatedly, without keeping the disk busy.
import { lstat, opendir } from "node:fs/promises";
import { join } from "node:path";
import type { Clock } from "@lenj/base";

/** Measuring takes at most this share of the time; until it is due again the last result stands. */
const busyShare = 0.02;

interface DirectorySize {
  readonly bytes: number;
  readonly inodes: number;
}

export class DirectorySizes {
  readonly #known = new Map<string, DirectorySize & { readonly againMs: number }>();

  constructor(readonly clock: Clock) {}

  async measure(directory: string): Promise<DirectorySize> {
    const startedMs = this.clock.monotonicMs();
    for (const [other, { againMs }] of this.#known) if (againMs <= startedMs) this.#known.delete(other);
    const known = this.#known.get(directory);
    if (known !== undefined) return known;
    const seen = new Set<number>();
    const size = { bytes: await sizeOf(directory, seen), inodes: seen.size };
    const endedMs = this.clock.monotonicMs();
    this.#known.set(directory, { ...size, againMs: endedMs + (endedMs - startedMs) / busyShare });
    return size;
  }
}

/** What goes away meanwhile counts nothing; a file with several names counts once. */
async function sizeOf(path: string, seen: Set<number>): Promise<number> {
  const stat = await lstat(path).catch(() => undefined);
  if (stat === undefined || (stat.nlink > 1 && !stat.isDirectory() && seen.has(stat.ino))) return 0;
  seen.add(stat.ino);
  let bytes = stat.blocks * 512;
  if (!stat.isDirectory()) return bytes;
  try {
    for await (const entry of await opendir(path)) bytes += await sizeOf(join(path, entry.name), seen);
  } catch {
    // Gone.
  }
  return bytes;
}
