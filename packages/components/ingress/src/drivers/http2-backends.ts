// Requests to backends over HTTP/2, with one shared session for each address.
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants, type IncomingHttpStatusHeader } from "node:http2";
import { PassThrough } from "node:stream";
import { forHTTP2, headerBytesMax, headerCountMax } from "../core/message.js";
import { type BackendResponse, BrokenCall, type Call, type Destination, dial, isSafe } from "./backend-call.js";

/** A session without streams is closed after this long. */
const idleMsMax = 60_000;

export class HTTP2Backends {
  /** Those that take new requests. */
  readonly #current = new Map<string, Promise<ClientHttp2Session>>();
  /** With their open streams. */
  readonly #open = new Map<ClientHttp2Session, Set<ClientHttp2Stream>>();

  /** Rejects with BrokenCall. */
  async send(destination: Destination, call: Call): Promise<BackendResponse> {
    const session = await this.#sessionTo(destination, call);
    const { method, path, body, signal, protocol } = call;
    signal.throwIfAborted();
    if (session.closed || session.destroyed) throw new BrokenCall("the backend closed the connection", true);
    const { host, ...headers } = forHTTP2(call.headers);
    const pseudo = { ":method": method, ":path": path, ":scheme": protocol === "h2" ? "https" : "http", ":authority": String(host) };
    // gRPC servers require "te", which is not passed on from the client.
    const stream = session.request({ ...pseudo, ...headers, te: "trailers" }, { endStream: body === undefined, signal });
    const streams = this.#open.get(session)?.add(stream);
    stream.once("close", () => streams?.delete(stream));
    body?.pipe(stream);
    return responseOf(stream, isSafe(call));
  }

  close(): void {
    for (const session of this.#open.keys()) session.destroy();
  }

  #sessionTo(destination: Destination, call: Call): Promise<ClientHttp2Session> {
    const key = `${call.protocol} ${destination.host} ${destination.port} ${destination.serverName}`;
    const known = this.#current.get(key);
    if (known !== undefined) return known;
    const retire = (): void => void (this.#current.get(key) === created && this.#current.delete(key));
    const created: Promise<ClientHttp2Session> = dial(destination, call).then((socket) => {
      const limits = { maxHeaderListPairs: headerCountMax, maxSendHeaderBlockLength: 2 * headerBytesMax };
      const session = connect("http://backend", { ...limits, createConnection: () => socket, settings: { enablePush: false } });
      this.#open.set(session, new Set());
      session.on("error", retire).once("goaway", retire);
      session.once("close", () => {
        retire();
        this.#open.delete(session);
      });
      session.setTimeout(idleMsMax);
      session.on("timeout", () => {
        if (this.#open.get(session)?.size !== 0) return;
        retire();
        session.close();
      });
      return session;
    });
    created.catch(retire);
    this.#current.set(key, created);
    return created;
  }
}

function responseOf(stream: ClientHttp2Stream, isRepeatable: boolean): Promise<BackendResponse> {
  return new Promise((resolve, reject) => {
    let body: PassThrough | undefined;
    let rawTrailers: readonly string[] = [];
    const fail = (message: string): void => {
      reject(new BrokenCall(message, isRepeatable));
      if (body?.writableEnded === false) body.destroy(new Error(message));
    };
    stream.on("error", (error: Error) => fail(error.message));
    stream.once("close", () => fail("the backend reset the HTTP/2 stream"));
    stream.once("trailers", (_: unknown, __: number, raw: string[]) => (rawTrailers = raw));
    stream.once("response", (headers: IncomingHttpStatusHeader, flags: number, rawHeaders: string[]) => {
      if ((flags & constants.NGHTTP2_FLAG_END_STREAM) === 0) {
        body = stream.pipe(new PassThrough(), { end: false }).on("error", () => undefined);
        // A stream that is cancelled or loses its connection emits "end" too.
        stream.once("end", () => (rawTrailers.length > 0 || !stream.rstCode) && body?.end());
      } else stream.resume();
      resolve({ statusCode: headers[":status"] ?? 502, statusMessage: "", rawHeaders, body, rawTrailers: () => rawTrailers });
    });
  });
}
