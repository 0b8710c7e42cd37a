// The HTTPS listener: HTTP/2 and HTTP/1.1 on one port, client certificates asked for but not demanded.
//
// Owns:  the listening socket and its connections.
// Not:   what requests mean (see request/pipeline.ts), upgraded connections (handed to `onUpgrade`).
import { once } from "node:events";
import { createServer as createHTTP1Server, type Server as HTTP1Server, type IncomingMessage } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import type { Duplex } from "node:stream";
import { createSecureContext, type SecureContext, type SecureContextOptions } from "node:tls";
import { closerOf, closingOnTimeout, serverTimeouts, startTimeouts } from "@lenj/base";
import { TLSServer } from "@lenj/grpc";
import type { Exchange } from "../../rest/exchange.js";
import type { HTTPExchange } from "./http-exchange.js";
import { http1Exchange } from "./http1-exchange.js";
import { HTTP2Server } from "./http2-server.js";

/** After so long without a sign, the system asks whether a client is still there. Source: Go's net.ListenConfig. */
const keepAliveMs = 15_000;
/** HTTP/1.1 between two requests. Longer than clients keep a connection for their next one. */
const idleMsMax = 120_000;

export interface NamedCertificate {
  readonly cert: string;
  readonly key: string;
  /** DNS names, whose first label may be `*`. */
  readonly names: readonly string[];
}

export interface ServerTLS {
  readonly cert: string;
  readonly key: string;
  readonly clientCA: string | undefined;
  /** Some clients send a certificate only if the server names its CA. */
  readonly frontProxyCA?: string | undefined;
  /** Chosen by SNI. The first that has the name wins. */
  readonly named?: readonly NamedCertificate[];
  /** Default: TLSv1.2. */
  readonly minVersion?: "TLSv1.2" | "TLSv1.3";
  /** IANA names, for TLS 1.2. Default: those of Node.js. */
  readonly cipherSuites?: readonly string[];
}

export interface HTTPServerOptions {
  readonly address: string;
  /** 0 picks a free port. */
  readonly port: number;
  readonly tls: ServerTLS;
  readonly onRequest: (exchange: Exchange) => Promise<void>;
  readonly onUpgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => void;
}

/** As upstream: the whole command of `kubectl exec` stands in the URL. */
const headerBytesMax = 1024 * 1024;

export class HTTPServer {
  readonly #server: TLSServer;
  readonly #http1: HTTP1Server;
  readonly #http2: HTTP2Server;
  readonly #closeSockets: () => Promise<void>;
  #named: ReadonlyMap<string, SecureContext>;
  #isStopping = false;
  #closed: Promise<void> | undefined;

  private constructor({ tls, onRequest, onUpgrade }: HTTPServerOptions) {
    const serve = (exchange: HTTPExchange): void => void onRequest(exchange).catch(() => exchange.abort());
    this.#http2 = new HTTP2Server(serve);
    this.#http1 = createHTTP1Server(
      { ...serverTimeouts, keepAliveTimeout: idleMsMax, maxHeaderSize: headerBytesMax },
      (request, response) => {
        // Clients of HTTP/2 are told by GOAWAY.
        if (this.#isStopping) response.setHeader("connection", "close");
        serve(http1Exchange(request, response));
      },
    );
    closingOnTimeout(this.#http1).on("upgrade", onUpgrade);
    this.#http1.setTimeout(0);
    this.#named = namedContextsOf(tls);
    this.#server = new TLSServer({
      ...contextOf(tls),
      ALPNProtocols: ["h2", "http/1.1"],
      ...((tls.clientCA ?? tls.frontProxyCA) !== undefined && { requestCert: true, rejectUnauthorized: false }),
      ...(this.#named.size > 0 && {
        SNICallback: (name, done) =>
          done(null, this.#named.get(name.toLowerCase()) ?? this.#named.get(name.toLowerCase().replace(/^[^.]*/, "*"))),
      }),
    });
    this.#closeSockets = closerOf(this.#server);
    this.#server.on("connection", (socket: Socket) => socket.setNoDelay(true).setKeepAlive(true, keepAliveMs));
    this.#server.on("secureConnection", (socket) => {
      if (socket.alpnProtocol === "h2") this.#http2.accept(socket);
      else this.#http1.emit("connection", socket);
    });
  }

  /** Rejects with the listen error (EADDRINUSE, …). */
  static async listen(options: HTTPServerOptions): Promise<HTTPServer> {
    const http = new HTTPServer(options);
    const server = http.#server;
    await once(server.listen(options.port, options.address), "listening");
    startTimeouts(http.#http1);
    return http;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** New connections use this from now on. */
  replaceCertificate(tls: ServerTLS): void {
    this.#server.setSecureContext(contextOf(tls));
    this.#named = namedContextsOf(tls);
  }

  /** Stops accepting, and has clients look for another connection; requests in work may finish. */
  stopAccepting(): void {
    this.#isStopping = true;
    this.#server.close();
    this.#http1.close();
    this.#http2.drain();
  }

  /** Ends every connection. */
  close(): Promise<void> {
    this.#closed ??= new Promise((resolve) => {
      this.stopAccepting();
      void this.#closeSockets();
      // What was open is gone; the listener itself needs no wait.
      resolve();
    });
    return this.#closed;
  }
}

function namedContextsOf(tls: ServerTLS): Map<string, SecureContext> {
  const entries = (tls.named ?? []).flatMap(({ cert, key, names }) => {
    const context = createSecureContext(contextOf({ ...tls, cert, key }));
    return names.map((name) => [name.toLowerCase(), context] as const);
  });
  return new Map(entries.reverse());
}

function contextOf({ cert, key, clientCA, frontProxyCA, minVersion = "TLSv1.2", cipherSuites = [] }: ServerTLS): SecureContextOptions {
  // As in Go, the suites of TLS 1.3 cannot be chosen.
  const ciphers = cipherSuites
    .filter((name) => name.includes("_WITH_"))
    .map(openSSLName)
    .join(":");
  const ca = [clientCA, frontProxyCA].filter((pem) => pem !== undefined);
  return { cert, key, minVersion, ...(ca.length > 0 && { ca }), ...(ciphers !== "" && { ciphers }) };
}

/** TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256 is ECDHE-RSA-AES128-GCM-SHA256. */
function openSSLName(name: string): string {
  return name
    .replace(/^TLS_(RSA_)?|WITH_|CBC_|(?<=POLY1305)_SHA256/g, "")
    .replace("AES_", "AES")
    .replaceAll("_", "-");
}
