// Gives the kernel the true time for each deadline that a thread has computed from its skewed clock.
//
// W1. The program's own structure never changes, because other threads may use it. The call gets a copy below the thread's red zone.
// W2. The argument is restored when the call returns. A call that the kernel restarts keeps its copy, so a change of the skew leaves it alone.
import { readFileSync } from "node:fs";
import { readMemory, writeMemory } from "@lenj/syscalls/memory";
import { type Deadline, deadlineFinders, likelyOffset, readDeadlineMs, withoutOffset } from "../deadlines.js";
import type { ArgumentChange, Observer } from "./tracing.js";

/** A thread that read its clock before a change has begun its wait by then. */
export const changeGraceMs = 250;
const redZoneBytes = 128n;
/** ERESTARTSYS, ERESTARTNOINTR and ERESTARTNOHAND. */
const restartResults = [-512, -513, -514];
const trueClocks: ReadonlyMap<number, () => number> = new Map([
  [0, () => Date.now()],
  [1, () => Number(process.hrtime.bigint() / 1_000_000n)],
]);

/** Milliseconds by clock ID. */
export type Offsets = ReadonlyMap<number, number>;

export class ShiftedWaits implements Observer {
  #offsets: Offsets = new Map();
  #former: Offsets = new Map();
  #changedMs = 0;
  /** By thread: the argument that was replaced, and its copy's address. */
  readonly #replaced = new Map<number, ArgumentChange & { readonly copy: bigint }>();

  setOffsets(offsets: Offsets): void {
    [this.#former, this.#offsets, this.#changedMs] = [this.#offsets, offsets, performance.now()];
  }

  readonly onWait: NonNullable<Observer["onWait"]> = (tid, call, args, stackPointer) => {
    const deadline = deadlineFinders[call]?.(args.map((value) => Number(BigInt.asIntN(32, value))));
    const address = deadline && args[deadline.position];
    if (deadline === undefined || !address) return undefined;
    const { position, bytes } = deadline;
    if (this.#replaced.get(tid)?.copy === address) return { position, value: address };
    const structure = readMemory(tid, address, bytes);
    const deadlineMs = readDeadlineMs(structure);
    if (deadlineMs === undefined) return undefined;
    const offsetMs = this.#offsetOf(clockOf(tid, deadline), deadlineMs);
    // The kernel restarts a sleep from its arguments, and by then the skew may have changed.
    const hasEnded = this.#offsets.size === 0 && this.#former.size > 0;
    if (offsetMs === 0 && (call !== "clock_nanosleep" || hasEnded)) return undefined;
    const copy = (stackPointer - redZoneBytes - BigInt(bytes)) & ~15n;
    writeMemory(tid, Number(copy), withoutOffset(structure, offsetMs));
    this.#replaced.set(tid, { position, value: address, copy });
    return { position, value: copy };
  };

  readonly onReturn: NonNullable<Observer["onReturn"]> = (tid, result) => {
    if (restartResults.includes(result)) return undefined;
    const original = this.#replaced.get(tid);
    this.#replaced.delete(tid);
    return original;
  };

  #offsetOf(clockID: number, deadlineMs: number): number {
    const [now, before] = [this.#offsets.get(clockID) ?? 0, this.#former.get(clockID) ?? 0];
    const read = trueClocks.get(clockID);
    return read !== undefined && performance.now() - this.#changedMs < changeGraceMs
      ? likelyOffset([now, before], deadlineMs - read())
      : now;
  }
}

function clockOf(tid: number, { clock }: Deadline): number {
  if (typeof clock === "number") return clock;
  const found =
    clock.timer === "descriptor"
      ? /^clockid:\s+(\d+)/m.exec(readFileSync(`/proc/${tid}/fdinfo/${clock.id}`, "utf8"))
      : new RegExp(`^ID: ${clock.id}\\n[^]*?^ClockID: (-?\\d+)`, "m").exec(readFileSync(`/proc/${tid}/timers`, "utf8"));
  return Number(found?.[1] ?? -1);
}
