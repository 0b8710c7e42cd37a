// Shifts the clocks of a container's processes by patching their vDSO, as Chaos Mesh does. A time namespace cannot shift the wall clock.
//
// C1. A child inherits the patch. execve maps a new vDSO, which is patched before the program starts.
// C2. Running processes are stopped while their code changes.
// C3. Each clock of a container has the sum of its skews.

import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { attempt, coded, getOrInsert, KeyedLock } from "@lenj/base";
import type { Fault } from "@lenj/faults";
import { type Patch, planClockPatches } from "@lenj/syscalls/faults";
import { readMemory, writeMemory } from "@lenj/syscalls/memory";
import { LabError } from "../../../../api/errors.js";
import { followContainers } from "./follow-containers.js";
import type { PodInjector } from "./pod-faults.js";
import { confirm, type MainProcess, stopProcesses, threadsOf } from "./processes.js";
import type { RunningContainer, RunningPod } from "./running-pod.js";
import { changeGraceMs, ShiftedWaits } from "./shifted-waits.js";
import { observe } from "./tracing.js";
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

/** By container ID. */
const skewed = new Map<string, SkewedContainer>();
const lock = new KeyedLock();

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
    if (process.arch !== "x64")
      throw new LabError(
        "UNIMPLEMENTED",
        coded("clock-skew-needs-x86-64", `clock-skew on a pod needs an x86-64 host, not ${process.arch}`),
      );
    clocksOf(fault);
  },
  async start(fault, pod, undo) {
    const own = vdsoOf(process.pid);
    if (own === undefined) throw new Error("this kernel has no vDSO");
    const original = readMemory(process.pid, BigInt(own.start), own.end - own.start);
    await followContainers(
      pod,
      fault.container,
      undo,
      (container, own) =>
        lock.run(container.id, async () => {
          const clocks = getOrInsert(skewed, container.id, () => new SkewedContainer(container, original));
          own.endsWhen(() => clocks.undo.isOver);
          own.add(() => lock.run(container.id, () => clocks.remove(fault)));
          await clocks.add(fault, pod);
        }),
      { isGated: true },
    );
  },
};

class SkewedContainer {
  readonly undo = new Undo();
  readonly #faults = new Set<Fault<"clock-skew">>();
  readonly #waits = new ShiftedWaits();
  /** What the vDSO of a new program needs. */
  #patches: readonly Patch[] = [];

  constructor(
    readonly container: RunningContainer,
    readonly original: Buffer,
  ) {}

  async add(fault: Fault<"clock-skew">, pod: RunningPod): Promise<void> {
    if (this.#faults.add(fault).size === 1) {
      const { onWait, onReturn } = this.#waits;
      await observe(pod, this.container, { onWait, onReturn, onExec: (pid) => patch(pid, this.original, this.#patches) }, this.undo);
    }
    await this.#apply(patch);
  }

  async remove(fault: Fault<"clock-skew">): Promise<void> {
    this.#faults.delete(fault);
    await this.#apply((...args) => attempt(() => patch(...args)));
    if (this.#faults.size > 0) return;
    if (this.container.main.isAlive) await setTimeout(changeGraceMs);
    await this.undo.run();
    skewed.delete(this.container.id);
  }

  async #apply(write: typeof patch): Promise<void> {
    const offsets = new Map<number, number>();
    for (const fault of this.#faults) for (const id of new Set(clocksOf(fault))) offsets.set(id, (offsets.get(id) ?? 0) + fault.skewMs);
    const { code, jumps } = planClockPatches(this.original, [...offsets.keys()], (id) => offsets.get(id) ?? 0);
    const restoration = jumps.map(({ offset, bytes }) => ({ offset, bytes: this.original.subarray(offset, offset + bytes.length) }));
    await whileStopped(this.container.main, jumps, (pids) => {
      this.#patches = offsets.size > 0 ? [code, ...jumps] : [];
      this.#waits.setOffsets(offsets);
      // A thread that is inside the code finishes there, so its offsets are reset too.
      for (const pid of pids) write(pid, this.original, [code, ...(offsets.size > 0 ? jumps : restoration)]);
    });
  }
}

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

/** Changes the processes at a moment when none of their threads is in the middle of the instructions that `replaced` covers. */
function whileStopped(main: MainProcess, replaced: readonly Patch[], change: (pids: readonly number[]) => void): Promise<void> {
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
      change(pids);
      return true;
    } finally {
      await stop.run();
    }
  });
}
