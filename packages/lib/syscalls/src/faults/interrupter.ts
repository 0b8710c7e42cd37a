// A program that stops a thread, and resumes it with the registers that its parent chooses. Only x86-64. Pure. Source: ptrace(2).
//
// I1. It responds to each `stop` with one report, in order. A thread that it reports as stopped stays so until a `resume`.
// I2. It exits when its standard input is closed. However it exits, the kernel resumes every thread.
import { MSG_WAITALL, PR_SET_NAME, WAIT_ALL_CHILDREN } from "../kernel-constants.js";
import { type AssembledProgram, offsetPointer, Program } from "../program.js";
import { variableAt } from "./steps.js";

const ptrace = { getRegisters: 12, setRegisters: 13, detach: 17, seize: 0x4206, interrupt: 0x4207 } as const;
const [P_PID, WSTOPPED, WEXITED] = [1, 2, 4];
const [stopCommand, resumeCommand] = [0, 1];
/** A command is its type, the thread's ID and a signal. A report has the error number and the wait status instead. Then follow the registers. */
const headerBytes = 24;
/** Offsets in struct user_regs_struct. */
const offsets = { result: 80, number: 120, args: [112, 104, 96, 56, 72, 64], end: 216 } as const;
export const interrupterMessageBytes: number = headerBytes + offsets.end;

export interface StoppedThread {
  /** Of the system call that it was in. */
  readonly number: number;
  readonly args: readonly bigint[];
  readonly result: number;
}

export function encodeStop(tid: number): Buffer {
  const command = Buffer.alloc(interrupterMessageBytes);
  command.writeInt32LE(stopCommand, 0);
  command.writeInt32LE(tid, 8);
  return command;
}

/** Returns the error number if the thread could not be stopped. */
export function decodeStop(report: Buffer): StoppedThread | number {
  const register = (offset: number): bigint => report.readBigInt64LE(headerBytes + offset);
  if (report.readInt32LE(0) < 0) return -report.readInt32LE(0);
  return { number: Number(register(offsets.number)), result: Number(register(offsets.result)), args: offsets.args.map(register) };
}

/** With a `result`, the system call returns it, or restarts if it is one of the kernel's codes for that. */
export function encodeContinue(report: Buffer, result?: number): Buffer {
  const command = Buffer.from(report);
  const status = report.readInt32LE(16);
  command.writeBigInt64LE(BigInt(resumeCommand), 0);
  // A signal may have stopped the thread first. It must still be delivered.
  command.writeBigInt64LE(BigInt(status >> 8 === 0 ? status : 0), 16);
  if (result !== undefined) command.writeBigInt64LE(BigInt(result), headerBytes + offsets.result);
  return command;
}

export function assembleInterrupter(): AssembledProgram {
  const program = new Program("x64");
  const [message, info, count] = [program.buffer(interrupterMessageBytes), program.buffer(128), program.variable()];
  const [first, tid, third] = [variableAt(message, 0), variableAt(message, 8), variableAt(message, 16)];
  const registers = offsetPointer(message, headerBytes);
  const [next, stop, report, end] = [program.label(), program.label(), program.label(), program.label()];
  program.call("prctl", [PR_SET_NAME, program.text("lenj-interrupter")]);
  program.place(next);
  program.call("recvfrom", [0, message, interrupterMessageBytes, MSG_WAITALL], { into: count, onError: end });
  program.jumpIfEqual(count, 0, end);
  program.jumpIfEqual(first, stopCommand, stop);
  program.call("ptrace", [ptrace.setRegisters, tid, 0, registers]);
  const gone = program.label();
  program.call("ptrace", [ptrace.detach, tid, 0, third], { onError: gone });
  program.jump(next);
  // The parent of a killed thread learns of its exit only after its tracer.
  program.place(gone);
  program.call("waitid", [P_PID, tid, info, WEXITED | WAIT_ALL_CHILDREN]);
  program.jump(next);
  program.place(stop);
  program.call("ptrace", [ptrace.seize, tid], { into: first, onError: report });
  program.call("ptrace", [ptrace.interrupt, tid]);
  program.call("waitid", [P_PID, tid, info, WSTOPPED | WEXITED | WAIT_ALL_CHILDREN]);
  program.copy(third, variableAt(info, 24));
  program.call("ptrace", [ptrace.getRegisters, tid, 0, registers], { into: first });
  program.place(report);
  program.call("write", [1, message, interrupterMessageBytes]);
  program.jump(next);
  program.place(end);
  program.call("exit_group", [0]);
  return program.assemble();
}
