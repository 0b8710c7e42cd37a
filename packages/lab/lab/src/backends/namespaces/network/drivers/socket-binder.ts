// Sockets in another network namespace. A child process binds them there and passes them here. They stay in that namespace, while the
// sockets that this process opens are in its own.
import { type ChildProcess, spawn } from "node:child_process";
import { createSocket, type Socket as UDPSocket } from "node:dgram";
import { once } from "node:events";
import { createServer, isIPv6, type Server } from "node:net";
import { KeyedLock, messageOf } from "@lenj/base";
import { systemPath } from "../../../../host/drivers/run.js";
import type { HostPort } from "../../../../topology/config.js";

export interface SocketAddress extends HostPort {
  readonly address: string;
}

export type BoundSocket = Server | UDPSocket;

/** In the child process. Resolves when the parent needs no more. Each response is an error's text, which is empty with a socket. */
export async function serveBinds(): Promise<void> {
  process.on("message", ({ address, port, protocol }: SocketAddress) => {
    const socket =
      protocol === "tcp" ? createServer().listen(port, address) : createSocket(isIPv6(address) ? "udp6" : "udp4").bind(port, address);
    once(socket, "listening").then(
      () => process.send?.("", socket, () => socket.close()),
      (error: unknown) => socket.close(() => process.send?.(messageOf(error))),
    );
  });
  process.send?.("");
  await once(process, "disconnect");
}

export class SocketBinder {
  readonly #lock = new KeyedLock();
  readonly #exited = new AbortController();

  private constructor(private readonly child: ChildProcess) {
    child.once("exit", (code) => this.#exited.abort(new Error(`Cannot listen on the lab's network: exit code ${code}`)));
  }

  /** `command` enters the namespace, and calls `serveBinds`. It gets no signal from the terminal. */
  static async start([program = "", ...args]: readonly string[]): Promise<SocketBinder> {
    const env = { ...process.env, PATH: systemPath() };
    const binder = new SocketBinder(spawn(program, args, { stdio: ["ignore", "ignore", "inherit", "ipc"], env, detached: true }));
    await binder.#receive();
    return binder;
  }

  get pid(): number {
    return this.child.pid ?? 0;
  }

  bind(address: SocketAddress): Promise<BoundSocket> {
    return this.#lock.run("", () => {
      this.child.send(address);
      return this.#receive();
    });
  }

  close(): void {
    if (this.child.connected) this.child.disconnect();
  }

  async #receive(): Promise<BoundSocket> {
    const { signal } = this.#exited;
    const [error, socket] = await once(this.child, "message", { signal }).catch((cause: unknown) => Promise.reject(signal.reason ?? cause));
    if (error !== "") throw new Error(error);
    return socket;
  }
}
