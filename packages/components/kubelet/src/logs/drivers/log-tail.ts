import { open } from "node:fs/promises";
import { parseLogLine } from "../core/log-line.js";
import { splitLines } from "./split-lines.js";

/** The text of the last lines of a container log, at most that many lines and bytes of text; empty when there is no log. */
export async function readLogTail(path: string, limits: { readonly lines: number; readonly bytes: number }): Promise<string> {
  try {
    const file = await open(path, "r");
    try {
      const { size } = await file.stat();
      // Every line carries a prefix of some forty bytes beside its text.
      const length = Math.min(size, limits.bytes * 4 + limits.lines * 64);
      const { buffer } = await file.read(Buffer.alloc(length), 0, length, size - length);
      const { lines, tail } = splitLines(buffer);
      if (tail.length > 0) lines.push(tail);
      if (size > length) lines.shift();
      const text = Buffer.concat(
        lines.slice(-limits.lines).flatMap((line) => {
          const parsed = parseLogLine(line);
          if (parsed === undefined) return [];
          return parsed.partial ? [Buffer.from(parsed.text)] : [Buffer.from(parsed.text), Buffer.from("\n")];
        }),
      );
      return text.subarray(Math.max(0, text.length - limits.bytes)).toString("utf8");
    } finally {
      await file.close();
    }
  } catch {
    // The log is gone or was never written.
    return "";
  }
}
