import { closeSync, openSync, readSync } from "node:fs";

/** Fewer than `length` bytes if the file ends before. */
export function readFilePart(path: string, position: number, length: number): Buffer {
  const [bytes, descriptor] = [Buffer.alloc(length), openSync(path, "r")];
  try {
    return bytes.subarray(0, readSync(descriptor, bytes, 0, length, position));
  } finally {
    closeSync(descriptor);
  }
}
