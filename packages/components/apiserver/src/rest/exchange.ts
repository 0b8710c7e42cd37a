// One HTTP request and its answer, as the REST front sees them. HTTP/1.1 and HTTP/2 look the same from here.
import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import type { ClientCertificate, RequestHeaders } from "../auth/ports.js";

/** A connection whose client asks to speak another protocol on it. */
export interface UpgradeRequest {
  readonly request: IncomingMessage;
  readonly socket: Duplex;
  /** What the client sent behind the request. */
  readonly head: Buffer;
  /** Whoever writes an answer onto the socket tells its code first. */
  announce(code: number): void;
}

export interface Exchange {
  /** Set when the client asks for another protocol; the handler may take the connection over. */
  readonly upgrade?: UpgradeRequest | undefined;
  readonly method: string;
  /** Percent-encoded, without the query. */
  readonly path: string;
  readonly query: URLSearchParams;
  /** With the `?`, as it came. */
  readonly rawQuery: string;
  readonly remoteAddress: string;
  readonly clientCertificate: ClientCertificate | undefined;
  /** Aborted when the client went away. */
  readonly signal: AbortSignal;
  /** Aborts `signal` for another reason; who has this says by `isGone` whether the client went away. */
  expire?(reason: Error): void;
  readonly isGone?: boolean;
  /** By lower-case name; repeated headers joined by ", ". */
  header(name: string): string | undefined;
  /** Every header, lower-case names. */
  headers(): Readonly<Record<string, string | string[] | undefined>>;
  /** Every header with its values apart. */
  readonly headerValues: RequestHeaders;
  /** Reads the whole body. Throws StatusError RequestEntityTooLarge past the limit. */
  readBody(limitBytes: number): Promise<Buffer>;
  /** The body as it arrives, for proxying. */
  bodyStream(): NodeJS.ReadableStream;
  /** Called with the code when an answer begins, while headers can still be set. The last listener counts. */
  beforeAnswer(listener: (code: number) => void): void;
  /** Set on the answer whatever it is. */
  setHeader(name: string, value: string | readonly string[]): void;
  send(code: number, headers: Readonly<Record<string, string>>, body: Uint8Array | readonly Uint8Array[] | string): Promise<void>;
  /** Sends what is made piece by piece; other requests get their turn in between. Absent where nothing long is answered. */
  sendPieces?(code: number, headers: Readonly<Record<string, string>>, pieces: Iterable<Uint8Array>, isCompressed: boolean): Promise<void>;
  /** Starts an answer without a known end and flushes its headers. */
  startStream(code: number, headers: Readonly<Record<string, string>>): ResponseStream;
  /** Resets the stream, or closes an HTTP/1.1 connection. Whatever is sent afterwards is discarded. */
  abort?(): void;
  readonly hasStarted: boolean;
}

export interface ResponseStream {
  /** Each write reaches the client as a message of its own (WebSocket), so it needs no frame that tells its length. */
  readonly keepsMessages?: boolean;
  /** Resolves when there is room for more; rejects when the client is gone. */
  write(chunk: Uint8Array): Promise<void>;
  /** A write now would not have to wait. Absent where that cannot be told. */
  hasRoom?(): boolean;
  end(): void;
  /** Ends the answer so that the client sees that it is incomplete. */
  destroy(): void;
}
