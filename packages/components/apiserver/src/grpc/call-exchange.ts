// A call of gRPC in the place of an HTTP request, for the handlers that pass requests on to kubelets.
import { Readable } from "node:stream";
import type { Call } from "../handlers/call.js";
import type { Exchange, ResponseStream, UpgradeRequest } from "../rest/exchange.js";

export class CallExchange implements Exchange {
  upgrade: UpgradeRequest | undefined;
  readonly method = "GET";
  readonly path = "";
  readonly rawQuery: string;
  readonly remoteAddress = "";
  readonly clientCertificate = undefined;
  readonly signal: AbortSignal;
  readonly headerValues = new Map<string, readonly string[]>();
  hasStarted = false;

  /** `write` takes the bytes of the answer. */
  constructor(
    call: Call,
    readonly query: URLSearchParams,
    private readonly sentHeaders: Readonly<Record<string, string>>,
    private readonly write: (bytes: Uint8Array) => Promise<void>,
  ) {
    this.signal = call.signal;
    this.rawQuery = query.size === 0 ? "" : `?${query.toString()}`;
  }

  header(name: string): string | undefined {
    return this.sentHeaders[name];
  }

  headers(): Readonly<Record<string, string>> {
    return this.sentHeaders;
  }

  readBody(): Promise<Buffer> {
    return Promise.resolve(Buffer.alloc(0));
  }

  bodyStream(): NodeJS.ReadableStream {
    return Readable.from([]);
  }

  beforeAnswer(): void {
    // Answers have no headers here.
  }

  setHeader(): void {
    // As above.
  }

  async send(_code: number, _headers: object, body: Uint8Array | readonly Uint8Array[] | string): Promise<void> {
    this.hasStarted = true;
    const pieces = typeof body === "string" ? [Buffer.from(body)] : body instanceof Uint8Array ? [body] : body;
    for (const piece of pieces) if (piece.length > 0) await this.write(piece);
  }

  startStream(): ResponseStream {
    this.hasStarted = true;
    return { write: this.write, end: () => {}, destroy: () => {} };
  }
}
