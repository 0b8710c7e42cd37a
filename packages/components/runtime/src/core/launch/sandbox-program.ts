// The program of a pod sandbox: its namespaces, its network, and the process that stands for it.
//
// Owns:  the order in which namespaces, links, addresses and pins are made; the sandbox's first process (the pause process).
// Not:   which address and link names (core/address-pool.ts), files of the pod (drivers/sandboxes/sandbox-files.ts).
// B1. The pause process runs in all namespaces of the sandbox; its end is the sandbox's end.
// B2. As first process of a shared pid namespace it reaps what it inherits.
// B3. A network namespace for plugins is pinned by a bind mount: they take their links away when no process is left. No other is, for each
//     mount of the node is copied for each container.
// B4. What the shim is to tear down is gone before its exit file appears.

import {
  type Architecture,
  type AssembledProgram,
  AT_FDCWD,
  CLONE_NEWIPC,
  CLONE_NEWNET,
  CLONE_NEWPID,
  CLONE_NEWUTS,
  F_SETFD,
  FD_CLOEXEC,
  MNT_DETACH,
  MS_BIND,
  MS_NODEV,
  MS_NOEXEC,
  MS_NOSUID,
  O_CLOEXEC,
  O_CREAT,
  O_RDONLY,
  O_WRONLY,
  offsetPointer,
  PR_SET_NAME,
  PR_SET_PDEATHSIG,
  Program,
  SIGCHLD,
  SIGKILL,
  SIGPIPE,
  type Variable,
  WAIT_ALL_CHILDREN,
} from "@lenj/syscalls";
import type { IPv6 } from "../ipv6-range.js";
import { emitJoinCgroups, emitOomScore, emitWriteFile, exitFileBytes } from "./container-program.js";
import {
  type Address,
  emitNetlink,
  emitNetlinkSocket,
  encodeDeleteLink,
  encodeLinkUp,
  encodeNewAddress,
  encodeNewRoute,
  encodeNewVeth,
  type IPv4,
} from "./netlink.js";
import { emitIgnoreSignal, emitWallClock } from "./relay-steps.js";
import { emitFailureReport, emitStartedReport, statusDescriptor } from "./reports.js";
import { emitEnterUsers, emitOpenUsers } from "./user-namespace.js";

/** A pod's attachment: a routed pair of links, no bridge. Upstream: the CNI plugin ptp. */
export interface PodNetwork {
  readonly hostName: string;
  readonly hostIndex: number;
  readonly podIP: IPv4;
  /** The node's address towards its pods, on every host end. */
  readonly gateway: IPv4;
  /** The same of the other family; undefined: pods have IPv4 addresses alone. */
  readonly ipv6?: { readonly podIP: IPv6; readonly gateway: IPv6 } | undefined;
  readonly mtuBytes: number;
}

export interface Sysctl {
  /** Below /proc/sys. */
  readonly path: string;
  readonly value: string;
  /** A kernel that does not take it keeps its own value, and the pod starts. */
  readonly isOptional: boolean;
}

export interface SandboxLaunch {
  readonly architecture: Architecture;
  readonly shimName: string;
  readonly pidFile: string;
  readonly exitFile: string;
  readonly exitDraft: string;
  /** "empty": its own, to which others add links. Undefined: the node's network. */
  readonly network: PodNetwork | "empty" | undefined;
  /** File that pins the network namespace for plugins; made here. */
  readonly networkPin: string | undefined;
  readonly newUtsNamespace: boolean;
  readonly newIpcNamespace: boolean;
  readonly newPidNamespace: boolean;
  /** Users of the pod's own; its namespaces are there already, with process `holder`. Undefined: the node's users. */
  readonly users?: { readonly holder: number; readonly pin: string } | undefined;
  readonly hostname: string;
  /** Directory to mount the pod's /dev/shm on; undefined with the node's IPC namespace. */
  readonly sharedMemory: { readonly directory: string; readonly sizeBytes: number } | undefined;
  readonly sysctls: readonly Sysctl[];
  readonly cgroupProcs: readonly string[];
  readonly oomScoreAdj: number;
  /** Done by the shim when the pause process has ended, which spares a program of its own. Absent: nothing. */
  readonly teardown?: Teardown | undefined;
}

const namespaceDescriptor = 120;
const loopbackIndex = 1;
const podLinkIndex = 2;

/** Compiles a sandbox. Reports the pause process as started once everything is in place. */
export function assembleSandbox(launch: SandboxLaunch): AssembledProgram {
  const program = new Program(launch.architecture);
  const failed = program.label();
  const child = program.label();
  const pid = program.variable();
  program.failure = failed;
  program.call("prctl", [PR_SET_NAME, program.text(launch.shimName), 0, 0, 0], { onError: "ignore" });
  program.call("fcntl", [statusDescriptor, F_SETFD, FD_CLOEXEC]);
  program.call("chdir", [program.text("/")]);
  emitIgnoreSignal(program, SIGPIPE);
  if (launch.sharedMemory !== undefined) {
    const { directory, sizeBytes } = launch.sharedMemory;
    program.call(
      "mount",
      [
        program.text("shm"),
        program.text(directory),
        program.text("tmpfs"),
        MS_NOSUID | MS_NODEV | MS_NOEXEC,
        program.text(`mode=1777,size=${sizeBytes}`),
      ],
      { note: directory },
    );
  }
  const nodeSocket = launch.network === undefined ? undefined : emitNetlinkSocket(program);
  emitNamespaces(program, launch, nodeSocket);
  const users = launch.users && emitOpenUsers(program, `/proc/${launch.users.holder}/ns/user`);
  if (launch.users !== undefined) emitPin(program, `/proc/${launch.users.holder}/ns/user`, launch.users.pin);
  program.call("clone", [SIGCHLD | (launch.newPidNamespace ? CLONE_NEWPID : 0), 0, 0, 0, 0], { into: pid, note: "pause process" });
  program.jumpIfEqual(pid, 0, child);
  emitWriteFile(program, launch.pidFile, pid.cell, 8);
  emitStartedReport(program, pid);
  program.call("close", [statusDescriptor]);
  emitAwaitExit(program, launch, pid, nodeSocket);
  program.place(failed);
  emitFailureReport(program, 125);

  program.place(child);
  program.failure = undefined;
  emitPause(program, launch, users);
  return program.assemble();
}

function emitNamespaces(program: Program, launch: SandboxLaunch, nodeSocket: Variable | undefined): void {
  const flags =
    (launch.network === undefined ? 0 : CLONE_NEWNET) |
    (launch.newUtsNamespace ? CLONE_NEWUTS : 0) |
    (launch.newIpcNamespace ? CLONE_NEWIPC : 0);
  if (launch.users !== undefined) emitJoin(program, launch.users.holder, flags);
  else if (flags !== 0) program.call("unshare", [flags], { note: "sandbox namespaces" });
  if (launch.network !== undefined && nodeSocket !== undefined) emitNetwork(program, launch.network, nodeSocket);
  if (launch.networkPin !== undefined) emitPin(program, "/proc/self/ns/net", launch.networkPin);
  if (launch.newUtsNamespace) {
    const bytes = new TextEncoder().encode(launch.hostname);
    program.call("sethostname", [program.bytes(bytes), bytes.length], { note: launch.hostname });
  }
  for (const { path, value, isOptional } of launch.sysctls) {
    const descriptor = program.variable();
    const bytes = new TextEncoder().encode(value);
    const next = program.label();
    const outcome = { note: `/proc/sys/${path}`, ...(isOptional ? { onError: next } : {}) };
    program.call("openat", [AT_FDCWD, program.text(`/proc/sys/${path}`), O_WRONLY | O_CLOEXEC], { into: descriptor, ...outcome });
    program.call("write", [descriptor, program.bytes(bytes), bytes.length], outcome);
    program.place(next);
    program.call("close", [descriptor], { onError: "ignore" });
  }
}

/** Namespaces of a process that made them for this sandbox. */
function emitJoin(program: Program, holder: number, flags: number): void {
  const process = program.variable();
  program.call("pidfd_open", [holder, 0], { into: process, note: "namespace holder" });
  program.call("setns", [process, flags], { note: "sandbox namespaces" });
  program.call("close", [process]);
}

function emitPin(program: Program, namespace: string, pin: string): void {
  const file = program.variable();
  program.call("openat", [AT_FDCWD, program.text(pin), O_RDONLY | O_CREAT | O_CLOEXEC, 0o600], { into: file, note: pin });
  program.call("close", [file]);
  program.call("mount", [program.text(namespace), program.text(pin), 0, MS_BIND, 0], { note: pin });
}

function emitNetwork(program: Program, network: PodNetwork | "empty", nodeSocket: Variable): void {
  if (network === "empty") return emitNetlink(program, emitNetlinkSocket(program), encodeLinkUp(loopbackIndex), "set link lo up");
  const namespace = program.variable();
  program.call("openat", [AT_FDCWD, program.text("/proc/self/ns/net"), O_RDONLY | O_CLOEXEC], {
    into: namespace,
    note: "network namespace",
  });
  program.call("dup3", [namespace, namespaceDescriptor, O_CLOEXEC]);
  const { podIP, gateway, hostIndex } = network;
  const veth = encodeNewVeth({
    hostName: network.hostName,
    hostIndex,
    podName: "eth0",
    podIndex: podLinkIndex,
    namespaceDescriptor,
    mtuBytes: network.mtuBytes,
    // A locally administered address made of the pod's IP: stable and unique on its link.
    podHardwareAddress: [0x0a, 0x58, ...podIP],
  });
  emitNetlink(program, nodeSocket, veth, `add link ${network.hostName}`);
  emitNetlink(program, nodeSocket, encodeLinkUp(hostIndex), `set link ${network.hostName} up`);
  const podSocket = emitNetlinkSocket(program);
  emitNetlink(program, podSocket, encodeLinkUp(loopbackIndex), "set link lo up");
  emitNetlink(program, podSocket, encodeLinkUp(podLinkIndex), "set link eth0 up");
  const link = { hostIndex, hostName: network.hostName, nodeSocket, podSocket };
  emitAddresses(program, { ...link, podIP, gateway });
  if (network.ipv6 !== undefined) emitAddresses(program, { ...link, podIP: network.ipv6.podIP.bytes, gateway: network.ipv6.gateway.bytes });
}

interface LinkEnds {
  readonly hostIndex: number;
  readonly hostName: string;
  readonly nodeSocket: Variable;
  readonly podSocket: Variable;
  readonly podIP: Address;
  readonly gateway: Address;
}

/** Addresses and routes of one family, on both ends of the pod's link. */
function emitAddresses(program: Program, { hostIndex, hostName, nodeSocket, podSocket, podIP, gateway }: LinkEnds): void {
  const prefixBits = podIP.length * 8;
  const alone = (address: Address): { address: Address; prefixBits: number } => ({ address, prefixBits });
  const toPod = { destination: alone(podIP), interfaceIndex: hostIndex, scope: "link" } as const;
  const toGateway = { destination: alone(gateway), interfaceIndex: podLinkIndex, scope: "link" } as const;
  const toAll = { destination: undefined, interfaceIndex: podLinkIndex, gateway, source: podIP, scope: "universe" } as const;
  emitNetlink(program, nodeSocket, encodeNewAddress(hostIndex, gateway, prefixBits), `add address to ${hostName}`);
  emitNetlink(program, nodeSocket, encodeNewRoute(toPod), "add route to pod");
  emitNetlink(program, podSocket, encodeNewAddress(podLinkIndex, podIP, prefixBits), "add address to eth0");
  emitNetlink(program, podSocket, encodeNewRoute(toGateway), "add route to gateway");
  emitNetlink(program, podSocket, encodeNewRoute(toAll), "add default route");
}

function emitAwaitExit(program: Program, launch: SandboxLaunch, pid: Variable, nodeSocket: Variable | undefined): void {
  const exit = program.buffer(exitFileBytes);
  program.call("wait4", [pid, exit, WAIT_ALL_CHILDREN, 0], { note: "pause process" });
  emitWallClock(program, offsetPointer(exit, 8));
  if (launch.teardown !== undefined) emitTeardown(program, launch.teardown, nodeSocket);
  emitWriteFile(program, launch.exitDraft, exit, exitFileBytes);
  program.call("renameat2", [AT_FDCWD, program.text(launch.exitDraft), AT_FDCWD, program.text(launch.exitFile), 0], {
    note: launch.exitFile,
  });
  program.call("exit_group", [0]);
}

function emitPause(program: Program, launch: SandboxLaunch, users: Variable | undefined): void {
  const again = program.label();
  const failed = program.label();
  program.call("prctl", [PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0]);
  program.call("prctl", [PR_SET_NAME, program.text("pause"), 0, 0, 0]);
  emitJoinCgroups(program, launch.cgroupProcs);
  emitOomScore(program, launch.oomScoreAdj);
  program.call("setsid", []);
  if (users !== undefined) {
    program.failure = failed;
    emitEnterUsers(program, users, false);
    program.failure = undefined;
  }
  program.call("close_range", [0, 0xffffffff, 0]);
  emitIgnoreSignal(program, SIGCHLD);
  program.place(again);
  program.call("ppoll", [0, 0, 0, 0, 8]);
  program.jump(again);
  program.place(failed);
  program.call("exit_group", [125]);
}

export interface Teardown {
  /** Mount points to let go of; what is not mounted is passed over. */
  readonly mountPoints: readonly string[];
  /** Links of the node to delete. */
  readonly links: readonly string[];
}

/** Compiles the end of a sandbox. Every step may find its work done already. */
export function assembleTeardown(architecture: Architecture, teardown: Teardown): AssembledProgram {
  const program = new Program(architecture);
  emitTeardown(program, teardown, emitNetlinkSocket(program));
  program.call("exit_group", [0]);
  return program.assemble();
}

/** `nodeSocket` undefined: no link was made. */
function emitTeardown(program: Program, { links, mountPoints }: Teardown, nodeSocket: Variable | undefined): void {
  const { failure } = program;
  if (nodeSocket !== undefined) {
    for (const link of links) {
      const next = program.label();
      program.failure = next;
      emitNetlink(program, nodeSocket, encodeDeleteLink(link), `delete link ${link}`);
      program.place(next);
    }
  }
  program.failure = failure;
  for (const path of mountPoints) program.call("umount2", [program.text(path), MNT_DETACH], { onError: "ignore" });
}
