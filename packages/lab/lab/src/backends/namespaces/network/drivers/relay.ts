// Way in from the machine: connections that a listener on 127.0.0.1 accepted, forwarded to a host of the lab.
//
// The listeners are made by `lenj up` in the machine's network namespace and handed over with their file descriptors;
// a socket stays in the namespace it was made in, so accepting here still means the machine's 127.0.0.1.

import { connect, type Server, type Socket } from "node:net";
import { closerOf } from "@lenj/base";

export interface RelayTarget {
  readonly address: string;
  readonly port: number;
}

/** Forwards every connection of `server` to where `locate` says then. Returns a function that ends the listener and its connections. */
export function relay(server: Server, locate: (connection: Socket) => RelayTarget | Promise<RelayTarget>): () => void {
  // Each connection takes the one that it is joined with along.
  const close = closerOf(server);
  const forward = (inside: Socket, { address, port }: RelayTarget): void => join(inside, connect({ host: address, port, noDelay: true }));
  server.on("connection", (inside: Socket) => {
    inside.setNoDelay(true).allowHalfOpen = true;
    inside.on("error", () => inside.destroy());
    const target = locate(inside);
    if (!(target instanceof Promise)) forward(inside, target);
    else
      target.then(
        (found) => (inside.destroyed ? undefined : forward(inside, found)),
        () => inside.destroy(),
      );
  });
  return () => void close();
}

/** Copies each direction until it ends, because a client may stop sending and still wait for the response. A failure closes both. */
export function join(inside: Socket, outside: Socket): void {
  const copy = (from: Socket, to: Socket): void => {
    from.allowHalfOpen = true;
    from.pipe(to);
    from.on("error", () => to.destroy());
    from.once("close", () => (from.readableEnded && from.writableFinished ? to.destroySoon() : to.destroy()));
  };
  copy(inside, outside);
  copy(outside, inside);
}
