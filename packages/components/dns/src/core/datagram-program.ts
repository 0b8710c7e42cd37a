// Two small processes that move datagrams between a UDP socket and a pair of pipes, many at a time. Pure.
//
// Node.js has one system call and a handful of objects for each datagram, which is more than an answer costs.
// P1. To standard output go a word that says the socket is bound, then datagrams: length (8 bytes), sockaddr_in (16), content.
// P2. From standard input come batches: count and size (8 bytes each), then memory as sendmmsg(2) wants it.
// P3. Whatever goes wrong with a pipe ends both processes, as does the end of who started them. What cannot be sent at once is dropped.
import {
  AF_INET,
  type Architecture,
  type AssembledProgram,
  MSG_DONTWAIT,
  MSG_WAITALL,
  offsetPointer,
  type Pointer,
  PR_SET_NAME,
  PR_SET_PDEATHSIG,
  Program,
  programBase,
  programBytesMax,
  SIGCHLD,
  SIGKILL,
  SOCK_DGRAM,
  type Variable,
} from "@lenj/syscalls";

const MSG_WAITFORONE = 0x10000;
const mapPrivateAnonymousFixed = 0x32;
/** Of struct sockaddr_in, iovec and mmsghdr. */
const [peerBytes, vectorBytes, headerBytes] = [16, 16, 64];
const wordBytes = 8;

export const boundBytes = wordBytes;
export const batchMax = 64;
/** Longer questions are cut, and so not understood. */
const receiveBytesMax = 4_096;
const sendBytesMax = 65_535;
const frameBytes = wordBytes + peerBytes;
const sendAddress = programBase + programBytesMax;
const sendRoomBytes = batchMax * (headerBytes + vectorBytes + peerBytes + sendBytesMax);

/** A sender as the kernel names it: family and port, address. */
export type RawPeer = readonly [number, number];

export function assembleDatagramMover(architecture: Architecture, address: string, port: number): AssembledProgram {
  const program = new Program(architecture);
  const [end, receiver] = [program.label(), program.label()];
  const [socket, child] = [program.variable(), program.variable()];
  program.failure = end;
  program.call("prctl", [PR_SET_NAME, program.text("lenj-dns-udp"), 0, 0, 0]);
  program.call("socket", [AF_INET, SOCK_DGRAM, 0], { into: socket });
  const local = Uint8Array.of(AF_INET, 0, port >> 8, port & 0xff, ...address.split(".").map(Number), ...new Uint8Array(wordBytes));
  program.call("bind", [socket, program.bytes(local), peerBytes]);
  program.call("mmap", [sendAddress, sendRoomBytes, 3, mapPrivateAnonymousFixed, -1, 0]);
  program.call("clone", [SIGCHLD, 0, 0, 0, 0], { into: child });
  program.jumpIfEqual(child, 0, receiver);
  // Only the receiver holds standard output, whose end thus tells of its own.
  program.call("close", [1]);
  const senderEnd = program.label();
  program.failure = senderEnd;
  emitSender(program, socket);
  // The port is free when this process has ended.
  program.place(senderEnd);
  program.failure = end;
  program.call("kill", [child, SIGKILL]);
  program.call("wait4", [child, 0, 0, 0]);
  program.jump(end);
  program.place(receiver);
  program.call("prctl", [PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0]);
  program.call("write", [1, program.buffer(boundBytes), boundBytes]);
  emitReceiver(program, socket);
  program.place(end);
  program.call("exit_group", [0]);
  return program.assemble();
}

const cellAt = (pointer: Pointer, offset: number): Variable => ({ kind: "variable", cell: offsetPointer(pointer, offset) });

function emitReceiver(program: Program, socket: Variable): void {
  const frames = Array.from({ length: batchMax }, () => program.buffer(frameBytes + receiveBytesMax));
  const vectors = frames.map((frame) => program.words([offsetPointer(frame, frameBytes), receiveBytesMax]));
  const headers = program.words(
    frames.flatMap((frame, place) => [offsetPointer(frame, wordBytes), peerBytes, vectors[place] as Pointer, 1, 0, 0, 0, 0]),
  );
  const written = program.words(frames.flatMap((frame) => [frame, 0]));
  const [again, write] = [program.label(), program.label()];
  const [count, left, done] = [program.variable(), program.variable(), program.variable()];
  program.place(again);
  program.call("recvmmsg", [socket, headers, batchMax, MSG_WAITFORONE, 0], { into: count });
  program.set(left, 0);
  for (const [place, frame] of frames.entries()) {
    const [length, framed] = [cellAt(headers, (place + 1) * headerBytes - wordBytes), cellAt(written, place * vectorBytes + wordBytes)];
    program.jumpIfEqual(count, place, write);
    program.copy(cellAt(frame, 0), length);
    program.copy(framed, length);
    program.add(framed, frameBytes);
    program.addVariable(left, framed);
  }
  program.place(write);
  program.call("writev", [1, written, count], { into: done });
  program.subtract(left, done);
  program.jumpIfEqual(left, 0, again);
}

/** Falls through at the end of its input. */
function emitSender(program: Program, socket: Variable): void {
  const head = program.buffer(2 * wordBytes);
  const [count, size] = [cellAt(head, 0), cellAt(head, wordBytes)];
  const [done, at] = [program.variable(), program.variable()];
  const [again, read, start, end] = [program.label(), program.label(), program.label(), program.label()];
  const [send, sent, refused] = [program.label(), program.label(), program.label()];
  program.place(again);
  program.call("recvfrom", [0, head, 2 * wordBytes, MSG_WAITALL, 0, 0], { into: done });
  program.jumpIfEqual(done, 2 * wordBytes, read);
  program.jump(end);
  program.place(read);
  program.call("recvfrom", [0, sendAddress, size, MSG_WAITALL, 0, 0], { into: done });
  program.subtract(size, done);
  program.jumpIfEqual(size, 0, start);
  program.jump(end);
  program.place(start);
  program.set(at, sendAddress);
  program.place(send);
  program.call("sendmmsg", [socket, at, count, MSG_DONTWAIT], { into: done, onError: refused });
  program.place(sent);
  program.subtract(count, done);
  program.jumpIfEqual(count, 0, again);
  for (let bytes = 1; bytes < headerBytes; bytes *= 2) program.addVariable(done, done);
  program.addVariable(at, done);
  program.jump(send);
  program.place(refused);
  program.set(done, 1);
  program.jump(sent);
  program.place(end);
}

/** Calls `onDatagram` for each whole one in `bytes` (P1); returns where the rest begins. */
export function readDatagrams(bytes: Buffer, onDatagram: (message: Buffer, peer: RawPeer) => void): number {
  let at = 0;
  while (at + frameBytes <= bytes.length) {
    const end = at + frameBytes + bytes.readUInt32LE(at);
    if (end > bytes.length) break;
    onDatagram(bytes.subarray(at + frameBytes, end), [bytes.readInt32LE(at + wordBytes), bytes.readInt32LE(at + wordBytes + 4)]);
    at = end;
  }
  return at;
}

export interface Outgoing {
  readonly message: Buffer;
  readonly peer: RawPeer;
}

/** P2, of at most `batchMax`. */
export function encodeBatch(datagrams: readonly Outgoing[]): Buffer {
  const contentStart = datagrams.length * (headerBytes + vectorBytes + peerBytes);
  const size = datagrams.reduce((sum, { message }) => sum + Math.min(message.length, sendBytesMax), contentStart);
  const batch = Buffer.alloc(2 * wordBytes + size);
  const memory = batch.subarray(2 * wordBytes);
  const view = new DataView(memory.buffer, memory.byteOffset, contentStart);
  batch.writeUInt32LE(datagrams.length, 0);
  batch.writeUInt32LE(size, wordBytes);
  let [header, vector, content] = [0, datagrams.length * headerBytes, contentStart];
  for (const { message, peer } of datagrams) {
    const length = message.copy(memory, content, 0, sendBytesMax);
    // Words: the peer and its size, the vectors and their number; a vector is the content and its size.
    view.setUint32(header, sendAddress + vector + vectorBytes, true);
    view.setUint32(header + wordBytes, peerBytes, true);
    view.setUint32(header + 2 * wordBytes, sendAddress + vector, true);
    view.setUint32(header + 3 * wordBytes, 1, true);
    view.setUint32(vector, sendAddress + content, true);
    view.setUint32(vector + wordBytes, length, true);
    view.setInt32(vector + vectorBytes, peer[0], true);
    view.setInt32(vector + vectorBytes + 4, peer[1], true);
    header += headerBytes;
    vector += vectorBytes + peerBytes;
    content += length;
  }
  return batch;
}
