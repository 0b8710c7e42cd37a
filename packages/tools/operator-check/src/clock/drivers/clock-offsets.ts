// The offsets of another process's clocks, which a patch of its vDSO holds.
import { readFileSync } from "node:fs";
import { planClockPatches } from "@lenj/syscalls/faults";
import { readMemory, writeMemory } from "@lenj/syscalls/memory";

/** Whole seconds, so that a thread never reads half of a change. */
export interface Offsets {
  readonly realtime: number;
  readonly monotonic: number;
}

const AT_SYSINFO_EHDR = 33n;
/** Each clock with its coarse, raw and boot-time variants. The first of each is the index of its offset in the patch. */
const clockIDs = { realtime: [0, 5], monotonic: [1, 4, 6, 7] } as const;
const timespecBytes = 16;
let original: Buffer | undefined;

function vdsoOf(pid: number): bigint {
  const vector = readFileSync(`/proc/${pid}/auxv`);
  for (let at = 0; at + 16 <= vector.length; at += 16)
    if (vector.readBigUInt64LE(at) === AT_SYSINFO_EHDR) return vector.readBigUInt64LE(at + 8);
  throw new Error("it has no 64-bit vDSO");
}

function patchesOf({ realtime, monotonic }: Offsets): ReturnType<typeof planClockPatches> {
  if (original === undefined) {
    const [, start = "", end = ""] = /^(\w+)-(\w+) .* \[vdso\]$/m.exec(readFileSync("/proc/self/maps", "latin1")) ?? [];
    if (start === "") throw new Error("this kernel has no vDSO");
    original = readMemory(process.pid, BigInt(`0x${start}`), Number(`0x${end}`) - Number(`0x${start}`));
  }
  const ids: readonly number[] = clockIDs.realtime;
  return planClockPatches(original, [...ids, ...clockIDs.monotonic], (id) => 1_000 * (ids.includes(id) ? realtime : monotonic));
}

/** A child inherits the offsets, and execve clears them. */
export function readOffsets(pid: number): Offsets {
  const { code } = patchesOf({ realtime: 0, monotonic: 0 });
  const found = readMemory(pid, vdsoOf(pid) + BigInt(code.offset), code.bytes.length);
  const tableBytes = 10 * timespecBytes;
  const isPatched = found.subarray(tableBytes).equals(code.bytes.subarray(tableBytes));
  const offsetOf = ([id]: readonly [number, ...number[]]): number => (isPatched ? Number(found.readBigInt64LE(id * timespecBytes)) : 0);
  return { realtime: offsetOf(clockIDs.realtime), monotonic: offsetOf(clockIDs.monotonic) };
}

/** The process must be asleep, because the first call changes instructions. */
export function writeOffsets(pid: number, offsets: Offsets): void {
  const { code, jumps } = patchesOf(offsets);
  const start = vdsoOf(pid);
  for (const { offset, bytes } of [code, ...jumps]) writeMemory(pid, Number(start) + offset, bytes);
}
