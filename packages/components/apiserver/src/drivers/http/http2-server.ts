// REST over node:http2, on connections that the listener has decrypted.
import { createServer, type Http2Server, type IncomingHttpHeaders, type ServerHttp2Session, type ServerHttp2Stream } from "node:http2";
import type { TLSSocket } from "node:tls";
import { serverTimeouts } from "@lenj/base";
import { peerOf } from "./base-exchange.js";
import type { HTTPExchange } from "./http-exchange.js";
import { http2Exchange } from "./http2-exchange.js";

/** Watches of one client share a connection; client-go opens dozens. */
const maxConcurrentStreams = 1_000;
/** Upstream: MaxUploadBufferPerStream, and that for a hundred streams. */
const streamWindowBytes = 256 * 1_024;
const connectionWindowBytes = 100 * streamWindowBytes;
const limits = {
  // In MB. It counts responses that wait for the client, and the default of 10 would refuse requests beside a few large lists.
  maxSessionMemory: 1_024,
  // An impersonated user has one header for each group.
  maxHeaderListPairs: 2_048,
  // A client that shuts down cancels all of its watches at once.
  streamResetBurst: 10_000,
  streamResetRate: 1_000,
};

export class HTTP2Server {
  readonly #server: Http2Server = createServer({ ...limits, settings: { maxConcurrentStreams, initialWindowSize: streamWindowBytes } });
  readonly #sessions = new Set<ServerHttp2Session>();

  constructor(serve: (exchange: HTTPExchange) => void) {
    this.#server.on("session", (session) => {
      const peer = peerOf(session.socket);
      const silence = setTimeout(() => session.destroy(), serverTimeouts.headersTimeout).unref();
      this.#sessions.add(session);
      session.setLocalWindowSize(connectionWindowBytes);
      session.once("remoteSettings", () => clearTimeout(silence));
      session.once("close", () => {
        clearTimeout(silence);
        this.#sessions.delete(session);
      });
      session.on("stream", (stream: ServerHttp2Stream, headers: IncomingHttpHeaders, _flags: number, rawHeaders: string[] = []) =>
        serve(http2Exchange(stream, headers, rawHeaders, peer)),
      );
    });
  }

  accept(socket: TLSSocket): void {
    this.#server.emit("connection", socket);
  }

  /** Sends GOAWAY. Requests in flight can finish. */
  drain(): void {
    for (const session of this.#sessions) session.close();
  }
}
