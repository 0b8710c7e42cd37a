// A program that traces threads and their descendants, and lets its parent delay or fail their system calls. Pure. Source: ptrace(2).
//
// T1. It reports each execve that succeeded, the entry of each listed call, and on request its return. The thread stays stopped until a
//     `resume` command.
// T2. It handles all other stops itself. Signals are passed on, and a process that was stopped by a signal stays stopped.
// T3. It exits when its standard input is closed. However it exits, the kernel detaches and resumes every thread.
import { MSG_WAITALL, O_NONBLOCK, PR_SET_NAME, SIG_BLOCK, SIGCHLD, WAIT_ALL_CHILDREN, WNOHANG } from "../kernel-constants.js";
import { type AssembledProgram, type Label, offsetPointer, type Pointer, Program, type Variable } from "../program.js";
import type { Architecture } from "../syscall-table.js";
import { emitIfReady, emitPollSet, variableAt } from "./steps.js";

const ptrace = {
  pokeUser: 6,
  continue: 7,
  syscall: 24,
  setRegisters: 0x4205,
  seize: 0x4206,
  interrupt: 0x4207,
  listen: 0x4208,
  syscallInfo: 0x420e,
} as const;
/** PTRACE_O_TRACESYSGOOD, TRACEFORK, TRACEVFORK, TRACECLONE and TRACEEXEC. */
const traceOptions = 0x1f;
const stops = { syscall: 0x85, exec: 0x405, interrupt: 0x8005 } as const;
const [PTRACE_EVENT_STOP, CLD_TRAPPED, WEXITED, SYSCALL_INFO_ENTRY] = [0x80, 4, 4, 1];
const auditArchitectures: Readonly<Record<Architecture, number>> = { x64: 0xc000003e, arm64: 0xc00000b7 };
/** Offsets in struct user on x86-64; register sets on arm64. */
const registers = { number: { offset: 120, set: 0x404, bytes: 4 }, result: { offset: 80, set: 1, bytes: 8 } } as const;

/** The offsets of the arguments of a system call in struct user, on x86-64. */
const argumentOffsets = [112, 104, 96, 56, 72, 64];
/** In place of an error number, it asks for a report of the call's return. */
const followMark = 1;

const commands = { attach: 0, resume: 1, sync: 2, follow: 3, mute: 4, setArgument: 5 } as const;
const reports = ["call", "exec", "synced", "return"] as const;
const commandBytes = 24;
/** The type and the thread's ID, then struct ptrace_syscall_info. */
export const tracerReportBytes = 96;

export interface TracerReport {
  readonly type: (typeof reports)[number];
  readonly tid: number;
  readonly number: number;
  readonly args: readonly bigint[];
  readonly stackPointer: bigint;
  /** Of a call that has returned. */
  readonly result: number;
}

/** A call that is reported only if the 32 bits of one argument are among `values`, and another argument is not 0. */
export interface CallFilter {
  readonly number: number;
  readonly position: number;
  readonly values: readonly number[];
  readonly nonZero: number;
}

const encode = (...words: (number | bigint)[]): Buffer => Buffer.from(BigInt64Array.from(words, BigInt).buffer);

/** `tracesCalls` applies to all threads from their next stop on. Attaching a thread again causes such a stop. */
export const encodeAttach = (tid: number, tracesCalls: boolean): Buffer =>
  encode(commands.attach, tid, tracesCalls ? ptrace.syscall : ptrace.continue);
/** With an error number, the call fails without being executed. */
export const encodeResume = (tid: number, errorNumber = 0): Buffer => encode(commands.resume, tid, -errorNumber);
/** Resumes a thread at the entry of a call, and reports its return. */
export const encodeFollow = (tid: number): Buffer => encode(commands.follow, tid, 0);
/** Stops the reports of one of the two lists of calls, or resumes them. */
export const encodeMute = (list: 0 | 1, isMuted: boolean): Buffer => encode(commands.mute, list, Number(isMuted));
/** Only on x86-64. The thread stays stopped. */
export const encodeSetArgument = (tid: number, position: number, value: bigint): Buffer =>
  encode(commands.setArgument + position, tid, value);
/** The tracer reports "synced" when it has executed the commands before this one. */
export const encodeSync = (): Buffer => encode(commands.sync, 0, 0);

export const decodeTracerReport = (bytes: Buffer): TracerReport => ({
  type: reports[bytes.readUInt8(0)] ?? "synced",
  tid: bytes.readInt32LE(8),
  number: bytes.readInt32LE(40),
  args: Array.from({ length: 6 }, (_, index) => bytes.readBigUInt64LE(48 + 8 * index)),
  stackPointer: bytes.readBigUInt64LE(32),
  result: Number(bytes.readBigInt64LE(40)),
});

type Calls = readonly (number | CallFilter)[];

interface Tracer {
  readonly program: Program;
  readonly report: Pointer;
  /** The request that resumes a thread. */
  readonly mode: Variable;
  /** A sparse file with one byte at the offset of each thread's ID: the low byte of the result that its current call must return. */
  readonly failures: Variable;
  readonly lists: readonly { readonly calls: Calls; readonly isMuted: Variable }[];
}

/** Failed calls are ignored: a thread may be killed at any time. */
export function assembleTracer(architecture: Architecture, calls: Calls, otherCalls: Calls = []): AssembledProgram {
  const program = new Program(architecture);
  const lists = [calls, otherCalls].map((some) => ({ calls: some, isMuted: program.variable() }));
  const tracer: Tracer = {
    program,
    lists,
    report: program.buffer(tracerReportBytes),
    mode: program.variable(),
    failures: program.variable(),
  };
  const [idle, again, end] = [program.label(), program.label(), program.label()];
  const [signals, timeout] = [program.variable(), program.variable()];
  const [mask, info] = [program.words([2 ** (SIGCHLD - 1)]), program.buffer(128)];
  program.call("prctl", [PR_SET_NAME, program.text("lenj-tracer")]);
  program.call("memfd_create", [program.text("lenj-tracer")], { into: tracer.failures, onError: end });
  program.call("rt_sigprocmask", [SIG_BLOCK, mask, 0, 8]);
  program.call("signalfd4", [-1, mask, 8, O_NONBLOCK], { into: signals, onError: end });
  const inputs = emitPollSet(program, [program.variable(0), signals]);
  program.place(idle);
  program.set(timeout, 0);
  program.place(again);
  program.call("ppoll", [inputs, 2, timeout]);
  emitIfReady(program, inputs, 0, () => emitCommand(tracer, end));
  emitIfReady(program, inputs, 1, () => program.call("read", [signals, program.buffer(128), 128]));
  program.call("waitid", [0, 0, info, WEXITED | WNOHANG | WAIT_ALL_CHILDREN], { onError: idle });
  program.jumpIfEqual32(offsetPointer(info, 16), 0, idle);
  program.set(timeout, program.words([0, 0]));
  emitStop(tracer, info, again);
  program.place(end);
  program.call("exit_group", [0]);
  return program.assemble();
}

/** Emits steps that run only if the 32 bits at `at` are one of `values`, and then continue at `next`. */
function emitCase(program: Program, at: Pointer, values: readonly number[], next: Label, emit: () => void): void {
  const [match, other] = [program.label(), program.label()];
  for (const value of values) program.jumpIfEqual32(at, value, match);
  program.jump(other);
  program.place(match);
  emit();
  program.jump(next);
  program.place(other);
}

function emitReport({ program, report }: Tracer, type: TracerReport["type"], tid: Variable): void {
  program.set(variableAt(report, 0), reports.indexOf(type));
  program.copy(variableAt(report, 8), tid);
  program.call("write", [1, report, tracerReportBytes]);
}

function emitSetRegister(program: Program, tid: Variable, name: keyof typeof registers, value: Variable): void {
  const { offset, set, bytes } = registers[name];
  if (program.architecture === "x64") program.call("ptrace", [ptrace.pokeUser, tid, offset, value]);
  else program.call("ptrace", [ptrace.setRegisters, tid, set, program.words([value.cell, bytes])]);
}

function emitCommand(tracer: Tracer, end: Label): void {
  const { program, mode, failures } = tracer;
  const [command, count, done] = [program.buffer(commandBytes), program.variable(), program.label()];
  const [tid, value] = [variableAt(command, 8), variableAt(command, 16)];
  program.call("recvfrom", [0, command, commandBytes, MSG_WAITALL], { into: count, onError: end });
  program.jumpIfEqual(count, 0, end);
  emitCase(program, command, [commands.sync], done, () => emitReport(tracer, "synced", tid));
  emitCase(program, command, [commands.attach], done, () => {
    program.copy(mode, value);
    program.call("ptrace", [ptrace.seize, tid, 0, traceOptions]);
    program.call("ptrace", [ptrace.interrupt, tid]);
  });
  emitCase(program, command, [commands.mute], done, () => {
    for (const [list, { isMuted }] of tracer.lists.entries()) emitCase(program, tid.cell, [list], done, () => program.copy(isMuted, value));
  });
  emitCase(program, command, [commands.follow], done, () => {
    program.call("ptrace", [ptrace.syscall, tid], { onError: done });
    program.call("pwrite64", [failures, program.words([followMark]), 1, tid]);
  });
  for (const [position, offset] of program.architecture === "x64" ? argumentOffsets.entries() : [])
    emitCase(program, command, [commands.setArgument + position], done, () =>
      program.call("ptrace", [ptrace.pokeUser, tid, offset, value]),
    );
  emitCase(program, value.cell, [0], done, () => program.call("ptrace", [mode, tid]));
  // The kernel skips call -1. A seccomp filter may replace the result, so it is set again when the call returns.
  emitSetRegister(program, tid, "number", program.variable(-1));
  emitSetRegister(program, tid, "result", value);
  program.call("ptrace", [ptrace.syscall, tid], { onError: done });
  program.call("pwrite64", [failures, value.cell, 1, tid]);
  program.place(done);
}

/** `info` is the siginfo_t of waitid. Continues at `done`. */
function emitStop(tracer: Tracer, info: Pointer, done: Label): void {
  const { program, report, mode, failures } = tracer;
  const [tid, status, event] = [variableAt(program.buffer(16), 0), variableAt(info, 24), offsetPointer(info, 25)];
  const [call, resume] = [offsetPointer(report, 16), program.label()];
  const emitEntry = (): void => {
    const [number, argument] = [offsetPointer(call, 24), (position: number): Pointer => offsetPointer(call, 32 + 8 * position)];
    for (const { calls, isMuted } of tracer.lists) {
      const next = program.label();
      program.jumpIfEqual(isMuted, 1, next);
      const always = calls.filter((one) => typeof one === "number");
      emitCase(program, number, always, done, () => emitReport(tracer, "call", tid));
      for (const filter of calls.filter((one) => typeof one !== "number"))
        emitCase(program, number, [filter.number], resume, () => {
          program.jumpIfEqual(variableAt(argument(filter.nonZero), 0), 0, resume);
          emitCase(program, argument(filter.position), filter.values, done, () => emitReport(tracer, "call", tid));
        });
      program.place(next);
    }
  };
  const emitCallStop = (): void => {
    program.call("ptrace", [ptrace.syscallInfo, tid, tracerReportBytes - 16, call], { onError: resume });
    emitCase(program, call, [SYSCALL_INFO_ENTRY], resume, () =>
      emitCase(program, offsetPointer(call, 4), [auditArchitectures[program.architecture]], resume, emitEntry),
    );
    // Reading the low byte into -256 yields the negative result.
    const result = program.variable();
    program.set(result, -256);
    program.call("pread64", [failures, result.cell, 1, tid]);
    program.jumpIfEqual(result, -256, resume);
    program.call("pwrite64", [failures, program.words([0]), 1, tid]);
    emitCase(program, result.cell, [-256 + followMark], done, () => emitReport(tracer, "return", tid));
    emitSetRegister(program, tid, "result", result);
  };
  emitCase(program, offsetPointer(info, 8), [CLD_TRAPPED], done, () => {
    // si_pid has 32 bits; si_uid follows it.
    program.copy(tid, variableAt(info, 16));
    program.set(variableAt(tid.cell, 4), 0);
    emitCase(program, status.cell, [stops.syscall], resume, emitCallStop);
    emitCase(program, status.cell, [stops.exec], done, () => emitReport(tracer, "exec", tid));
    program.jumpIfEqual(status, stops.interrupt, resume);
    emitCase(program, event, [PTRACE_EVENT_STOP], done, () => program.call("ptrace", [ptrace.listen, tid]));
    emitCase(program, event, [0], done, () => program.call("ptrace", [mode, tid, 0, status]));
    program.place(resume);
    program.call("ptrace", [mode, tid]);
  });
  program.jump(done);
}
