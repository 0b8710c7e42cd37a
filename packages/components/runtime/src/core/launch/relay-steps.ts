// Helper processes of a launcher program that move bytes between two descriptors, one process a direction.
//
// One process a direction, because a single loop over both could block writing one way while the other side waits for it.

import {
  type Argument,
  CLOCK_REALTIME,
  O_CLOEXEC,
  offsetPointer,
  type Pointer,
  PR_SET_PDEATHSIG,
  type Program,
  programBase,
  programBytesMax,
  SHUT_WR,
  SIGCHLD,
  SIGKILL,
  SIGPIPE,
  TIOCSWINSZ,
  type Variable,
} from "@lenj/syscalls";
import { statusDescriptor } from "./reports.js";

export const scratchAddress = programBase + programBytesMax;
export const scratchBytes = 0x10000;
const mapPrivateAnonymousFixed = 0x32;
/** Control message that ends a keeper of standard input instead of resizing a terminal. */
export const closeStdinMessage = Uint8Array.of(0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff);

/** Control message for a terminal's size, in character cells: struct winsize. */
export function encodeResize(columns: number, rows: number): Uint8Array {
  const clamp = (cells: number): number => Math.min(Math.max(Math.trunc(cells), 0), 0xfffe);
  return new Uint8Array(Uint16Array.of(clamp(rows), clamp(columns), 0, 0).buffer);
}

/** Maps the helpers' buffer; its pages are touched, and so counted, only in helpers. Call once, before any helper. */
export function emitScratch(program: Program): void {
  program.call("mmap", [scratchAddress, scratchBytes, 3, mapPrivateAnonymousFixed, -1, 0], { note: "buffer" });
}

/** SIGPIPE would end a helper before it can close the other side. Ignored signals survive fork but not what emitDefaultSignals resets. */
export function emitIgnoreSignal(program: Program, signal: number): void {
  program.call("rt_sigaction", [signal, program.words([1, 0, 0, 0]), 0, 8], { note: `ignore signal ${signal}` });
}

export function emitDefaultSignals(program: Program): void {
  program.call("rt_sigaction", [SIGPIPE, program.words([0, 0, 0, 0]), 0, 8], { note: "default SIGPIPE" });
}

/**
 * Forks a helper that copies from one descriptor to another until end of file or an error, then exits.
 * `pid` receives the helper's process id. The helper keeps no other descriptor open.
 * `shutdownAtEnd`: the target is a socket whose sending half is closed at the end.
 */
export function emitCopyHelper(program: Program, from: Argument, to: Argument, options: { pid: Variable; shutdownAtEnd?: boolean }): void {
  const afterwards = program.label();
  const childFailure = program.label();
  emitFork(program, options.pid, afterwards);
  const outerFailure = program.failure;
  program.failure = childFailure;
  program.call("dup3", [from, 100, O_CLOEXEC]);
  program.call("dup3", [to, 101, O_CLOEXEC]);
  program.call("close_range", [0, 99, 0]);
  program.call("close_range", [102, 0xffffffff, 0]);
  emitCopyLoop(program, 100, 101);
  program.place(childFailure);
  program.failure = undefined;
  if (options.shutdownAtEnd === true) program.call("shutdown", [101, SHUT_WR], { onError: "ignore" });
  program.call("exit_group", [0]);
  program.place(afterwards);
  program.failure = outerFailure;
}

/** Copies until end of file or an error of either side; both end at the program's failure label. */
export function emitCopyLoop(program: Program, from: Argument, to: Argument): void {
  const failure = program.failure;
  const again = program.label();
  const write = program.label();
  const count = program.variable();
  const written = program.variable();
  const at = program.variable();
  program.place(again);
  program.call("read", [from, scratchAddress, scratchBytes], { into: count });
  if (failure !== undefined) program.jumpIfEqual(count, 0, failure);
  program.set(at, scratchAddress);
  program.place(write);
  program.call("write", [to, at, count], { into: written });
  program.addVariable(at, written);
  program.subtract(count, written);
  program.jumpIfEqual(count, 0, again);
  program.jump(write);
}

/**
 * Forks a helper that reads control messages (see encodeResize) and applies sizes to the terminal `master`.
 * closeStdinMessage ends it, and with it its hold on the descriptors it inherited.
 */
export function emitControlHelper(program: Program, control: Argument, master: Argument | undefined, pid: Variable): void {
  const afterwards = program.label();
  const end = program.label();
  const again = program.label();
  const message = program.buffer(8);
  const count = program.variable();
  emitFork(program, pid, afterwards);
  const outerFailure = program.failure;
  program.failure = end;
  // The runtime waits for the end of the status stream; a helper must not hold it open.
  program.call("close", [statusDescriptor], { onError: "ignore" });
  program.place(again);
  program.call("read", [control, message, 8], { into: count });
  program.jumpIfEqual(count, 0, end);
  program.jumpIfEqual({ kind: "variable", cell: message }, -1n, end);
  if (master !== undefined) program.call("ioctl", [master, TIOCSWINSZ, message], { onError: "ignore" });
  program.jump(again);
  program.place(end);
  program.failure = undefined;
  program.call("exit_group", [0]);
  program.place(afterwards);
  program.failure = outerFailure;
}

export interface PipeEnds {
  readonly read: Variable;
  readonly write: Variable;
}

export function emitPipe(program: Program): PipeEnds {
  const pair: Pointer = program.buffer(16);
  program.call("pipe2", [pair, O_CLOEXEC]);
  // The kernel writes two 32-bit numbers. Read as words they are the first with the second above it, which calls that
  // take a descriptor cut off, and the second.
  return { read: { kind: "variable", cell: pair }, write: { kind: "variable", cell: offsetPointer(pair, 4) } };
}

/** Forks. The parent continues at `parent`; the child continues with the next record and dies with its parent. */
export function emitFork(program: Program, pid: Variable, parent: ReturnType<Program["label"]>): void {
  const child = program.label();
  program.call("clone", [SIGCHLD, 0, 0, 0, 0], { into: pid, note: "helper" });
  program.jumpIfEqual(pid, 0, child);
  program.jump(parent);
  program.place(child);
  program.call("prctl", [PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0], { onError: "ignore" });
}

/** Puts the wall clock's seconds and nanoseconds into the two words at `at`. */
export function emitWallClock(program: Program, at: Pointer): void {
  program.call("clock_gettime", [CLOCK_REALTIME, at], { onError: "ignore" });
}
