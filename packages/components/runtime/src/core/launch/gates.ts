// Unix sockets at which a new process waits before its execve, so that a lab can apply a fault to it from its first instruction.
//
// G1. A process writes a message, and continues when the connection is closed. If nothing listens, it does not wait.
import { AF_UNIX, AT_FDCWD, type Program, SOCK_CLOEXEC, SOCK_STREAM, type Variable } from "@lenj/syscalls";

const pidBytes = 16;

export interface StartGates {
  readonly paths: readonly string[];
  readonly container: { readonly id: string; readonly name: string };
}

/** Call it while the root is the node's. */
export function emitConnectGate(program: Program, path: string): Variable {
  const gate = program.variable();
  const address = Buffer.concat([Buffer.of(AF_UNIX, 0), Buffer.from(path)]);
  program.call("socket", [AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0], { into: gate });
  program.call("connect", [gate, program.bytes(address), address.length], { onError: "ignore" });
  return gate;
}

/** Call it while the root is the node's. The result emits the waiting. */
export function emitConnectStartGates(program: Program, { paths, container }: StartGates): () => void {
  const bytes = Buffer.from(`${" ".repeat(pidBytes)} ${container.id} ${container.name}`);
  const message = program.bytes(bytes);
  program.call("readlinkat", [AT_FDCWD, program.text("/proc/self"), message, pidBytes], { note: "/proc/self" });
  const gates = paths.map((path) => emitConnectGate(program, path));
  return () => {
    for (const gate of gates) {
      program.call("write", [gate, message, bytes.length], { onError: "ignore" });
      program.call("read", [gate, program.buffer(1), 1], { onError: "ignore" });
    }
  };
}

/** The PID is the node's. */
export function parseStartMessage(message: string): StartGates["container"] & { readonly pid: number } {
  const [pid, id = "", name = ""] = message.split(/ +/);
  return { pid: Number(pid), id, name };
}
