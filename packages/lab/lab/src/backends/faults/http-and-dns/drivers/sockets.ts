// The sockets of an intercepting proxy: those that accept redirected traffic, and those that lead to its original destination.
import { createSocket, type Socket as DatagramSocket } from "node:dgram";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, isIPv6, type Server, type Socket } from "node:net";
import type { PortRange } from "../sidecar-rules.js";

const bindAttemptsMax = 64;

/** A dual-stack socket shows IPv4 addresses in their mapped form. */
export const unmapped = (address = ""): string => address.replace(/^::ffff:(?=\d+\.)/, "");

/** Where the proxy must connect to reach the server that a client meant (R1, R6). */
export interface Route {
  readonly host: string;
  readonly port: number;
  /** Of an incoming connection: the address that the client meant. */
  readonly localAddress?: string;
}

export type Serve = (client: Socket, route: Route) => void;

export class ProxySockets {
  /** The connections that were accepted and are still open. */
  readonly clients = new Set<Socket>();
  /** The sockets that wait for the response to a forwarded datagram. */
  exchanges = 0;
  #count = process.pid * 997; // Several proxies in one pod share the range.

  constructor(
    readonly port: number,
    readonly sourcePorts: PortRange,
  ) {}

  adopt(client: Socket): void {
    this.clients.add(client.setMaxListeners(0));
    client.on("error", () => client.destroy()).once("close", () => this.clients.delete(client));
  }

  /** Returns the port. */
  async listen(direction: "incoming" | "outgoing", serve: Serve): Promise<number> {
    const server = createServer({ noDelay: true }, (client) => {
      this.adopt(client);
      const [host, localAddress] = [unmapped(client.remoteAddress), unmapped(client.localAddress)];
      serve(client, direction === "incoming" ? { host, port: client.localPort ?? 0, localAddress } : { host, port: this.port });
    });
    return await this.#listen(server.unref());
  }

  listenForDatagrams(type: "udp4" | "udp6"): Promise<DatagramSocket> {
    return this.#fromOwnPort(async (localPort) => {
      const socket = createSocket(type);
      try {
        await once(socket.bind(localPort), "listening");
        return socket;
      } catch (error) {
        socket.close();
        throw error;
      }
    });
  }

  async findFreePort(range: "own" | "ephemeral" = "own"): Promise<number> {
    const server = createServer();
    await (range === "own" ? this.#listen(server) : once(server.listen(0), "listening"));
    const { port } = server.address() as AddressInfo;
    await once(server.close(), "close");
    return port;
  }

  /** Connects on behalf of a client, and disconnects when the client does. */
  connect(client: Socket, route: Route): Promise<Socket> {
    return this.#fromOwnPort(async (localPort) => {
      if (client.destroyed) throw new Error("The client has disconnected");
      const server = connect({ ...route, localPort, noDelay: true });
      const close = (): void => void (server.connecting ? server.destroy(new Error("The client has disconnected")) : server.destroySoon());
      client.once("close", close);
      server.on("error", () => server.destroy()).once("close", () => client.off("close", close));
      await once(server, "connect");
      return server;
    });
  }

  async connectDatagrams(address: string): Promise<DatagramSocket> {
    const socket = await this.listenForDatagrams(isIPv6(unmapped(address)) ? "udp6" : "udp4");
    try {
      socket.connect(this.port, unmapped(address));
      await once(socket, "connect");
      this.exchanges++;
      return socket.once("close", () => this.exchanges--);
    } catch (error) {
      socket.close();
      throw error;
    }
  }

  #listen(server: Server): Promise<number> {
    return this.#fromOwnPort((port) => once(server.listen(port), "listening").then(() => port));
  }

  async #fromOwnPort<T>(open: (port: number) => Promise<T>): Promise<T> {
    const [first, last] = this.sourcePorts;
    for (let attempt = 1; ; attempt++) {
      try {
        return await open(first + (this.#count++ % (last - first + 1)));
      } catch (error) {
        if (attempt === bindAttemptsMax || !(error as NodeJS.ErrnoException).code?.startsWith("EADDR")) throw error;
      }
    }
  }
}
