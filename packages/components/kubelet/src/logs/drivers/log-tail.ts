import { statSync } from "node:fs";
import { open } from "node:fs/promises";
import type { LogOptions } from "../core/log-line.js";
import { readLog } from "./log-reader.js";

/** The last `bytesMax` of a file; empty if it is gone or was never written. */
export async function readEnd(path: string, bytesMax: number): Promise<string> {
  try {
    // Most termination messages are empty.
    if (statSync(path).size === 0) return "";
    const file = await open(path, "r");
    try {
      const { size } = await file.stat();
      const length = Math.min(size, bytesMax);
      const { bytesRead, buffer } = await file.read(Buffer.alloc(length), 0, length, size - length);
      return buffer.toString("utf8", 0, bytesRead);
    } finally {
      await file.close();
    }
  } catch {
    return "";
  }
}

const plain: LogOptions = {
  follow: false,
  timestamps: false,
  tailLines: undefined,
  limitBytes: undefined,
  sinceMs: undefined,
  stream: "All",
};

/** The text of the last lines of a container log, at most that many lines and bytes of text; empty when there is no log. */
export async function readLogTail(path: string, limits: { readonly lines: number; readonly bytes: number }): Promise<string> {
  let text = Buffer.alloc(0);
  try {
    for await (const piece of readLog(
      { path, isRunning: () => false },
      { ...plain, tailLines: limits.lines },
      new AbortController().signal,
    ))
      text = Buffer.concat([text, piece]).subarray(-limits.bytes);
  } catch {
    return "";
  }
  return text.toString("utf8");
}
