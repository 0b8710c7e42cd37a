import { statSync } from "node:fs";
import { open } from "node:fs/promises";
import { parseLogLine } from "../core/log-line.js";
import { splitLines } from "./split-lines.js";

/** The last `bytesMax` of a file; empty if it is gone or was never written. */
export async function readEnd(path: string, bytesMax: number): Promise<{ bytes: Buffer; isCut: boolean }> {
  const nothing = { bytes: Buffer.alloc(0), isCut: false };
  try {
    // Most termination messages are empty.
    if (statSync(path).size === 0) return nothing;
    const file = await open(path, "r");
    try {
      const { size } = await file.stat();
      const length = Math.min(size, bytesMax);
      const { bytesRead, buffer } = await file.read(Buffer.alloc(length), 0, length, size - length);
      return { bytes: buffer.subarray(0, bytesRead), isCut: size > length };
    } finally {
      await file.close();
    }
  } catch {
    return nothing;
  }
}

/** The text of the last lines of a container log, at most that many lines and bytes of text; empty when there is no log. */
export async function readLogTail(path: string, limits: { readonly lines: number; readonly bytes: number }): Promise<string> {
  // Every line carries a prefix of some forty bytes beside its text.
  const { bytes, isCut } = await readEnd(path, limits.bytes * 4 + limits.lines * 64);
  const { lines, tail } = splitLines(bytes);
  if (tail.length > 0) lines.push(tail);
  if (isCut) lines.shift();
  const text = Buffer.concat(
    lines.slice(-limits.lines).flatMap((line) => {
      const parsed = parseLogLine(line);
      if (parsed === undefined) return [];
      return parsed.partial ? [Buffer.from(parsed.text)] : [Buffer.from(parsed.text), Buffer.from("\n")];
    }),
  );
  return text.subarray(Math.max(0, text.length - limits.bytes)).toString("utf8");
}
