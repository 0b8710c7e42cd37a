// The program of the starter: a process of a few pages that starts all others for the runtime.
//
// A fork copies the caller's page tables, so it costs a tenth as much here as in Node.js, and does not block the runtime.
// For each request, a helper runs the launcher with the requested program, forwards its reports, and exits after the last one.
// T1. News of one program come in order: spawned, its reports, silent. That it has ended may come at any time between them.
// T2. What was started is the starter's child, not the helper's, and outlives both. The starter ends when the runtime does: its
//     requests end.
import {
  type Architecture,
  type AssembledProgram,
  CLONE_PARENT,
  MSG_WAITALL,
  O_CLOEXEC,
  O_NONBLOCK,
  offsetPointer,
  POLLIN,
  type Pointer,
  PR_SET_NAME,
  Program,
  SIG_BLOCK,
  SIG_SETMASK,
  SIGCHLD,
  type Variable,
  WAIT_ALL_CHILDREN,
  WNOHANG,
} from "@lenj/syscalls";
import { emitPipe } from "./relay-steps.js";
import { decodeReport, type Report, reportBytes, statusDescriptor } from "./reports.js";

/** Where the runtime writes requests; it reads news from the status descriptor. */
export const requestDescriptor = 4;
const pathBytesMax = 4096;
const requestBytes = 8 + pathBytesMax;
export const newsBytes = 8 + reportBytes;

const kindSpawned = 16;
const kindSilent = 17;
const kindEnded = 18;

/** `number` is the request's. */
export type News =
  | { readonly kind: "spawned"; readonly number: number; readonly pid: number }
  | { readonly kind: "report"; readonly number: number; readonly report: Report }
  /** The program has closed its status descriptor, or is gone. */
  | { readonly kind: "silent"; readonly number: number }
  | { readonly kind: "ended"; readonly pid: number };

/** Asks for the program in the file at `path`. Throws RangeError for a path that no kernel takes. */
export function encodeRequest(number: number, path: string): Uint8Array {
  const request = new Uint8Array(requestBytes);
  new DataView(request.buffer).setBigUint64(0, BigInt(number), true);
  const text = new TextEncoder().encode(path);
  if (text.length >= pathBytesMax) throw new RangeError(`path of a program is too long: ${text.length} bytes`);
  request.set(text, 8);
  return request;
}

export function decodeNews(bytes: Uint8Array): News {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const [number, value, kind] = [0, 8, 24].map((offset) => Number(view.getBigInt64(offset, true))) as [number, number, number];
  if (kind === kindSpawned) return { kind: "spawned", number, pid: value };
  if (kind === kindSilent) return { kind: "silent", number };
  if (kind === kindEnded) return { kind: "ended", pid: value };
  return { kind: "report", number, report: decodeReport(bytes.subarray(8)) };
}

const news = 10;
const requests = 11;
const ends = 12;

/** `launcher`: path of the launcher's executable. */
export function assembleStarter(architecture: Architecture, launcher: string): AssembledProgram {
  const program = new Program(architecture);
  const end = program.label();
  const [again, reap, next, helper] = [program.label(), program.label(), program.label(), program.label()];
  program.failure = end;
  emitSetUp(program);
  const polls = program.words([pollFor(requests), pollFor(ends)]);
  const request = program.buffer(requestBytes);
  const [count, pid] = [program.variable(), program.variable()];
  program.place(again);
  program.call("ppoll", [polls, 2, 0, 0, 8], { onError: "ignore" });
  // The upper half is what is waited for and what has come: equal to the former when nothing has.
  program.jumpIfEqual32(offsetPointer(polls, 4), POLLIN, reap);
  program.call("recvfrom", [requests, request, requestBytes, MSG_WAITALL, 0, 0], { into: count });
  program.jumpIfEqual(count, 0, end);
  // If a helper cannot be forked, its request gets no response. The runtime then restarts the starter.
  program.call("clone", [SIGCHLD, 0, 0, 0, 0], { into: pid });
  program.jumpIfEqual(pid, 0, helper);
  program.place(reap);
  // Only after a signal: waiting walks all children.
  program.call("read", [ends, program.buffer(128), 128], { onError: again });
  program.place(next);
  program.call("wait4", [-1, 0, WNOHANG | WAIT_ALL_CHILDREN, 0], { into: pid, onError: again });
  program.jumpIfEqual(pid, 0, again);
  emitNews(program, kindEnded, { value: pid });
  program.jump(next);
  program.place(end);
  program.failure = undefined;
  program.call("exit_group", [0]);
  program.place(helper);
  emitHelper(program, launcher, request);
  return program.assemble();
}

const pollFor = (descriptor: number): bigint => BigInt(descriptor) | (BigInt(POLLIN) << 32n);

function emitSetUp(program: Program): void {
  program.call("prctl", [PR_SET_NAME, program.text("lenj-starter"), 0, 0, 0], { onError: "ignore" });
  program.call("chdir", [program.text("/")]);
  program.call("dup3", [statusDescriptor, news, O_CLOEXEC]);
  program.call("dup3", [requestDescriptor, requests, O_CLOEXEC]);
  for (const descriptor of [statusDescriptor, requestDescriptor]) program.call("close", [descriptor]);
  const children = program.words([1n << BigInt(SIGCHLD - 1)]);
  const descriptor = program.variable();
  program.call("rt_sigprocmask", [SIG_BLOCK, children, 0, 8]);
  program.call("signalfd4", [-1, children, 8, O_CLOEXEC | O_NONBLOCK], { into: descriptor });
  program.call("dup3", [descriptor, ends, O_CLOEXEC]);
  program.call("close", [descriptor]);
}

function emitNews(program: Program, kind: number, { number, value }: { number?: Variable; value?: Variable }): void {
  const record = program.words([0, 0, 0, kind]);
  if (number !== undefined) program.copy({ kind: "variable", cell: record }, number);
  if (value !== undefined) program.copy({ kind: "variable", cell: offsetPointer(record, 8) }, value);
  program.call("write", [news, record, newsBytes], { onError: "ignore" });
}

function emitHelper(program: Program, launcher: string, request: Pointer): void {
  const number: Variable = { kind: "variable", cell: request };
  const [silent, again, child] = [program.label(), program.label(), program.label()];
  const [pid, count] = [program.variable(), program.variable()];
  program.failure = silent;
  program.call("rt_sigprocmask", [SIG_SETMASK, program.words([0]), 0, 8]);
  const { read, write } = emitPipe(program);
  program.call("clone", [SIGCHLD | CLONE_PARENT, 0, 0, 0, 0], { into: pid });
  program.jumpIfEqual(pid, 0, child);
  program.call("close", [write]);
  emitNews(program, kindSpawned, { number, value: pid });
  const report = program.buffer(newsBytes);
  program.copy({ kind: "variable", cell: report }, number);
  program.place(again);
  program.call("read", [read, offsetPointer(report, 8), reportBytes], { into: count });
  program.jumpIfEqual(count, 0, silent);
  program.call("write", [news, report, newsBytes]);
  program.jump(again);
  program.place(silent);
  program.failure = undefined;
  emitNews(program, kindSilent, { number });
  program.call("exit_group", [0]);
  program.place(child);
  program.call("setsid", []);
  program.call("dup3", [write, statusDescriptor, 0]);
  const path = offsetPointer(request, 8);
  program.call("execve", [program.text(launcher), program.words([program.text(launcher), path, 0]), program.words([0])]);
  program.call("exit_group", [126]);
}
