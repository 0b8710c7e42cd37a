// The program of a container: a shim that outlives the runtime, and the container's first process.
//
// Owns:  the order of calls from fork to execve, and the shim's duties afterwards.
// Not:   what is mounted (mount-steps.ts), identity and privileges (process-steps.ts), files read back (drivers/launcher/launcher.ts).
// C1. Output that the runtime has not written to the log stays with the shim: a runtime that dies and comes back gets it again.
// C2. The exit file appears atomically (written beside, renamed) and after that the container's process is gone.
// C3. The status descriptor closes when execve has succeeded and the pid file is complete, or carries a failure report.
// C4. The container's process dies with its shim.
import {
  type Architecture,
  type AssembledProgram,
  AT_FDCWD,
  CLONE_FILES,
  CLONE_NEWCGROUP,
  CLONE_NEWNS,
  CLONE_NEWPID,
  F_SETFD,
  FD_CLOEXEC,
  MS_BIND,
  O_CLOEXEC,
  O_CREAT,
  O_NOCTTY,
  O_RDONLY,
  O_RDWR,
  O_TRUNC,
  O_WRONLY,
  type Pointer,
  PR_SET_NAME,
  PR_SET_PDEATHSIG,
  Program,
  S_IFIFO,
  SIGCHLD,
  SIGKILL,
  SIGPIPE,
  TIOCGPTPEER,
  TIOCSCTTY,
  TIOCSPTLCK,
  type Variable,
  WAIT_ALL_CHILDREN,
} from "@lenj/syscalls";
import { type DeviceFilter, emitDeviceFilter } from "./device-filter.js";
import { emitConnectStartGates, type StartGates } from "./gates.js";
import {
  emitMountSteps,
  emitOpenOverlays,
  emitOpenSources,
  emitOverlay,
  emitPivotRoot,
  emitRootPropagation,
  emitShiftedImage,
  type MountStep,
} from "./mount-steps.js";
import { emitOutputFeeder } from "./output-feeder.js";
import { emitAppArmor, emitProcess, type ProcessSpec } from "./process-steps.js";
import {
  emitControlHelper,
  emitCopyHelper,
  emitDefaultSignals,
  emitIgnoreSignal,
  emitPipe,
  emitScratch,
  emitWallClock,
  type PipeEnds,
} from "./relay-steps.js";
import { emitFailureReport, emitStartedReport, statusDescriptor } from "./reports.js";
import { emitEnterUsers, emitOpenUsers, hostIDOf, type UserNamespace } from "./user-namespace.js";

/** Bytes of an exit file: 64-bit words wait status, seconds, nanoseconds of the exit's wall-clock time. */
export const exitFileBytes = 24;

export interface ContainerIO {
  /** Pipes in the file system; the shim makes them. Undefined: /dev/null. */
  readonly stdin: string | undefined;
  /** Carries the container's output to the runtime (output-feeder.ts). */
  readonly output: string;
  /** Carries the runtime's acknowledgements of the output. */
  readonly outputAnswers: string;
  /** Carries control messages (relay-steps.ts). */
  readonly control: string;
  readonly terminal: boolean;
}

export interface NamespacePath {
  readonly path: string;
  /** CLONE_NEW… of its type */
  readonly type: number;
}

export interface ContainerLaunch {
  readonly architecture: Architecture;
  /** The shim's name in process lists, at most 15 bytes. */
  readonly shimName: string;
  readonly pidFile: string;
  readonly exitFile: string;
  /** Written before exitFile, in the same directory tree. */
  readonly exitDraft: string;
  readonly io: ContainerIO;
  readonly joinNamespaces: readonly NamespacePath[];
  /** False: the container sees the processes of the pid namespace it joins, or the node's. */
  readonly newPidNamespace: boolean;
  readonly newCgroupNamespace: boolean;
  /** Files that the process puts itself into by writing "0". */
  readonly cgroupProcs: readonly string[];
  /** Undefined: none is needed. */
  readonly deviceFilter?: DeviceFilter | undefined;
  readonly oomScoreAdj: number;
  /** Directory to mount the container's root on, and the overlay options. */
  readonly rootfs: string;
  readonly overlayOptions: string;
  /** What relative paths in the options of overlays refer to. */
  readonly overlayDirectory?: string;
  /** Undefined: the node's users. Else `image` is shown at `lower`, of which the overlay is made. */
  readonly users?: (UserNamespace & { readonly image: string; readonly lower: string }) | undefined;
  readonly mounts: readonly MountStep[];
  readonly readonlyRootfs: boolean;
  readonly process: ProcessSpec;
  readonly gates?: StartGates | undefined;
}

const masterDescriptor = 110;

/** Compiles a container. Pure: equal input gives equal bytes. */
export function assembleContainer(launch: ContainerLaunch): AssembledProgram {
  const program = new Program(launch.architecture);
  const shimFailed = program.label();
  const childFailed = program.label();
  program.failure = shimFailed;
  const pid = program.variable();
  const terminalReady = program.variable();
  const pipes = emitShimStart(program, launch, terminalReady);
  const child = program.label();
  const flags = SIGCHLD | CLONE_NEWNS | (launch.newPidNamespace ? CLONE_NEWPID : 0) | (launch.io.terminal ? CLONE_FILES : 0);
  program.call("clone", [flags, 0, 0, 0, 0], { into: pid, note: "container namespaces" });
  program.jumpIfEqual(pid, 0, child);
  emitShimMain(program, launch, { pid, terminalReady, pipes });
  program.place(shimFailed);
  emitFailureReport(program, 125);

  program.place(child);
  program.failure = childFailed;
  emitChild(program, launch, { terminalReady, pipes });
  program.place(childFailed);
  program.failure = undefined;
  if (launch.io.terminal) program.call("write", [terminalReady, program.words([1]), 8], { onError: "ignore" });
  emitFailureReport(program, 127);
  return program.assemble();
}

interface Pipes {
  readonly stdin: Variable | undefined;
  /** Undefined with a terminal, whose output is one stream. */
  readonly stdout: PipeEnds | undefined;
  readonly stderr: PipeEnds | undefined;
  readonly output: Variable;
  readonly outputAnswers: Variable;
  readonly control: Variable;
}

function emitShimStart(program: Program, launch: ContainerLaunch, terminalReady: Variable): Pipes {
  program.call("prctl", [PR_SET_NAME, program.text(launch.shimName), 0, 0, 0], { onError: "ignore" });
  program.call("fcntl", [statusDescriptor, F_SETFD, FD_CLOEXEC]);
  program.call("chdir", [program.text("/")]);
  emitIgnoreSignal(program, SIGPIPE);
  emitScratch(program);
  if (launch.deviceFilter !== undefined) emitDeviceFilter(program, launch.deviceFilter);
  emitAppArmor(program, launch.process);
  const pipes: Pipes = {
    stdin: launch.io.stdin === undefined ? undefined : emitOpenPipe(program, launch.io.stdin),
    stdout: launch.io.terminal ? undefined : emitPipe(program),
    stderr: launch.io.terminal ? undefined : emitPipe(program),
    output: emitOpenPipe(program, launch.io.output),
    outputAnswers: emitOpenPipe(program, launch.io.outputAnswers),
    control: emitOpenPipe(program, launch.io.control),
  };
  if (launch.io.terminal) program.call("eventfd2", [0, O_CLOEXEC], { into: terminalReady });
  for (const namespace of launch.joinNamespaces) {
    const descriptor = program.variable();
    program.call("openat", [AT_FDCWD, program.text(namespace.path), O_RDONLY | O_CLOEXEC], { into: descriptor, note: namespace.path });
    program.call("setns", [descriptor, namespace.type], { note: namespace.path });
    program.call("close", [descriptor]);
  }
  return pipes;
}

function emitOpenPipe(program: Program, path: string): Variable {
  const descriptor = program.variable();
  program.call("mknodat", [AT_FDCWD, program.text(path), S_IFIFO | 0o600, 0], { onError: "ignore" });
  program.call("openat", [AT_FDCWD, program.text(path), O_RDWR | O_CLOEXEC], { into: descriptor, note: path });
  return descriptor;
}

interface ShimState {
  readonly pid: Variable;
  readonly terminalReady: Variable;
  readonly pipes: Pipes;
}

function emitShimMain(program: Program, launch: ContainerLaunch, state: ShimState): void {
  const { pid, pipes } = state;
  const feeder = program.variable();
  const helper = program.variable();
  emitWriteFile(program, launch.pidFile, pid.cell, 8);
  emitStartedReport(program, pid);
  if (launch.io.terminal) program.call("read", [state.terminalReady, program.buffer(8), 8], { onError: "ignore" });
  // Only the container may hold the writing ends: their end is the end of its output.
  const ends = [pipes.stdout, pipes.stderr].filter((pair) => pair !== undefined);
  for (const { write } of ends) program.call("close", [write]);
  emitOutputFeeder(program, {
    sources: launch.io.terminal ? [masterDescriptor] : ends.map(({ read }) => read),
    feedPipe: pipes.output,
    answersPipe: pipes.outputAnswers,
    pid: feeder,
  });
  for (const descriptor of [...ends.map(({ read }) => read), pipes.output, pipes.outputAnswers]) program.call("close", [descriptor]);
  if (launch.io.terminal) {
    if (pipes.stdin !== undefined) emitCopyHelper(program, pipes.stdin, masterDescriptor, { pid: helper });
    emitControlHelper(program, pipes.control, masterDescriptor, helper);
    program.call("close", [masterDescriptor], { onError: "ignore" });
  } else if (pipes.stdin !== undefined) {
    // Only this helper keeps standard input open for writing, so that ending it is the container's end of file.
    emitControlHelper(program, pipes.control, undefined, helper);
    program.call("close", [pipes.stdin], { onError: "ignore" });
  }
  program.call("close", [statusDescriptor], { onError: "ignore" });
  const exit = program.buffer(exitFileBytes);
  program.call("wait4", [pid, exit, WAIT_ALL_CHILDREN, 0], { note: "container" });
  emitWallClock(program, { kind: exit.kind, offset: exit.offset + 8 });
  emitWriteFile(program, launch.exitDraft, exit, exitFileBytes);
  program.call("renameat2", [AT_FDCWD, program.text(launch.exitDraft), AT_FDCWD, program.text(launch.exitFile), 0], {
    note: launch.exitFile,
  });
  program.call("wait4", [feeder, 0, WAIT_ALL_CHILDREN, 0], { onError: "ignore" });
  program.call("exit_group", [0]);
}

export function emitWriteFile(program: Program, path: string, from: Pointer, bytes: number): void {
  const descriptor = program.variable();
  program.call("openat", [AT_FDCWD, program.text(path), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600], { into: descriptor, note: path });
  program.call("write", [descriptor, from, bytes], { note: path });
  program.call("close", [descriptor]);
}

function emitChild(program: Program, launch: ContainerLaunch, state: { terminalReady: Variable; pipes: Pipes }): void {
  program.call("prctl", [PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0], { note: "parent death signal" });
  emitJoinCgroups(program, launch.cgroupProcs);
  emitOomScore(program, launch.oomScoreAdj);
  if (launch.newCgroupNamespace) program.call("unshare", [CLONE_NEWCGROUP], { note: "cgroup namespace" });
  program.call("setsid", []);
  const emitWaitAtGates = launch.gates && emitConnectStartGates(program, launch.gates);
  const users = launch.users && emitOpenUsers(program, launch.users.pin);
  const sources = emitOpenSources(program, launch.mounts, users);
  emitRootPropagation(program);
  if (launch.users !== undefined && users !== undefined) emitShiftedImage(program, launch.users.image, launch.users.lower, users);
  if (launch.overlayDirectory !== undefined)
    program.call("chdir", [program.text(launch.overlayDirectory)], { note: launch.overlayDirectory });
  emitOverlay(program, { target: launch.rootfs, options: launch.overlayOptions });
  emitOpenOverlays(program, launch.mounts, sources);
  const input = launch.io.terminal ? undefined : emitOpenInput(program, launch.io.stdin);
  emitPivotRoot(program, launch.rootfs);
  emitMountSteps(program, launch.mounts, sources);
  const owner = ownerOf(launch.process, launch.users);
  if (launch.io.terminal) emitTerminal(program, state.terminalReady, owner);
  else emitPlainDescriptors(program, state.pipes, input as Variable, owner);
  if (launch.process.workingDirectory !== "/") emitMakeWorkingDirectory(program, launch.process.workingDirectory);
  if (launch.readonlyRootfs) emitMountSteps(program, [{ type: "remountReadonly", target: "/", flags: 0 }], new Map());
  emitWaitAtGates?.();
  emitDefaultSignals(program);
  if (users !== undefined) emitEnterUsers(program, users, true);
  emitProcess(program, launch.process, true);
}

/** Whose the process's streams have to be, as the node numbers users; undefined: they are already. */
export function ownerOf({ uid, setsIdentity }: ProcessSpec, users: UserNamespace | undefined): number | undefined {
  if (users !== undefined) return hostIDOf(users.uids, uid);
  return uid === 0 || !setsIdentity ? undefined : uid;
}

/** Puts the calling process into cgroups; the files are the node's. */
export function emitJoinCgroups(program: Program, procsFiles: readonly string[]): void {
  const zero = program.text("0");
  for (const path of procsFiles) {
    const descriptor = program.variable();
    program.call("openat", [AT_FDCWD, program.text(path), O_WRONLY | O_CLOEXEC], { into: descriptor, note: path });
    program.call("write", [descriptor, zero, 1], { note: path });
    program.call("close", [descriptor]);
  }
}

export function emitOomScore(program: Program, score: number): void {
  const descriptor = program.variable();
  const text = String(score);
  program.call("openat", [AT_FDCWD, program.text("/proc/self/oom_score_adj"), O_WRONLY | O_CLOEXEC], {
    into: descriptor,
    onError: "ignore",
  });
  // Lowering below one's own needs CAP_SYS_RESOURCE; without it the score stays as it is.
  program.call("write", [descriptor, program.text(text), text.length], { onError: "ignore" });
  program.call("close", [descriptor], { onError: "ignore" });
}

function emitOpenInput(program: Program, stdin: string | undefined): Variable {
  const descriptor = program.variable();
  const path = stdin ?? "/dev/null";
  program.call("openat", [AT_FDCWD, program.text(path), O_RDONLY | O_CLOEXEC], { into: descriptor, note: path });
  return descriptor;
}

function emitPlainDescriptors(program: Program, pipes: Pipes, input: Variable, owner: number | undefined): void {
  for (const [pair, descriptor] of [[pipes.stdout, 101] as const, [pipes.stderr, 102] as const])
    if (pair !== undefined) program.call("dup3", [pair.write, descriptor, O_CLOEXEC]);
  program.call("dup3", [input, 0, 0]);
  program.call("dup3", [101, 1, 0]);
  program.call("dup3", [102, 2, 0]);
  emitOwnDescriptors(program, owner, pipes.stdin !== undefined);
}

/** So that /dev/stdout and the like can be opened by name by the process's user. Without input, descriptor 0 is /dev/null. */
export function emitOwnDescriptors(program: Program, owner: number | undefined, hasInput: boolean): void {
  if (owner === undefined) return;
  for (const descriptor of hasInput ? [0, 1, 2] : [1, 2]) program.call("fchown", [descriptor, owner, -1], { onError: "ignore" });
}

/** Makes the container's terminal in its own devpts and hands the master to the shim through the shared descriptor table. */
function emitTerminal(program: Program, terminalReady: Variable, owner: number | undefined): void {
  emitOpenTerminal(program, masterDescriptor);
  program.call("unshare", [CLONE_FILES]);
  program.call("write", [terminalReady, program.words([1]), 8]);
  emitUseTerminal(program, owner, masterDescriptor);
  const console = program.variable();
  program.call("openat", [AT_FDCWD, program.text("/dev/console"), O_RDONLY | O_CREAT | O_CLOEXEC | O_NOCTTY, 0o620], {
    into: console,
    onError: "ignore",
  });
  program.call("close", [console], { onError: "ignore" });
  program.call("mount", [program.text("/dev/pts/0"), program.text("/dev/console"), 0, MS_BIND, 0], { onError: "ignore" });
}

/** Opens a new terminal of the current root's devpts; its master gets the number `master`. */
export function emitOpenTerminal(program: Program, master: number): void {
  const descriptor = program.variable();
  program.call("openat", [AT_FDCWD, program.text("/dev/pts/ptmx"), O_RDWR | O_NOCTTY | O_CLOEXEC], {
    into: descriptor,
    note: "/dev/pts/ptmx",
  });
  program.call("dup3", [descriptor, master, O_CLOEXEC]);
  program.call("close", [descriptor]);
  program.call("ioctl", [master, TIOCSPTLCK, program.words([0])], { note: "unlock terminal" });
}

/** Makes the terminal behind `master` the calling session's controlling terminal and its standard descriptors. */
export function emitUseTerminal(program: Program, owner: number | undefined, master: number): void {
  const terminal = program.variable();
  program.call("ioctl", [master, TIOCGPTPEER, O_RDWR | O_NOCTTY], { into: terminal, note: "open terminal" });
  for (const descriptor of [0, 1, 2]) program.call("dup3", [terminal, descriptor, 0]);
  program.call("ioctl", [0, TIOCSCTTY, 0], { note: "controlling terminal" });
  if (owner !== undefined) program.call("fchown", [0, owner, -1], { onError: "ignore" });
}

function emitMakeWorkingDirectory(program: Program, path: string): void {
  const parts = path.split("/").filter((part) => part !== "");
  for (const position of parts.keys())
    program.call("mkdirat", [AT_FDCWD, program.text(`/${parts.slice(0, position + 1).join("/")}`), 0o755], { onError: "ignore" });
}
