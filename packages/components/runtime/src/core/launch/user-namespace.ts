// A pod's user namespace: its root user is unprivileged on the node.
//
// U1. Namespaces that the pod's root is to rule over (network, host name, IPC) are made together with its user namespace.
// U2. Trees are mounted by the node's root and with shifted owners, so that files keep the owners that they have on the node's disk.
// U3. A process enters the user namespace last, when nothing is left that only the node's root may do.
// Source: KEP-127, containerd's and runc's use of idmapped mounts.
import {
  type Architecture,
  type AssembledProgram,
  AT_EMPTY_PATH,
  AT_FDCWD,
  AT_RECURSIVE,
  CLONE_NEWNS,
  CLONE_NEWUSER,
  F_SETFD,
  FD_CLOEXEC,
  MOUNT_ATTR_IDMAP,
  O_CLOEXEC,
  O_RDONLY,
  offsetPointer,
  PR_SET_NAME,
  PR_SET_PDEATHSIG,
  Program,
  SIGKILL,
  type Variable,
} from "@lenj/syscalls";
import { emitFailureReport, emitStartedReport, statusDescriptor } from "./reports.js";

/** As the kernel and the CRI have it: `length` IDs from `containerID` on are those from `hostID` on of the node. */
export interface IDMapping {
  readonly containerID: number;
  readonly hostID: number;
  readonly length: number;
}

export interface UserNamespace {
  /** File that pins the user namespace. */
  readonly pin: string;
  readonly uids: readonly IDMapping[];
}

/** The host ID of a pod's user or group. Unmapped IDs belong to "nobody". */
export function hostIDOf(mappings: readonly IDMapping[], id: number): number {
  const mapping = mappings.find(({ containerID, length }) => id >= containerID && id < containerID + length);
  return mapping === undefined ? 65_534 : mapping.hostID + id - mapping.containerID;
}

/** Compiles a process that makes a user namespace with others in it (U1), and holds them until it is killed. `types`: CLONE_NEW… */
export function assembleNamespaceHolder(architecture: Architecture, shimName: string, types: number): AssembledProgram {
  const program = new Program(architecture);
  const failed = program.label();
  const again = program.label();
  program.failure = failed;
  program.call("prctl", [PR_SET_NAME, program.text(shimName), 0, 0, 0], { onError: "ignore" });
  program.call("prctl", [PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0]);
  program.call("fcntl", [statusDescriptor, F_SETFD, FD_CLOEXEC]);
  program.call("unshare", [CLONE_NEWUSER | types], { note: "user namespace" });
  emitStartedReport(program, program.variable());
  program.call("close", [statusDescriptor]);
  program.failure = undefined;
  program.place(again);
  program.call("ppoll", [0, 0, 0, 0, 8]);
  program.jump(again);
  program.place(failed);
  emitFailureReport(program, 125);
  return program.assemble();
}

export function emitOpenUsers(program: Program, path: string): Variable {
  const users = program.variable();
  program.call("openat", [AT_FDCWD, program.text(path), O_RDONLY | O_CLOEXEC], { into: users, note: path });
  return users;
}

/** U2. `tree`: a mount that is attached nowhere yet. */
export function emitShiftOwners(program: Program, tree: Variable, users: Variable, source: string): void {
  const attributes = program.words([MOUNT_ATTR_IDMAP, 0, 0, 0]);
  program.copy({ kind: "variable", cell: offsetPointer(attributes, 24) }, users);
  program.call("mount_setattr", [tree, program.text(""), AT_EMPTY_PATH | AT_RECURSIVE, attributes, 32], { note: `idmap ${source}` });
}

/** U3. `ownsMounts`: the process gets a copy of the mounts that the pod's root may add to. */
export function emitEnterUsers(program: Program, users: Variable, ownsMounts: boolean): void {
  program.call("setns", [users, CLONE_NEWUSER], { note: "user namespace" });
  if (ownsMounts) program.call("unshare", [CLONE_NEWNS], { note: "mount namespace" });
}
