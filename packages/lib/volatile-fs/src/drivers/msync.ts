// The range of an msync. FUSE reports it as an fdatasync, so the arguments are read from /proc. In doubt, there is no range.
import { fstatSync, readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { setTimeout } from "node:timers/promises";
import { attempt } from "@lenj/base";
import type { ByteRange } from "../core/unsynced-file.js";

const msyncNumber = process.arch === "arm64" ? 227 : 26;
const [blockMsMax, mapsMsMax] = [50, 1_000];
const idle = new Int32Array(new SharedArrayBuffer(4));

/** The range is one of addresses. */
export interface MsyncCall extends ByteRange {
  readonly threadID: number;
}

/** Of a thread whose request has arrived. The kernel shows a call only once the thread sleeps. */
export function findMsyncCall(threadID: number): MsyncCall | undefined {
  for (const deadlineMs = performance.now() + blockMsMax; performance.now() < deadlineMs; Atomics.wait(idle, 0, 0, 0.05)) {
    const text = attempt(() => readFileSync(`/proc/${threadID}/syscall`, "latin1")) ?? "";
    if (text.startsWith("running")) continue;
    const [number, from = 0, length = 0] = text.split(" ").map(Number);
    return number === msyncNumber ? { threadID, from, until: from + length } : undefined;
  }
  return undefined;
}

/** The part of the backing file `fd` that the call covers. Not for the serving thread: a munmap that waits for it locks the maps. */
export async function resolveMsync(call: MsyncCall, fd: number): Promise<ByteRange | undefined> {
  const inode = String(fstatSync(fd, { bigint: true }).ino);
  const maps = await Promise.race([
    readFile(`/proc/${call.threadID}/maps`, "latin1").catch(() => ""),
    setTimeout(mapsMsMax, "", { ref: false }),
  ]);
  const ranges = [...maps.matchAll(/^(\w+)-(\w+) ...s (\w+) \S+ (\d+)/gm)].flatMap((fields) => {
    const [start = 0, end = 0, offset = 0] = fields.slice(1, 4).map((digits) => Number.parseInt(digits, 16));
    const [from, until] = [Math.max(start, call.from), Math.min(end, call.until)];
    return fields[4] === inode && from < until ? { from: from - start + offset, until: until - start + offset } : [];
  });
  return ranges.length === 1 ? ranges[0] : undefined;
}
