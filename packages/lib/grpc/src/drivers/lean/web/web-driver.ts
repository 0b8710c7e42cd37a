// Requests of the web over HTTP/2: any method and path, bodies as bytes.
import type { Duplex } from "node:stream";
import { type Clock, type Logger, SystemClock } from "@lenj/base";
import type { KeepAliveOptions, RpcPeer } from "../../../port.js";
import { Connections } from "../connections.js";
import { WebStream } from "./web-stream.js";

export interface WebDriverOptions {
  readonly logger: Logger;
  /** Default: the machine's. */
  readonly clock?: Clock;
  /** Most requests that are open on one connection; more are refused. */
  readonly concurrentStreamsMax: number;
}

export interface WebDriver {
  /**
   * Takes over an accepted connection that speaks HTTP/2. `onRequest` runs for each request when its headers have come; a request whose
   * promise rejects is reset.
   */
  accept(socket: Duplex, peer: RpcPeer, onRequest: (stream: WebStream) => Promise<void>): void;
  /** Has clients go elsewhere; resolves when what they have asked is answered. */
  drain(): Promise<void>;
  /** Ends what is still open. */
  close(): void;
}

/** Clients ask for signs of life as often as they like: pings that nothing else goes with count as idle frames. */
const keepAlive: KeepAliveOptions = {
  pingIntervalMsMin: 0,
  idlePingIntervalMsMin: 0,
  pingAfterMs: Number.POSITIVE_INFINITY,
  pingTimeoutMs: Number.POSITIVE_INFINITY,
};

export function createWebDriver({ logger, clock = new SystemClock(), concurrentStreamsMax }: WebDriverOptions): WebDriver {
  const connections = new Connections({ logger, clock, keepAlive, concurrentStreamsMax });
  return {
    accept: (socket, peer, onRequest) =>
      connections.accept(socket, peer, (list) => ({ open: (id, host) => new WebStream(id, list, onRequest, host) })),
    drain: () => connections.drain(),
    close: () => connections.close(),
  };
}
