// The shim's helper that hands a container's output to the runtime, and keeps each piece until the runtime has it in the log.
//
// A piece is sent as a header and its bytes; the helper then waits for an acknowledgement. The runtime may be killed at any
// time: its successor sends a mark instead, and gets the mark back, followed by the same piece again (core/output-frames.ts).
// G1. The helper discards a byte only after the runtime has acknowledged that it is in the log.
// G2. The helper ends when nothing holds the container's output any more and all of it was taken.

import { type Argument, O_CLOEXEC, offsetPointer, POLLIN, type Program, type Variable } from "@lenj/syscalls";
import { ackBytes, frameHeaderBytes, takenAck } from "../output-frames.js";
import { emitFork, scratchAddress, scratchBytes } from "./relay-steps.js";

const firstSource = 100;
const feed = 102;
const answers = 103;
/** A pollfd whose descriptor is -1: the kernel passes it over. */
const closedSource = 0xffffffffn | (BigInt(POLLIN) << 32n);

/** Forks the helper. `sources`: standard output and error, or a terminal's master. Call emitScratch before. */
export function emitOutputFeeder(
  program: Program,
  { sources, feedPipe, answersPipe, pid }: { sources: readonly Argument[]; feedPipe: Argument; answersPipe: Argument; pid: Variable },
): void {
  const afterwards = program.label();
  emitFork(program, pid, afterwards);
  const outerFailure = program.failure;
  const end = program.label();
  program.failure = end;
  for (const [position, source] of sources.entries()) program.call("dup3", [source, firstSource + position, O_CLOEXEC]);
  program.call("dup3", [feedPipe, feed, O_CLOEXEC]);
  program.call("dup3", [answersPipe, answers, O_CLOEXEC]);
  program.call("close_range", [0, firstSource - 1, 0]);
  program.call("close_range", [answers + 1, 0xffffffff, 0]);
  emitFeedLoop(program, sources.length, end);
  program.place(end);
  program.failure = undefined;
  program.call("exit_group", [0]);
  program.place(afterwards);
  program.failure = outerFailure;
}

function emitFeedLoop(program: Program, count: number, end: ReturnType<Program["label"]>): void {
  const polls = program.words(Array.from({ length: count }, (_, position) => BigInt(firstSource + position) | (BigInt(POLLIN) << 32n)));
  const header = program.words([1, 0, 0]);
  const [sequence, stream, length] = [0, 8, 16].map((offset): Variable => ({ kind: "variable", cell: offsetPointer(header, offset) })) as [
    Variable,
    Variable,
    Variable,
  ];
  const from = program.variable();
  const open = program.variable(count);
  const again = program.label();
  const receive = program.label();
  const looks = Array.from({ length: count }, () => program.label());
  program.place(again);
  program.call("ppoll", [polls, count, 0, 0, 8], { onError: "ignore" });
  for (const [position, look] of looks.entries()) {
    program.place(look);
    // The upper half is what is waited for and what has come: equal to the former when nothing has.
    program.jumpIfEqual32(offsetPointer(polls, position * 8 + 4), POLLIN, looks[position + 1] ?? again);
    program.set(stream, position);
    program.set(from, firstSource + position);
    program.jump(receive);
  }
  program.place(receive);
  const unreadable = program.label();
  const send = program.label();
  program.call("read", [from, scratchAddress, scratchBytes], { into: length, onError: unreadable });
  program.jump(send);
  program.place(unreadable);
  // Reading a terminal whose other side is closed returns an error.
  program.set(length, 0);
  emitSend(program, { send, header, length });
  program.add(sequence, 1);
  const ended = program.label();
  program.jumpIfEqual(length, 0, ended);
  // The other stream gets its turn, too.
  program.jumpIfEqual(stream, 0, looks[1] ?? again);
  program.jump(again);
  program.place(ended);
  program.add(open, -1);
  program.jumpIfEqual(open, 0, end);
  const second = program.label();
  program.jumpIfEqual(stream, 1, second);
  program.set({ kind: "variable", cell: polls }, closedSource);
  program.jump(again);
  program.place(second);
  if (count > 1) program.set({ kind: "variable", cell: offsetPointer(polls, 8) }, closedSource);
  program.jump(again);
}

/** Sends the piece until it is taken; falls through then. */
function emitSend(
  program: Program,
  { send, header, length }: { send: ReturnType<Program["label"]>; header: Argument; length: Variable },
): void {
  const response = program.buffer(ackBytes);
  const [at, left, written] = [program.variable(), program.variable(), program.variable()];
  const write = program.label();
  const wait = program.label();
  const taken = program.label();
  program.place(send);
  program.call("write", [feed, header, frameHeaderBytes]);
  program.set(at, scratchAddress);
  program.copy(left, length);
  program.place(write);
  program.jumpIfEqual(left, 0, wait);
  program.call("write", [feed, at, left], { into: written });
  program.addVariable(at, written);
  program.subtract(left, written);
  program.jump(write);
  program.place(wait);
  program.call("read", [answers, response, ackBytes]);
  program.jumpIfEqual({ kind: "variable", cell: response }, takenAck, taken);
  program.call("write", [feed, response, ackBytes]);
  program.jump(send);
  program.place(taken);
}
