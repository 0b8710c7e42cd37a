// The file system calls that Node.js lacks. Each takes a process, and so a few milliseconds.
import { constants } from "node:fs";
import { type AssembledProgram, AT_FDCWD, formatErrno, type Pointer, Program } from "@lenj/syscalls";
import { architecture, runProgramSync } from "@lenj/syscalls/spawn";

export const renameExchange = 2;

/** Its exit code is the error number of the first call that fails. */
export function assemble(emit: (program: Program) => void): AssembledProgram {
  const program = new Program(architecture());
  const [failed, code] = [program.label(), program.variable()];
  program.failure = failed;
  emit(program);
  program.call("exit_group", [0]);
  program.place(failed);
  program.subtract(code, program.lastError);
  program.call("exit_group", [code]);
  return program.assemble();
}

export const errorOf = (call: string, errno: number | null): Error =>
  Object.assign(new Error(`${call}: ${errno === null ? "killed" : formatErrno(errno)}`), { errno });

function call(name: string, emit: (program: Program, path: (path: Buffer) => Pointer) => void): void {
  const errno = runProgramSync(assemble((program) => emit(program, (path) => program.bytes(Buffer.concat([path], path.length + 1)))));
  if (errno !== 0) throw errorOf(name, errno);
}

export const makeNode = (file: Buffer, mode: number, device: number): void =>
  call("mknod", (program, path) => program.call("mknodat", [AT_FDCWD, path(file), mode, device]));

export const exchange = (one: Buffer, other: Buffer): void =>
  call("rename", (program, path) => program.call("renameat2", [AT_FDCWD, path(one), AT_FDCWD, path(other), renameExchange]));

export const allocate = (file: string, mode: number, offset: number, length: number): void =>
  call("fallocate", (program) => {
    const fd = program.variable();
    program.call("openat", [AT_FDCWD, program.text(file), constants.O_WRONLY], { into: fd });
    program.call("fallocate", [fd, mode, offset, length]);
  });
