// A launcher program that sends a UDP query and prints the responses. Pure.
import { AF_INET, MSG_DONTWAIT, POLLIN, SOCK_DGRAM } from "./kernel-constants.js";
import { type AssembledProgram, Program } from "./program.js";
import type { Architecture } from "./syscall-table.js";

export interface UDPQuery {
  /** IPv4. */
  readonly address: string;
  readonly port: number;
  readonly query: Uint8Array;
  /** One for each attempt. */
  readonly timeoutsMs: readonly number[];
}

const responseBytesMax = 4_096;

/**
 * Each attempt lasts its whole timeout, and copies its response, if any, to standard output. The caller kills the program when it is satisfied.
 * Each has its own source port, because conntrack remembers where an earlier query went.
 */
export function assembleUDPQuery(architecture: Architecture, { address, port, query, timeoutsMs }: UDPQuery): AssembledProgram {
  const program = new Program(architecture);
  const server = Uint8Array.of(AF_INET, 0, port >> 8, port & 0xff, ...address.split(".").map(Number), ...new Uint8Array(8));
  const [response, socket, count] = [program.buffer(responseBytesMax), program.variable(), program.variable()];
  for (const timeoutMs of timeoutsMs) {
    // ppoll leaves the remaining time in it.
    const time = program.words([Math.floor(timeoutMs / 1_000), (timeoutMs % 1_000) * 1e6]);
    const pollSet = program.variable(POLLIN * 2 ** 32);
    const rest = program.label();
    program.failure = rest;
    program.call("socket", [AF_INET, SOCK_DGRAM, 0], { into: socket });
    program.call("connect", [socket, program.bytes(server), server.length]);
    program.call("write", [socket, program.bytes(query), query.length]);
    program.addVariable(pollSet, socket);
    program.call("ppoll", [pollSet.cell, 1, time, 0, 0]);
    program.call("recvfrom", [socket, response, responseBytesMax, MSG_DONTWAIT, 0, 0], { into: count });
    program.call("write", [1, response, count]);
    program.place(rest);
    program.failure = undefined;
    program.call("nanosleep", [time, 0]);
  }
  program.call("exit_group", [0]);
  return program.assemble();
}
