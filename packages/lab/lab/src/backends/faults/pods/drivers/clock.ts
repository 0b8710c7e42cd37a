// Shifts the clocks of a container's processes by patching their vDSO, as Chaos Mesh does. A time namespace cannot shift the wall clock.
//
// C1. A child inherits the patch. execve maps a new vDSO, which is patched before the program starts.
// C2. Running processes are stopped while their code changes.

import { readFileSync } from "node:fs";
import { attempt } from "@lenj/base";
import type { Fault } from "@lenj/faults";
import { type Patch, planClockPatches } from "@lenj/syscalls/faults";
import { LabError } from "../../../../api/errors.js";
import type { PodInjector } from "./pod-faults.js";
import { confirm, type MainProcess, readMemory, stopProcesses, threadsOf, writeMemory } from "./processes.js";
import { followContainers, observe } from "./tracing.js";
import { Undo } from "./undo.js";

/** A clock includes its coarse variant, because programs mix the two. */
const clockIDs: ReadonlyMap<string, readonly number[]> = new Map([
  ["CLOCK_REALTIME", [0, 5]],
  ["CLOCK_MONOTONIC", [1, 6]],
  ["CLOCK_PROCESS_CPUTIME_ID", [2]],
  ["CLOCK_THREAD_CPUTIME_ID", [3]],
  ["CLOCK_MONOTONIC_RAW", [4]],
  ["CLOCK_REALTIME_COARSE", [5]],
  ["CLOCK_MONOTONIC_COARSE", [6]],
  ["CLOCK_BOOTTIME", [7]],
  ["CLOCK_REALTIME_ALARM", [8]],
  ["CLOCK_BOOTTIME_ALARM", [9]],
]);
const elfHeaderBytes = 64;

/** The IDs of the containers whose clock is shifted. */
const shifted = new Set<string>();

function clocksOf({ clocks = "CLOCK_REALTIME" }: Fault<"clock-skew">): number[] {
  return clocks.split(",").flatMap((name) => {
    const ids = clockIDs.get(name);
    if (ids !== undefined) return ids;
    throw new LabError(
      "INVALID_ARGUMENT",
      `Invalid clock-skew fault: clock ${JSON.stringify(name)} must be one of ${[...clockIDs.keys()].join(", ")}`,
    );
  });
}

export const clockSkew: PodInjector<"clock-skew"> = {
  check(fault) {
    if (process.arch !== "x64") throw new LabError("UNIMPLEMENTED", `clock-skew on a pod needs an x86-64 host, not ${process.arch}`);
    clocksOf(fault);
  },
  async start(fault, pod, undo) {
    const own = vdsoOf(process.pid);
    if (own === undefined) throw new Error("this kernel has no vDSO");
    const original = readMemory(process.pid, BigInt(own.start), own.end - own.start);
    const { code, jumps } = planClockPatches(original, clocksOf(fault), fault.skewMs);
    const restoration = jumps.map(({ offset, bytes }) => ({ offset, bytes: original.subarray(offset, offset + bytes.length) }));
    const shift = (pid: number): void => patch(pid, original, [code, ...jumps]);
    await followContainers(pod, fault.container, undo, async (container, undoOne) => {
      const { id, name, main } = container;
      if (shifted.has(id)) throw new Error(`container ${name} has another clock-skew fault. Clear that first.`);
      shifted.add(id);
      undoOne.add(() => shifted.delete(id));
      undoOne.add(() => whileStopped(main, [], (pid) => attempt(() => patch(pid, original, restoration))));
      await observe(pod, container, { onExec: shift }, undoOne);
      await whileStopped(main, jumps, shift);
    });
  },
};

function vdsoOf(pid: number): { start: number; end: number } | undefined {
  const [, start, end] = attempt(() => /^(\w+)-(\w+) .* \[vdso\]$/m.exec(readFileSync(`/proc/${pid}/maps`, "latin1"))) ?? [];
  return start === undefined ? undefined : { start: Number(`0x${start}`), end: Number(`0x${end}`) };
}

function patch(pid: number, original: Buffer, patches: readonly Patch[]): void {
  const start = vdsoOf(pid)?.start;
  if (start === undefined) return;
  try {
    if (!readMemory(pid, BigInt(start), elfHeaderBytes).equals(original.subarray(0, elfHeaderBytes)))
      throw new Error("it runs a 32-bit program");
    for (const { offset, bytes } of patches) writeMemory(pid, start + offset, bytes);
  } catch (cause) {
    // Otherwise the process has exited or called execve.
    if (vdsoOf(pid)?.start === start) throw new Error(`cannot patch the vDSO: ${(cause as Error).message}`, { cause });
  }
}

/** Changes each process at a moment when none of their threads is in the middle of the instructions that `replaced` covers. */
function whileStopped(main: MainProcess, replaced: readonly Patch[], change: (pid: number) => void): Promise<void> {
  const isInside = (pid: number): boolean => {
    const start = vdsoOf(pid)?.start ?? 0;
    const counters = threadsOf(pid).map(
      (tid) => Number(attempt(() => readFileSync(`/proc/${tid}/syscall`, "utf8").split(" ").at(-1))) - start,
    );
    return counters.some((at) => replaced.some(({ offset, bytes }) => at > offset && at < offset + bytes.length));
  };
  return confirm("its threads to leave the vDSO", async () => {
    const stop = new Undo();
    try {
      await stopProcesses(() => main.pids(), stop);
      const pids = main.pids();
      if (pids.some(isInside)) return false;
      for (const pid of pids) change(pid);
      return true;
    } finally {
      await stop.run();
    }
  });
}
