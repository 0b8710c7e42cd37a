// A program that uses CPU time, memory or the disk in a container's cgroups, until its standard input is closed or the container exits. Pure.
import {
  AT_FDCWD,
  CLOCK_MONOTONIC,
  CLONE_NEWPID,
  O_NONBLOCK,
  O_RDONLY,
  O_WRONLY,
  PR_SET_NAME,
  PR_SET_PDEATHSIG,
  SIGCHLD,
  SIGKILL,
} from "../kernel-constants.js";
import { type AssembledProgram, Program, type Variable } from "../program.js";
import type { Architecture } from "../syscall-table.js";
import { emitPollSet } from "./steps.js";

export type Workload =
  | { readonly loadPercent: number }
  /** With `isLimited`, a cgroup ends the allocation, so it may exceed the host's memory. */
  | { readonly memoryBytes: number; readonly oomScoreAdj?: number | undefined; readonly isLimited?: boolean }
  /** A file that does not exist. It is unlinked at once. */
  | { readonly writesTo: string };

export interface StressorPlace {
  /** Paths of cgroup.procs files. */
  readonly cgroupFiles: readonly string[];
  /** That of the container's runtime, which must be able to kill everything in the cgroups. */
  readonly pidNamespace: string;
  readonly containerPid: number;
}

/** The characters that the program prints. */
export const stressorReports = { joined: "j", working: "w", failed: "f" } as const;

const PROT_READ_WRITE = 3;
const MAP_PRIVATE_ANONYMOUS_POPULATE = 0x8022;
const MAP_NORESERVE = 0x4000;
const [O_WRONLY_CREAT_EXCL, writeBytes, writesPerSync] = [0xc1, 2 ** 20, 16];
const periodNs = 100_000_000;
const spinsPerCheck = 10_000;

export function assembleStressor(architecture: Architecture, place: StressorPlace, workload: Workload): AssembledProgram {
  const program = new Program(architecture);
  const [work, failed] = [program.label(), program.label()];
  const [file, container, worker] = [program.variable(), program.variable(), program.variable()];
  const report = (text: string): void => program.call("write", [1, program.text(text), 1], { onError: "ignore" });
  program.failure = failed;
  program.call("prctl", [PR_SET_NAME, program.text("lenj-stress")]);
  program.call("pidfd_open", [place.containerPid, 0], { into: container });
  program.call("openat", [AT_FDCWD, program.text(place.pidNamespace), O_RDONLY], { into: file });
  program.call("setns", [file, CLONE_NEWPID]);
  program.call("clone", [SIGCHLD], { into: worker });
  program.jumpIfEqual(worker, 0, work);
  program.call("pidfd_open", [worker, 0], { into: file });
  program.call("ppoll", [emitPollSet(program, [program.variable(0), container, file]), 3]);
  program.call("kill", [worker, SIGKILL]);
  program.call("wait4", [worker]);
  program.call("exit_group", [0]);

  program.place(work);
  program.call("prctl", [PR_SET_PDEATHSIG, SIGKILL]);
  for (const path of place.cgroupFiles) {
    program.call("openat", [AT_FDCWD, program.text(path), O_WRONLY], { into: file });
    program.call("write", [file, program.text("0"), 1]);
  }
  report(stressorReports.joined);
  if ("memoryBytes" in workload) {
    const { memoryBytes, oomScoreAdj, isLimited } = workload;
    if (oomScoreAdj !== undefined) {
      program.call("openat", [AT_FDCWD, program.text("/proc/self/oom_score_adj"), O_WRONLY], { into: file });
      // Only root may lower it.
      program.call("write", [file, program.text(`${oomScoreAdj}`), `${oomScoreAdj}`.length], { onError: "ignore" });
    }
    program.call("mmap", [0, memoryBytes, PROT_READ_WRITE, MAP_PRIVATE_ANONYMOUS_POPULATE | (isLimited ? MAP_NORESERVE : 0), -1, 0]);
  }
  if ("writesTo" in workload) {
    program.call("openat", [AT_FDCWD, program.text(workload.writesTo), O_WRONLY_CREAT_EXCL, 0o600], { into: file });
    program.call("unlinkat", [AT_FDCWD, program.text(workload.writesTo), 0]);
  }
  report(stressorReports.working);
  if ("writesTo" in workload) emitWrites(program, file);
  else if ("loadPercent" in workload && workload.loadPercent > 0) emitLoad(program, Math.ceil((periodNs * workload.loadPercent) / 100));
  else program.call("ppoll", []);
  program.place(failed);
  report(stressorReports.failed);
  program.call("exit_group", [1]);
  return program.assemble();
}

/** A full disk does not stop it. */
function emitWrites(program: Program, file: Variable): void {
  const [again, bytes] = [program.label(), program.variable()];
  program.call("mmap", [0, writeBytes, PROT_READ_WRITE, MAP_PRIVATE_ANONYMOUS_POPULATE, -1, 0], { into: bytes });
  program.place(again);
  for (let count = 0; count < writesPerSync; count++)
    program.call("pwrite64", [file, bytes, writeBytes, count * writeBytes], { onError: "ignore" });
  program.call("fdatasync", [file], { onError: "ignore" });
  program.jump(again);
}

function emitLoad(program: Program, busyNs: number): void {
  const [period, busy, spin, check] = [program.label(), program.label(), program.label(), program.label()];
  const [timer, count] = [program.variable(), program.variable()];
  program.call("timerfd_create", [CLOCK_MONOTONIC, O_NONBLOCK], { into: timer });
  program.place(period);
  program.call("timerfd_settime", [timer, 0, program.words([0, 0, 0, busyNs])]);
  program.place(busy);
  program.set(count, 0);
  program.place(spin);
  program.add(count, 1);
  program.jumpIfEqual(count, spinsPerCheck, check);
  program.jump(spin);
  program.place(check);
  program.call("read", [timer, count.cell, 8], { onError: busy });
  program.call("nanosleep", [program.words([0, periodNs - busyNs])]);
  program.jump(period);
}
