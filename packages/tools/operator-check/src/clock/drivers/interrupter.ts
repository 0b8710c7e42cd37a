// Stops a thread of the operator for a moment, to change how its system call ends.
//
// Owns:  one helper process, which exits with this process.
import type { Socket } from "node:net";
import {
  assembleInterrupter,
  decodeStop,
  encodeContinue,
  encodeStop,
  interrupterMessageBytes,
  type StoppedThread,
} from "@lenj/syscalls/faults";
import { spawnProgram } from "@lenj/syscalls/spawn";

const ESRCH = 3;

class Interrupter {
  readonly #child = spawnProgram(assembleInterrupter(), { hasInput: true });
  readonly #input = this.#child.stdin as Socket;
  readonly #output = this.#child.stdout as Socket;
  readonly #waiting: ((report: Buffer | undefined) => void)[] = [];
  #hasEnded = false;

  constructor() {
    const end = (): void => {
      this.#hasEnded = true;
      for (const resolve of this.#waiting.splice(0)) resolve(undefined);
    };
    this.#child.on("error", end).unref();
    this.#input.on("error", end).unref();
    this.#output.on("close", end).on("readable", () => {
      for (let report: Buffer | null; (report = this.#output.read(interrupterMessageBytes)) !== null;) this.#waiting.shift()?.(report);
      if (this.#waiting.length === 0) this.#output.unref();
    });
  }

  async interrupt(tid: number, decide: (thread: StoppedThread) => number | undefined): Promise<void> {
    this.#output.ref();
    this.#input.write(encodeStop(tid));
    const report = this.#hasEnded ? undefined : await new Promise<Buffer | undefined>((resolve) => this.#waiting.push(resolve));
    if (report === undefined) throw new Error("Lenj's helper process cannot run");
    const thread = decodeStop(report);
    if (thread === ESRCH) return;
    if (typeof thread === "number")
      throw new Error("ptrace was refused, as it is under a debugger or with kernel.yama.ptrace_scope above 0");
    let result: number | undefined;
    try {
      result = decide(thread);
    } finally {
      this.#input.write(encodeContinue(report, result));
    }
  }
}

let shared: Interrupter | undefined;

/** `decide` returns the result of the thread's system call, or undefined to change nothing. Rejects if the thread cannot be stopped. */
export const interrupt: Interrupter["interrupt"] = (tid, decide) => (shared ??= new Interrupter()).interrupt(tid, decide);
