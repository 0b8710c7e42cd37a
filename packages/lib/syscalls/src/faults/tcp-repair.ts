// A program that creates TCP sockets in the middle of a connection, without a handshake, and hands them to Node.js. Pure.
// Source: linux/tcp.h, unix(7).
import { AF_INET, AF_INET6, SOCK_STREAM, SOL_SOCKET } from "../kernel-constants.js";
import { type AssembledProgram, Program, type Variable } from "../program.js";
import type { Architecture } from "../syscall-table.js";
import { variableAt } from "./steps.js";

const tcp = { level: 6, repair: 19, repairQueue: 20, queueSequence: 21, repairOptions: 22, repairWindow: 29 } as const;
const [receiveQueue, sendQueue, optionMSS, optionWindowScale, SO_MARK, SCM_RIGHTS] = [1, 2, 2, 3, 36, 1];
/** Until the other end reports its own. */
const windowBytes = 65_535;
/** What a child process of Node.js sends with a socket. */
const handleMessage = `${JSON.stringify({ cmd: "NODE_HANDLE", type: "net.Socket", msg: "socket" })}\n`;

export interface RepairedSocket {
  /** The 4 or 16 bytes of the address that it is connected to. */
  readonly address: Uint8Array;
  readonly port: number;
  /** Of its packets, for nftables. */
  readonly mark: number;
  /** The sequence numbers of the next byte to send and to receive. */
  readonly sendNext: number;
  readonly receiveNext: number;
  readonly segmentBytesMax: number;
  /** Absent if the connection's windows are not scaled. */
  readonly scales?: readonly [theirs: number, own: number] | undefined;
}

/**
 * `channel` is the descriptor of the parent's IPC channel. A socket is sent after each byte on standard input.
 * The sockets send nothing before one more byte, and can be used once the program has exited.
 */
export function assembleRepair(architecture: Architecture, sockets: readonly RepairedSocket[], channel: number): AssembledProgram {
  const program = new Program(architecture);
  const end = program.label();
  program.failure = end;
  const rights = sockets.map((socket) => {
    const message = program.words([20, SOL_SOCKET + SCM_RIGHTS * 2 ** 32, 0]);
    emitRepair(program, socket, variableAt(message, 16));
    return message;
  });
  const text = program.words([program.text(handleMessage), handleMessage.length]);
  for (const message of rights) {
    program.call("read", [0, program.buffer(8), 1]);
    program.call("sendmsg", [channel, program.words([0, 0, text, 1, message, 24, 0]), 0]);
  }
  program.call("read", [0, program.buffer(8), 1]);
  // This sends a window probe.
  for (const message of rights) program.call("setsockopt", [variableAt(message, 16), tcp.level, tcp.repair, program.words([0]), 4]);
  program.place(end);
  program.failure = undefined;
  program.call("exit_group", [0]);
  return program.assemble();
}

function emitRepair(program: Program, socket: RepairedSocket, descriptor: Variable): void {
  const { address, port, mark, sendNext, receiveNext, segmentBytesMax, scales } = socket;
  const setAt = (level: number, option: number, values: readonly number[]): void =>
    program.call("setsockopt", [descriptor, level, option, program.bytes(Buffer.from(Uint32Array.from(values).buffer)), 4 * values.length]);
  const set = (option: number, ...values: number[]): void => setAt(tcp.level, option, values);
  const [family, addressAt, bytes] = address.length === 4 ? [AF_INET, 4, 16] : [AF_INET6, 8, 28];
  const peer = Buffer.alloc(bytes);
  peer.writeUInt16LE(family, 0);
  peer.writeUInt16BE(port, 2);
  peer.set(address, addressAt);
  program.call("socket", [family, SOCK_STREAM, 0], { into: descriptor });
  setAt(SOL_SOCKET, SO_MARK, [mark]);
  set(tcp.repair, 1);
  set(tcp.repairQueue, receiveQueue);
  set(tcp.queueSequence, receiveNext);
  set(tcp.repairQueue, sendQueue);
  set(tcp.queueSequence, sendNext);
  program.call("connect", [descriptor, program.bytes(peer), bytes]);
  set(tcp.repairOptions, optionMSS, segmentBytesMax, optionWindowScale, scales === undefined ? 0 : scales[0] + scales[1] * 2 ** 16);
  set(tcp.repairWindow, receiveNext, windowBytes, windowBytes, windowBytes, receiveNext);
}
