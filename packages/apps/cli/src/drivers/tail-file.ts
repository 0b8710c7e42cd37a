// `tail -n LINES -F`, which Windows lacks.
import { createReadStream, statSync } from "node:fs";
import { buffer } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";

const pollMs = 200;
const blockBytes = 64 * 1024;
const newline = 0x0a;

/** Yields the last `lines` of a file, or all if that is negative. With `follow`, continues with what is appended, also after a rotation. */
export async function* tailFile(file: string, lines: number, follow: boolean): AsyncIterable<Buffer> {
  let { ino, size } = statSync(file);
  let start = lines < 0 ? 0 : await startOfLast(file, size, lines);
  for (;;) {
    if (size > start) yield* createReadStream(file, { start, end: size - 1 });
    if (!follow) return;
    await setTimeout(pollMs);
    const now = statSync(file, { throwIfNoEntry: false }) ?? { ino, size };
    start = now.ino === ino && now.size >= size ? size : 0;
    ({ ino, size } = now);
  }
}

async function startOfLast(file: string, size: number, lines: number): Promise<number> {
  if (lines === 0) return size;
  let found = 0;
  // A newline in the last byte begins no line.
  for (let end = size - 2; end >= 0; end -= blockBytes) {
    const start = Math.max(0, end - blockBytes + 1);
    const block = await buffer(createReadStream(file, { start, end }));
    for (let at = block.length - 1; at >= 0; at--) if (block[at] === newline && ++found === lines) return start + at + 1;
  }
  return 0;
}
