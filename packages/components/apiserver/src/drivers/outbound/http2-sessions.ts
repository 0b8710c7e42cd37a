// HTTP/2 connections to the servers that offer it.
//
// Owns:  one session for each server and TLS identity, until either side closes it or it is idle.
import { once } from "node:events";
import { type ClientHttp2Session, connect, type OutgoingHttpHeaders } from "node:http2";
import { type ConnectionOptions, connect as connectTLS } from "node:tls";
import { getOrInsert, keptConnections, readWhole, unlessAborted } from "@lenj/base";
import type { Tunnel } from "./tunnel.js";

/** Source: the TLSHandshakeTimeout of client-go. */
const handshakeTimeoutMs = 10_000;

export class HTTP2Sessions {
  /** Undefined: the server chose HTTP/1.1. */
  readonly #sessions = new Map<string, Promise<ClientHttp2Session | undefined>>();
  readonly #sockets = new Set<{ destroy(error: Error): void }>();

  constructor(private readonly tunnel: Tunnel | undefined) {}

  /** Undefined, and nothing was sent, if the server does not speak HTTP/2. */
  async post(
    tls: ConnectionOptions,
    headers: OutgoingHttpHeaders,
    body: string,
    { signal, bytesMax }: { readonly signal: AbortSignal; readonly bytesMax: number },
  ): Promise<{ code: number; text: string } | undefined> {
    const key = JSON.stringify(tls);
    const opened = getOrInsert(this.#sessions, key, () => this.#open(key, tls));
    const session = await unlessAborted(opened, signal);
    if (session === undefined) return undefined;
    const stream = session.request({ ...headers, ":method": "POST" }, { signal });
    let code = 0;
    stream.on("response", (response) => (code = response[":status"] ?? 0)).end(body);
    const bytes = await readWhole(stream, bytesMax, () => new Error(`the response is larger than ${bytesMax} bytes`));
    if (code === 0) throw new Error("EOF");
    return { code, text: bytes.toString() };
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy(new Error("the client was closed"));
  }

  async #open(key: string, tls: ConnectionOptions): Promise<ClientHttp2Session | undefined> {
    const socket = connectTLS({
      ...tls,
      socket: this.tunnel?.(tls.host ?? "", tls.port ?? 443),
      ALPNProtocols: ["h2", "http/1.1"],
    }).setNoDelay(true);
    this.#sockets.add(socket);
    socket.once("close", () => this.#sockets.delete(socket)).on("error", () => {}); // The handshake or the session reports it.
    const timer = setTimeout(() => socket.destroy(new Error("net/http: TLS handshake timeout")), handshakeTimeoutMs);
    try {
      await once(socket, "secureConnect");
    } catch (error) {
      this.#sessions.delete(key);
      throw error;
    } finally {
      clearTimeout(timer);
    }
    if (socket.alpnProtocol !== "h2") return void socket.end().resume();
    const session = connect("https://localhost", { createConnection: () => socket });
    const own = this.#sessions.get(key);
    const forget = (): void => void (this.#sessions.get(key) === own && this.#sessions.delete(key));
    for (const event of ["goaway", "error", "close"]) session.on(event, forget);
    session.setTimeout(keptConnections.timeout, () => {
      forget();
      session.close();
    });
    return session;
  }
}
