// Text files that the user named.
import { closeSync, openSync, readSync } from "node:fs";
import { getSystemErrorMap } from "node:util";
import { decodeText } from "@lenj/apimachinery/yaml";

const chunkBytes = 64 * 1024;

/** The text of a file, or of standard input for "-", in whatever encoding it says it has. Throws Error that names the file. */
export function readUserText(name: string, bytesMax = 64 * 2 ** 20): string {
  try {
    return decodeText(readAtMost(name, bytesMax));
  } catch (error) {
    const { errno, message } = error as NodeJS.ErrnoException;
    const reason = (errno === undefined ? undefined : getSystemErrorMap().get(errno)?.[1]) ?? message;
    throw new Error(`Cannot read ${name}: ${reason}`, { cause: error });
  }
}

/** Pipes and devices have no size, so the limit is checked while reading. */
function readAtMost(name: string, bytesMax: number): Buffer {
  const file = name === "-" ? 0 : openSync(name, "r");
  try {
    const chunks: Buffer[] = [];
    for (let total = 0; total <= bytesMax;) {
      const chunk = Buffer.allocUnsafe(chunkBytes);
      const count = readSync(file, chunk);
      if (count === 0) return Buffer.concat(chunks);
      chunks.push(chunk.subarray(0, count));
      total += count;
    }
    throw new Error(`it is larger than the limit of ${bytesMax % 2 ** 20 === 0 ? `${bytesMax / 2 ** 20} MiB` : `${bytesMax / 1024} KiB`}`);
  } finally {
    if (file !== 0) closeSync(file);
  }
}
