// Accepts a pod's incoming and outgoing connections, and hands each to the proxy of its HTTP version.
//
// H1. A client that stays silent is connected to the server anyway, which may be down, close the connection, or speak first.

import { once } from "node:events";
import type { Socket } from "node:net";
import { setTimeout } from "node:timers/promises";
import { relay, reset } from "@lenj/base";
import { aborts, actsOnResponse } from "@lenj/faults";
import { matchesRequest } from "@lenj/faults/effects/http";
import type { ProxyPorts } from "../redirect-rules.js";
import { HTTP1Connection } from "./http1-proxy.js";
import { serveHTTP2 } from "./http2-proxy.js";
import type { Faults } from "./message-faults.js";
import type { ProxySockets, Serve } from "./sockets.js";

const silenceMsMax = 200;

export interface HTTPProxy extends ProxyPorts {
  readonly incoming: number;
  readonly serve: Serve;
  /** The faults that abort every request before it reaches the server. */
  readonly abortingAll: () => Faults;
}

export async function serveHTTP(
  sockets: ProxySockets,
  faults: () => Faults,
  hasEnded = (): boolean => faults().length === 0,
): Promise<HTTPProxy> {
  const serve: Serve = (client, route) => {
    const connect = (): Promise<Socket> => sockets.connect(client, route);
    const orReset = (work: Promise<unknown>): void => void work.catch(() => reset(client));
    const spoken = new AbortController();
    const onFirst = (first: Buffer): void => {
      spoken.abort();
      client.pause().unshift(first);
      if (first.toString("latin1", 0, 4) === "PRI ") orReset(connect().then((server) => serveHTTP2(client, server, faults, hasEnded)));
      else orReset(new HTTP1Connection(client, { connect, faults, hasEnded }).serve());
    };
    /** H1. Ends when the client speaks, or with the connection. */
    const standIn = async (): Promise<void> => {
      if (!(await setTimeout(silenceMsMax, true, spoken).catch(() => false)) || client.destroyed) return;
      const server = await connect();
      await once(server, "readable", spoken).catch(() => {});
      if (spoken.signal.aborted) server.destroy();
      else await relay(client.off("data", onFirst), server);
    };
    client.once("data", onFirst);
    orReset(standIn());
  };
  const abortingAll = (): Faults =>
    faults().filter(
      (fault) => aborts(fault) && !actsOnResponse(fault) && matchesRequest(fault, { method: "", url: "", code: 0, headers: [] }),
    );
  return { outgoing: await sockets.listen("outgoing", serve), incoming: await sockets.listen("incoming", serve), serve, abortingAll };
}
