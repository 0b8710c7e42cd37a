// Launcher programs that talk to conntrack, because Node.js has no netlink sockets. Pure.
import {
  AF_NETLINK,
  type Architecture,
  type AssembledProgram,
  NETLINK_NETFILTER,
  PR_SET_PDEATHSIG,
  Program,
  SIGKILL,
  SOCK_CLOEXEC,
  SOCK_RAW,
  type Variable,
} from "../index.js";

/** The most that the kernel puts into one piece. */
const pieceBytes = 65_536;

/** Sends `request` and copies all replies to standard output until it is killed. */
export function assembleListing(architecture: Architecture, request: Uint8Array): AssembledProgram {
  const program = new Program(architecture);
  const [again, end] = [program.label(), program.label()];
  program.failure = end;
  // It waits for ever for what comes next.
  program.call("prctl", [PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0]);
  const socket = emitSocket(program);
  program.call("sendto", [socket, program.bytes(request), request.length, 0, 0, 0]);
  const [piece, count] = [program.buffer(pieceBytes), program.variable()];
  program.place(again);
  program.call("recvfrom", [socket, piece, pieceBytes, 0, 0, 0], { into: count });
  program.call("write", [1, piece, count]);
  program.jump(again);
  program.place(end);
  program.failure = undefined;
  program.call("exit_group", [1]);
  return program.assemble();
}

/** Sends the requests one at a time, each after the reply to the previous one. An error reply counts as a reply. */
export function assembleRequests(architecture: Architecture, requests: readonly Uint8Array[]): AssembledProgram {
  const program = new Program(architecture);
  const end = program.label();
  program.failure = end;
  const socket = emitSocket(program);
  const response = program.buffer(512);
  for (const request of requests) {
    program.call("sendto", [socket, program.bytes(request), request.length, 0, 0, 0]);
    program.call("recvfrom", [socket, response, 512, 0, 0, 0]);
  }
  program.failure = undefined;
  program.call("exit_group", [0]);
  program.place(end);
  program.call("exit_group", [1]);
  return program.assemble();
}

function emitSocket(program: Program): Variable {
  const socket = program.variable();
  program.call("socket", [AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER], { into: socket });
  return socket;
}
