// REST over node:http2, in place of Lenj's own HTTP/2 implementation. Used with `--grpc-driver grpc-js`.
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer, type Http2Server, type ServerHttp2Session } from "node:http2";
import type { TLSSocket } from "node:tls";
import type { Exchange } from "../../rest/exchange.js";
import { HTTPExchange } from "./http1-exchange.js";

export class NodeHTTP2Server {
  readonly #server: Http2Server;
  readonly #sessions = new Set<ServerHttp2Session>();

  constructor(maxConcurrentStreams: number, onRequest: (exchange: Exchange) => Promise<void>) {
    // A client that shuts down cancels all of its watches at once.
    const resetLimits = { streamResetBurst: 10_000, streamResetRate: 1_000 };
    this.#server = createServer({ settings: { maxConcurrentStreams, initialWindowSize: 256 * 1024 }, ...resetLimits });
    this.#server.on("request", (request, response) => {
      // The compatibility API of node:http2 has the members of node:http that HTTPExchange uses.
      const exchange = new HTTPExchange(request as unknown as IncomingMessage, response as unknown as ServerResponse);
      onRequest(exchange).catch(() => exchange.abort());
    });
    this.#server.on("session", (session) => {
      this.#sessions.add(session);
      session.once("close", () => this.#sessions.delete(session));
    });
  }

  accept(socket: TLSSocket): void {
    this.#server.emit("connection", socket);
  }

  /** Sends GOAWAY. Requests in flight can finish. */
  drain(): void {
    for (const session of this.#sessions) session.close();
  }

  close(): void {
    for (const session of this.#sessions) session.destroy();
  }
}
