// Keeps the listeners of the host's loopback at the same addresses in another network namespace.
import { connect, Server } from "node:net";
import { relay } from "@lenj/base";
import type { BoundSocket, SocketAddress, SocketBinder } from "../../backends/namespaces/network/drivers/socket-binder.js";
import { relayUDP } from "../../backends/namespaces/network/drivers/udp-relay.js";
import { run, systemPath } from "../../host/drivers/run.js";
import { parseLoopbackListeners } from "../listeners.js";

function relayToHost(socket: BoundSocket, { address, port }: SocketAddress): void {
  socket.on("error", () => {}); // One connection or datagram is lost.
  if (socket instanceof Server) socket.on("connection", (inside) => void relay(inside, connect(port, address)));
  else relayUDP(socket, () => ({ address, port }));
}

export class LoopbackMirror {
  readonly #sockets = new Map<string, BoundSocket>();

  constructor(private readonly binder: SocketBinder) {}

  /** One call at a time. */
  async sync(): Promise<void> {
    const listing = await run("ss", ["-Hlntu"], { env: { PATH: systemPath() }, detached: true });
    const wanted = new Map(parseLoopbackListeners(listing).map((one) => [JSON.stringify(one), one]));
    for (const [key, socket] of this.#sockets) if (!wanted.has(key) && this.#sockets.delete(key)) socket.close();
    for (const [key, address] of wanted) {
      // A program in the namespace that has the port keeps it.
      const socket = this.#sockets.has(key) ? undefined : await this.binder.bind(address).catch(() => undefined);
      if (socket === undefined) continue;
      relayToHost(socket, address);
      this.#sockets.set(key, socket);
    }
  }

  close(): void {
    for (const socket of this.#sockets.values()) socket.close();
    this.#sockets.clear();
  }
}
