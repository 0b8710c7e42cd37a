// One listening port. It speaks HTTP/1.1 and HTTP/2: by ALPN with TLS, and by prior knowledge without. Closing it lets active requests finish.
import { once } from "node:events";
import { createServer as createHTTP1Server, IncomingMessage } from "node:http";
import { createServer as createHTTP2Server, type Http2Session } from "node:http2";
import { createServer, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { TLSSocket } from "node:tls";
import { parseServerName } from "@lenj/base";
import { headerBytesMax, headerCountMax, isTunnelRequest } from "../core/message.js";
import type { Terminator } from "./certificate-store.js";
import type { ClientRequest, ClientResponse } from "./exchange.js";

/** Clients keep idle connections for less. */
const keepAliveMs = 75_000;
/** A connection that has not shown its protocol by then is closed. */
const firstBytesMsMax = 60_000;
const closeMsMax = 10_000;
const http2Preface = "PRI * HTTP/2.0";

export interface PortHandlers {
  readonly onRequest: (request: ClientRequest, response: ClientResponse) => Promise<void>;
  readonly onUpgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => Promise<void>;
  /** Set on HTTPS ports. `serverName` is "" if the client sent none. */
  readonly terminatorFor?: (serverName: string) => Terminator;
}

const hasUpgrade = Symbol("hasUpgrade");

/** Node.js 20 treats every Upgrade header as the start of a tunnel, and has no option to decline one. It decides by this property. */
class Request extends IncomingMessage {
  declare [hasUpgrade]: boolean;

  get upgrade(): boolean {
    return this[hasUpgrade] && (this.method === "CONNECT" || isTunnelRequest(this.headers));
  }

  set upgrade(value: boolean) {
    this[hasUpgrade] = value;
  }
}

export class OpenPort {
  readonly #listener = createServer({ noDelay: true, allowHalfOpen: true });
  readonly #http1 = createHTTP1Server({
    IncomingMessage: Request,
    requestTimeout: 0,
    headersTimeout: firstBytesMsMax,
    keepAliveTimeout: keepAliveMs,
    maxHeaderSize: headerBytesMax,
  });
  readonly #http2 = createHTTP2Server({ maxHeaderListPairs: headerCountMax, maxSendHeaderBlockLength: 2 * headerBytesMax });
  readonly #sockets = new Set<Socket>();
  readonly #sessions = new Set<Http2Session>();
  #active = 0;
  #onIdle: (() => void) | undefined;

  private constructor({ onRequest, onUpgrade, terminatorFor }: PortHandlers) {
    this.#listener.on("connection", (socket) => {
      this.#sockets.add(socket);
      socket.once("close", () => this.#sockets.delete(socket));
      socket.on("error", () => socket.destroy());
      if (terminatorFor === undefined) peek(socket, isHTTP2, (found) => this.#serve(socket, found));
      else
        peek(socket, parseServerName, (name) =>
          terminatorFor(name).accept(socket, (secured: TLSSocket) => this.#serve(secured, secured.alpnProtocol === "h2")),
        );
    });
    this.#http2.on("session", (session: Http2Session) => {
      this.#sessions.add(session);
      session.once("close", () => this.#sessions.delete(session));
    });
    const onEach = (request: ClientRequest, response: ClientResponse): void => {
      this.#active++;
      response.once("close", () => {
        this.#active--;
        if (this.#active === 0) this.#onIdle?.();
      });
      void onRequest(request, response);
    };
    this.#http1.on("request", onEach);
    this.#http2.on("request", onEach);
    this.#http1.on("upgrade", (request: IncomingMessage, socket: Duplex, head: Buffer) => void onUpgrade(request, socket, head));
  }

  /** Rejects if the port cannot be bound. */
  static async listen(port: number, address: string, handlers: PortHandlers): Promise<OpenPort> {
    const open = new OpenPort(handlers);
    await once(open.#listener.listen(port, address), "listening");
    // The HTTP server enforces its timeouts from this event on.
    open.#http1.emit("listening");
    return open;
  }

  get port(): number {
    const address = this.#listener.address();
    return typeof address === "object" && address !== null ? address.port : 0;
  }

  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#listener.close(() => resolve()));
    this.#http1.close();
    for (const session of this.#sessions) session.close();
    if (this.#active > 0)
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, closeMsMax);
        this.#onIdle = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }

  #serve(socket: Socket, isHTTP2: boolean): void {
    // An HTTP/2 session ends when its client closes the connection.
    if (isHTTP2) socket.allowHalfOpen = false;
    (isHTTP2 ? this.#http2 : this.#http1).emit("connection", socket);
    if (!isHTTP2) socket.resume();
  }
}

function isHTTP2(bytes: Buffer): boolean | undefined {
  const start = bytes.toString("latin1", 0, http2Preface.length);
  return start === http2Preface ? true : http2Preface.startsWith(start) ? undefined : false;
}

/** Reads until `parse` has a result, then puts the bytes back and leaves the socket paused. */
function peek<T>(socket: Socket, parse: (bytes: Buffer) => T | undefined, onResult: (result: T) => void): void {
  let bytes: Buffer = Buffer.alloc(0);
  const giveUp = (): void => void socket.destroy();
  const timer = setTimeout(giveUp, firstBytesMsMax);
  const onData = (chunk: Buffer): void => {
    bytes = Buffer.concat([bytes, chunk]);
    const result = parse(bytes);
    if (result === undefined) return;
    clearTimeout(timer);
    socket.off("data", onData).off("end", giveUp).pause().unshift(bytes);
    onResult(result);
  };
  socket.on("data", onData).once("end", giveUp);
  socket.once("close", () => clearTimeout(timer));
}
