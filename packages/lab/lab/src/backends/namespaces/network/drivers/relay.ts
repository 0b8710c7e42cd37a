// Way in from the machine: connections that a listener on 127.0.0.1 accepted, forwarded to a host of the lab.
//
// The listeners are made by `lenj up` in the machine's network namespace and handed over with their file descriptors;
// a socket stays in the namespace it was made in, so accepting here still means the machine's 127.0.0.1.

import { connect, type Server, type Socket } from "node:net";
import { closerOf, relay, reset } from "@lenj/base";

export interface RelayTarget {
  readonly address: string;
  readonly port: number;
}

/** Forwards every connection of `server` to where `locate` says then. Returns a function that ends the listener and its connections. */
export function relayConnections(server: Server, locate: (connection: Socket) => RelayTarget | Promise<RelayTarget>): () => void {
  // Each connection takes the one that it is joined with along.
  const close = closerOf(server);
  server.on("connection", (inside: Socket) => {
    inside.on("error", () => {}).allowHalfOpen = true;
    Promise.resolve(locate(inside))
      .then(({ address, port }) => relay(inside, connect({ host: address, port })))
      .catch(() => reset(inside));
  });
  return () => void close();
}
