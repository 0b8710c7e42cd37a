// Reads and writes the memory of another process. Source: proc(5).
import { closeSync, openSync, readSync, writeSync } from "node:fs";

/** Returns fewer bytes at the end of a mapping. */
export function readMemory(pid: number, address: bigint, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length);
  return withMemory(pid, "r", (file) => bytes.subarray(0, readSync(file, bytes, 0, length, address)));
}

/** A read-only page is copied first, so no other process is affected. */
export const writeMemory = (pid: number, address: number, bytes: Buffer): void =>
  void withMemory(pid, "r+", (file) => writeSync(file, bytes, 0, bytes.length, address));

function withMemory<T>(pid: number, flags: string, use: (file: number) => T): T {
  const file = openSync(`/proc/${pid}/mem`, flags);
  try {
    return use(file);
  } finally {
    closeSync(file);
  }
}
