// The program of a process started inside a running container, and of a connection into a pod's network.
//
// The launcher's descriptors 0, 1, 2 are the caller's ends; 3 carries reports, 4 control messages when there is a terminal.
// E1. The process gets real pipes, not the runtime's sockets, so that /dev/stdout and the like can be opened by name.
// E2. The exit report is written when the process has ended; the output streams end when nothing holds them any more.

import {
  AF_INET,
  AF_INET6,
  type Architecture,
  type AssembledProgram,
  AT_FDCWD,
  CLONE_NEWCGROUP,
  CLONE_NEWIPC,
  CLONE_NEWNET,
  CLONE_NEWNS,
  CLONE_NEWPID,
  CLONE_NEWUTS,
  F_SETFD,
  FD_CLOEXEC,
  O_CLOEXEC,
  O_RDONLY,
  O_WRONLY,
  PR_SET_NAME,
  Program,
  SIGCHLD,
  SIGPIPE,
  SOCK_CLOEXEC,
  SOCK_STREAM,
  type Variable,
  WAIT_ALL_CHILDREN,
} from "@lenj/syscalls";
import { emitOomScore, emitOpenTerminal, emitOwnDescriptors, emitUseTerminal, ownerOf } from "./container-program.js";
import { emitConnectGate } from "./gates.js";
import { emitAppArmor, emitProcess, type ProcessSpec } from "./process-steps.js";
import {
  emitControlHelper,
  emitCopyHelper,
  emitDefaultSignals,
  emitIgnoreSignal,
  emitPipe,
  emitScratch,
  type PipeEnds,
} from "./relay-steps.js";
import { emitExitedReport, emitFailureReport, emitStartedReport, statusDescriptor } from "./reports.js";
import { emitEnterUsers, emitOpenUsers, type UserNamespace } from "./user-namespace.js";

export const controlDescriptor = 4;
const masterDescriptor = 110;

export interface ExecLaunch {
  readonly architecture: Architecture;
  readonly shimName: string;
  /** First process of the container, as the runtime's pid namespace numbers it. */
  readonly containerPID: number;
  readonly cgroupProcs: readonly string[];
  readonly oomScoreAdj: number;
  readonly terminal: boolean;
  readonly stdin: boolean;
  readonly process: ProcessSpec;
  /** Undefined: the node's users. */
  readonly users?: UserNamespace | undefined;
  /** A Unix socket at which the process waits before it starts, so that an injected fault applies to it. */
  readonly gate?: string | undefined;
}

/** Compiles an exec. The process joins every namespace of the container's first process. */
export function assembleExec(launch: ExecLaunch): AssembledProgram {
  const program = new Program(launch.architecture);
  const failed = program.label();
  const child = program.label();
  program.failure = failed;
  const pid = program.variable();
  emitStart(program, launch.shimName);
  emitAppArmor(program, launch.process);
  const cgroups = launch.cgroupProcs.map((path) => {
    const descriptor = program.variable();
    program.call("openat", [AT_FDCWD, program.text(path), O_WRONLY | O_CLOEXEC], { into: descriptor, note: path });
    return descriptor;
  });
  const users = launch.users && emitOpenUsers(program, launch.users.pin);
  const gate = launch.gate === undefined ? undefined : emitConnectGate(program, launch.gate);
  const target = program.variable();
  program.call("pidfd_open", [launch.containerPID, 0], { into: target, note: "container process" });
  const all = CLONE_NEWNS | CLONE_NEWCGROUP | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWPID | CLONE_NEWNET;
  program.call("setns", [target, all], { note: "container namespaces" });
  program.call("close", [target]);
  const ends = launch.terminal ? undefined : emitPipes(program, launch.stdin);
  if (launch.terminal) emitOpenTerminal(program, masterDescriptor);
  // Before the process: it may end the container, in which nothing can be started then.
  const outputs = ends === undefined ? [] : emitPipeHelpers(program, ends);
  program.call("clone", [SIGCHLD, 0, 0, 0, 0], { into: pid, note: "process" });
  program.jumpIfEqual(pid, 0, child);
  emitStartedReport(program, pid);
  if (ends === undefined) emitTerminalMain(program, launch, pid);
  else emitPipesMain(program, ends, pid, outputs);
  program.place(failed);
  emitFailureReport(program, 125);

  program.place(child);
  const childFailed = program.label();
  program.failure = childFailed;
  for (const descriptor of cgroups) program.call("write", [descriptor, program.text("0"), 1], { note: "cgroup" });
  emitOomScore(program, launch.oomScoreAdj);
  program.call("setsid", []);
  const owner = ownerOf(launch.process, launch.users);
  if (ends === undefined) emitUseTerminal(program, owner, masterDescriptor);
  else {
    program.call("dup3", [ends.stdin.read, 0, 0]);
    program.call("dup3", [ends.stdout.write, 1, 0]);
    program.call("dup3", [ends.stderr.write, 2, 0]);
    emitOwnDescriptors(program, owner, ends.hasStdin);
  }
  if (gate !== undefined) for (const call of ["write", "read"]) program.call(call, [gate, program.buffer(1), 1], { onError: "ignore" });
  emitDefaultSignals(program);
  if (users !== undefined) emitEnterUsers(program, users, false);
  emitProcess(program, launch.process, true);
  program.place(childFailed);
  emitFailureReport(program, 127);
  return program.assemble();
}

function emitStart(program: Program, shimName: string): void {
  program.call("prctl", [PR_SET_NAME, program.text(shimName), 0, 0, 0], { onError: "ignore" });
  program.call("fcntl", [statusDescriptor, F_SETFD, FD_CLOEXEC]);
  program.call("fcntl", [controlDescriptor, F_SETFD, FD_CLOEXEC], { onError: "ignore" });
  emitIgnoreSignal(program, SIGPIPE);
  emitScratch(program);
}

interface ProcessPipes {
  readonly hasStdin: boolean;
  readonly stdin: PipeEnds;
  readonly stdout: PipeEnds;
  readonly stderr: PipeEnds;
}

function emitPipes(program: Program, hasStdin: boolean): ProcessPipes {
  return { hasStdin, stdin: hasStdin ? emitPipe(program) : emitNullInput(program), stdout: emitPipe(program), stderr: emitPipe(program) };
}

function emitNullInput(program: Program): PipeEnds {
  const read = program.variable();
  program.call("openat", [AT_FDCWD, program.text("/dev/null"), O_RDONLY | O_CLOEXEC], { into: read, note: "/dev/null" });
  return { read, write: read };
}

function emitTerminalMain(program: Program, launch: ExecLaunch, pid: Variable): void {
  const outputHelper = program.variable();
  const helper = program.variable();
  emitCopyHelper(program, masterDescriptor, 1, { pid: outputHelper });
  if (launch.stdin) emitCopyHelper(program, 0, masterDescriptor, { pid: helper });
  // E2. The control helper outlives a launcher that exits before the helper first runs, so it must not inherit the streams.
  for (const descriptor of [0, 1, 2]) program.call("close", [descriptor], { onError: "ignore" });
  emitControlHelper(program, controlDescriptor, masterDescriptor, helper);
  program.call("close", [masterDescriptor], { onError: "ignore" });
  emitWaitAndReport(program, pid, [outputHelper]);
}

/** Returns those that carry output. */
function emitPipeHelpers(program: Program, pipes: ProcessPipes): Variable[] {
  const outputs = [program.variable(), program.variable()];
  const inputHelper = program.variable();
  emitCopyHelper(program, pipes.stdout.read, 1, { pid: outputs[0] as Variable });
  emitCopyHelper(program, pipes.stderr.read, 2, { pid: outputs[1] as Variable });
  if (pipes.hasStdin) emitCopyHelper(program, 0, pipes.stdin.write, { pid: inputHelper });
  return outputs;
}

function emitPipesMain(program: Program, pipes: ProcessPipes, pid: Variable, outputs: readonly Variable[]): void {
  for (const ends of [pipes.stdin, pipes.stdout, pipes.stderr]) {
    program.call("close", [ends.read], { onError: "ignore" });
    if (ends.write !== ends.read) program.call("close", [ends.write], { onError: "ignore" });
  }
  for (const descriptor of [0, 1, 2]) program.call("close", [descriptor], { onError: "ignore" });
  emitWaitAndReport(program, pid, outputs);
}

function emitWaitAndReport(program: Program, pid: Variable, helpers: readonly Variable[]): void {
  const status = program.variable();
  program.call("wait4", [pid, status.cell, WAIT_ALL_CHILDREN, 0], { note: "process" });
  emitExitedReport(program, status);
  for (const helper of helpers) program.call("wait4", [helper, 0, WAIT_ALL_CHILDREN, 0], { onError: "ignore" });
  program.call("exit_group", [0]);
}

export interface ForwardLaunch {
  readonly architecture: Architecture;
  readonly shimName: string;
  /** Network namespace to connect from; undefined: the node's. */
  readonly networkNamespace: string | undefined;
  readonly port: number;
}

/**
 * Compiles a relay between descriptors 0 and 1 and a TCP connection to a port of loopback. The started report says that the connection
 * is up. End of file on 0 closes the sending half; the process ends when the peer has closed its own.
 */
export function assembleForward(launch: ForwardLaunch): AssembledProgram {
  const program = new Program(launch.architecture);
  const failed = program.label();
  program.failure = failed;
  emitStart(program, launch.shimName);
  if (launch.networkNamespace !== undefined) {
    const namespace = program.variable();
    program.call("openat", [AT_FDCWD, program.text(launch.networkNamespace), O_RDONLY | O_CLOEXEC], {
      into: namespace,
      note: launch.networkNamespace,
    });
    program.call("setns", [namespace, CLONE_NEWNET], { note: launch.networkNamespace });
    program.call("close", [namespace]);
  }
  const socket = emitConnect(program, launch.port);
  const helper = program.variable();
  const inputHelper = program.variable();
  emitStartedReport(program, socket);
  emitCopyHelper(program, socket, 1, { pid: helper });
  emitCopyHelper(program, 0, socket, { pid: inputHelper, shutdownAtEnd: true });
  for (const descriptor of [0, 1]) program.call("close", [descriptor], { onError: "ignore" });
  program.call("close", [socket]);
  program.call("wait4", [helper, 0, WAIT_ALL_CHILDREN, 0], { onError: "ignore" });
  program.call("exit_group", [0]);
  program.place(failed);
  emitFailureReport(program, 125);
  return program.assemble();
}

/** Tries IPv4, then IPv6. If both fail, it retries IPv4 in order to report that error. */
function emitConnect(program: Program, port: number): Variable {
  const [socket, connected] = [program.variable(), program.label()];
  const head = (family: number): number[] => [family, 0, port >> 8, port & 0xff];
  const ipv4 = Uint8Array.of(...head(AF_INET), 127, 0, 0, 1, ...new Uint8Array(8));
  const ipv6 = Uint8Array.of(...head(AF_INET6), ...new Uint8Array(19), 1, ...new Uint8Array(4));
  for (const [position, address] of [ipv4, ipv6, ipv4].entries()) {
    const next = program.label();
    const outcome = { note: `127.0.0.1:${port}`, ...(position < 2 && { onError: next }) };
    program.call("socket", [address[0] as number, SOCK_STREAM | SOCK_CLOEXEC, 0], { into: socket, ...outcome });
    program.call("connect", [socket, program.bytes(address), address.length], outcome);
    program.jump(connected);
    program.place(next);
  }
  program.place(connected);
  return socket;
}
