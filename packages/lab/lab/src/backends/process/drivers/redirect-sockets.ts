// Gives this Node.js process the lab's addresses, although the host has only 127.0.0.1. TLS, HTTP and gRPC all build on these two methods.
//
// R1. No connection to an address of the lab's hosts, pods or Services reaches the host's network, where that address may be someone else's.
// R2. All other connections are left alone, such as one to a webhook on 127.0.0.1.
// R3. A server for a lab address, or for all addresses, listens only on 127.0.0.1.

import { type AddressInfo, isIPv4, type ListenOptions, Server, Socket, type TcpSocketConnectOpts } from "node:net";
import { isInRange, labRanges } from "@lenj/base";
import { widePodRange } from "../../../topology/ranges.js";

export const loopback = "127.0.0.1";
export const anyAddress = "0.0.0.0";

export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

/** A port on 127.0.0.1 that leads to the endpoint, or why there is none. */
export type Route = number | "ECONNREFUSED" | "EHOSTUNREACH" | "ETIMEDOUT";

const ownRanges = [labRanges.hosts, widePodRange, labRanges.services];
const isLabAddress = (host: unknown): host is string =>
  typeof host === "string" && isIPv4(host) && ownRanges.some((range) => isInRange(host, range));

export function redirectConnections(route: (endpoint: Endpoint) => Promise<Route>): void {
  const connect = Reflect.get(Socket.prototype, "connect") as (this: Socket, ...args: unknown[]) => Socket;
  Socket.prototype.connect = function (this: Socket, ...given: unknown[]): Socket {
    // net.connect() passes its arguments as one array.
    const args = given.flat();
    const options = (typeof args[0] === "object" ? args[0] : { port: args[0], host: args[1] }) as TcpSocketConnectOpts;
    const { host: address, port } = options;
    if (!isLabAddress(address)) return connect.apply(this, given);
    void route({ address, port: Number(port) }).then((found) => {
      if (this.destroyed) return;
      const onConnect = args.find((arg) => typeof arg === "function");
      if (typeof found === "number") connect.call(this, { ...options, host: loopback, port: found }, onConnect);
      else
        this.destroy(Object.assign(new Error(`connect ${found} ${address}:${port}`), { code: found, syscall: "connect", address, port }));
    });
    // Reads and writes wait meanwhile, as during a DNS lookup.
    return Object.assign(this, { connecting: true });
  };
}

/** `announce` gets no `localPort` when the server stops listening. */
export function redirectListeners(announce: (endpoint: Endpoint, localPort?: number) => void): void {
  const listen = Reflect.get(Server.prototype, "listen") as (this: Server, ...args: unknown[]) => Server;
  Server.prototype.listen = function (this: Server, ...args: unknown[]): Server {
    const { port, host: address } = (typeof args[0] === "object" ? args[0] : { port: args[0], host: args[1] }) as ListenOptions;
    if (address !== anyAddress && !isLabAddress(address)) return listen.apply(this, args);
    const endpoint = { address, port: Number(port) };
    this.prependOnceListener("listening", () => {
      announce(endpoint, (this.address() as AddressInfo).port);
      this.address = () => ({ ...endpoint, family: "IPv4" });
      const close = this.close.bind(this);
      this.close = (callback) => {
        if (this.listening) announce(endpoint);
        return close(callback);
      };
    });
    const onListening = args.find((arg) => typeof arg === "function");
    return listen.call(this, { port: 0, host: loopback }, onListening);
  };
}
