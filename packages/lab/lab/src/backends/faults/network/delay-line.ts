// A delay for what leaves an interface, on kernels without netem: packets make a detour through a tap device, where a program holds them up. Pure.
//
// D1. Packets keep their order. One process stamps each with the time at which it is due, a second one waits for that.
// D2. The socket between the two is the line's room. When it is full, packets wait in the tap's own queue; past that they are lost.
import {
  AF_UNIX,
  type Architecture,
  type AssembledProgram,
  AT_FDCWD,
  CLOCK_MONOTONIC,
  IFF_NO_PI,
  IFF_TAP,
  O_RDWR,
  offsetPointer,
  type Pointer,
  PR_SET_NAME,
  PR_SET_PDEATHSIG,
  Program,
  SIGCHLD,
  SIGKILL,
  SO_SNDBUF,
  SO_SNDBUFFORCE,
  SOCK_SEQPACKET,
  SOL_SOCKET,
  TIMER_ABSTIME,
  TUNSETIFF,
  type Variable,
} from "@lenj/syscalls";

/** Of packets that have waited. It ends with the network namespace that they leave. */
const waitedMark = "0x20000000";
const packetBytesMax = 65_600;
/** Without root the kernel grants less. */
const roomBytes = 16 * 1024 * 1024;
/** Seconds and nanoseconds, in front of each packet. */
const stampBytes = 16;
const secondNs = 1_000_000_000;

/** The name of the tap, and of the table that leads there. */
export const tapOf = (device: string): string => `lenj-d-${device}`;

export const formatDetourRemoval = (device: string): string => `add table netdev ${tapOf(device)}\ndelete table netdev ${tapOf(device)}\n`;

/** Ends the detour, but keeps its hooks. */
export const formatDetourFlush = (device: string): string => `add table netdev ${tapOf(device)}\nflush table netdev ${tapOf(device)}\n`;

/** The way back stays, for the packets that are still waiting. */
export const formatBypass = (device: string): string => `flush chain netdev ${tapOf(device)} there\n`;

/** The tap takes each packet for another host's, which a loopback device would believe. */
export function formatDetour(device: string): string {
  const tap = tapOf(device);
  return `${formatDetourFlush(device)}table netdev ${tap} {
  chain there { type filter hook egress device "${device}" priority 0; meta mark and ${waitedMark} == 0 fwd to "${tap}"; }
  chain back { type filter hook ingress device "${tap}" priority 0; meta pkttype set host meta mark set ${waitedMark} fwd to "${device}"; }
}\n`;
}

/** What both processes work with. */
interface Line {
  readonly tap: Variable;
  readonly stamp: Pointer;
  readonly seconds: Variable;
  readonly nanoseconds: Variable;
  readonly packet: Pointer;
  readonly length: Variable;
}

/** Makes the tap, writes a line to standard output, and works until it or its parent is ended. The tap goes with it. */
export function assembleDelayLine(architecture: Architecture, device: string, delayMs: number): AssembledProgram {
  const program = new Program(architecture);
  const [release, end] = [program.label(), program.label()];
  program.failure = end;
  program.call("prctl", [PR_SET_PDEATHSIG, SIGKILL]);
  program.call("prctl", [PR_SET_NAME, program.text("lenj-delay")]);
  const stamp = program.buffer(stampBytes + packetBytesMax);
  const line: Line = {
    tap: emitTap(program, tapOf(device)),
    length: program.variable(),
    stamp,
    seconds: variableAt(stamp, 0),
    nanoseconds: variableAt(stamp, 8),
    packet: offsetPointer(stamp, stampBytes),
  };
  // Two numbers of 32 bits; of an argument that names a file the kernel reads no more.
  const pair = program.buffer(16);
  const [inlet, outlet] = [variableAt(pair, 0), variableAt(pair, 4)];
  program.call("socketpair", [AF_UNIX, SOCK_SEQPACKET, 0, pair]);
  for (const option of [SO_SNDBUF, SO_SNDBUFFORCE])
    program.call("setsockopt", [inlet, SOL_SOCKET, option, program.words([roomBytes]), 4], { onError: "ignore" });
  const child = program.variable();
  program.call("clone", [SIGCHLD], { into: child });
  program.jumpIfEqual(child, 0, release);
  program.call("close", [outlet]);
  emitStamping(program, line, inlet, Math.round(delayMs * 1e6));
  program.place(release);
  program.call("prctl", [PR_SET_PDEATHSIG, SIGKILL]);
  program.call("close", [inlet]);
  program.call("write", [1, program.text("\n"), 1]);
  emitReleasing(program, line, outlet);
  program.place(end);
  program.call("exit_group", [1]);
  return program.assemble();
}

const variableAt = (pointer: Pointer, offset: number): Variable => ({ kind: "variable", cell: offsetPointer(pointer, offset) });

function emitTap(program: Program, name: string): Variable {
  // struct ifreq: the name, then the flags.
  const request = Buffer.alloc(40);
  request.write(name, 0, 15);
  request.writeUInt16LE(IFF_TAP | IFF_NO_PI, 16);
  const tap = program.variable();
  program.call("openat", [AT_FDCWD, program.text("/dev/net/tun"), O_RDWR], { into: tap });
  program.call("ioctl", [tap, TUNSETIFF, program.bytes(request)]);
  return tap;
}

function emitStamping(program: Program, line: Line, inlet: Variable, delayNs: number): void {
  const again = program.label();
  program.place(again);
  program.call("read", [line.tap, line.packet, packetBytesMax], { into: line.length });
  program.call("clock_gettime", [CLOCK_MONOTONIC, line.stamp]);
  program.add(line.seconds, Math.floor(delayNs / secondNs));
  program.add(line.nanoseconds, delayNs % secondNs);
  program.add(line.length, stampBytes);
  program.call("write", [inlet, line.stamp, line.length]);
  program.jump(again);
}

/** Goes on behind itself when the other process is gone. */
function emitReleasing(program: Program, line: Line, outlet: Variable): void {
  const [again, carry, due, over] = [program.label(), program.label(), program.label(), program.label()];
  const wait = [CLOCK_MONOTONIC, TIMER_ABSTIME, line.stamp];
  program.place(again);
  program.call("read", [outlet, line.stamp, stampBytes + packetBytesMax], { into: line.length });
  program.jumpIfEqual(line.length, 0, over);
  // The interpreter cannot tell which of two numbers is larger; the kernel refuses nanoseconds that make a second.
  program.call("clock_nanosleep", wait, { onError: carry });
  program.jump(due);
  program.place(carry);
  program.add(line.seconds, 1);
  program.add(line.nanoseconds, -secondNs);
  program.call("clock_nanosleep", wait, { onError: "ignore" });
  program.place(due);
  program.add(line.length, -stampBytes);
  program.call("write", [line.tap, line.packet, line.length], { onError: "ignore" });
  program.jump(again);
  program.place(over);
}
