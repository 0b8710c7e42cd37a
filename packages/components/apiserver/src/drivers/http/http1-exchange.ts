// One request and response of node:http, or of the compatibility API of node:http2.

import type { IncomingMessage, ServerResponse } from "node:http";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";
import { newRequestEntityTooLarge } from "@lenj/apimachinery";
import type { ClientCertificate, RequestHeaders } from "../../auth/ports.js";
import type { Exchange, ResponseStream } from "../../rest/exchange.js";
import { certificateOf } from "../client-certificate.js";
import { slicesOf } from "./slices.js";

/** Headers that describe an HTTP/1.1 connection. HTTP/2 forbids them. */
export const connectionHeaders: ReadonlySet<string> = new Set(["connection", "transfer-encoding", "keep-alive", "upgrade"]);

export class HTTPExchange implements Exchange {
  readonly method: string;
  readonly path: string;
  readonly query: URLSearchParams;
  readonly rawQuery: string;
  readonly #request: IncomingMessage;
  readonly #response: ServerResponse;
  readonly #abort = new AbortController();
  #headerValues: RequestHeaders | undefined;
  #beforeAnswer: ((code: number) => void) | undefined;

  constructor(request: IncomingMessage, response: ServerResponse) {
    this.#request = request;
    this.#response = response;
    this.method = request.method ?? "GET";
    const url = request.url ?? "/";
    const mark = url.indexOf("?");
    this.path = mark < 0 ? url : url.slice(0, mark);
    this.rawQuery = mark < 0 ? "" : url.slice(mark);
    this.query = new URLSearchParams(mark < 0 ? "" : url.slice(mark + 1));
    response.once("close", () => this.#abort.abort(new Error("Client closed the request")));
    response.on("error", () => {});
    request.on("error", () => {});
  }

  get remoteAddress(): string {
    return this.#request.socket?.remoteAddress ?? "";
  }

  get clientCertificate(): ClientCertificate | undefined {
    return certificateOf(this.#request.socket);
  }

  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  get hasStarted(): boolean {
    return this.#response.headersSent;
  }

  header(name: string): string | undefined {
    const value = this.#request.headers[name];
    return Array.isArray(value) ? value.join(", ") : value;
  }

  headers(): Readonly<Record<string, string | string[] | undefined>> {
    return this.#request.headers;
  }

  get headerValues(): RequestHeaders {
    this.#headerValues ??= readHeaderValues(this.#request.rawHeaders);
    return this.#headerValues;
  }

  async readBody(limitBytes: number): Promise<Buffer> {
    const announced = Number(this.#request.headers["content-length"] ?? 0);
    if (announced > limitBytes) throw this.#tooLarge(limitBytes);
    const chunks: Buffer[] = [];
    let sizeBytes = 0;
    for await (const chunk of this.#request as AsyncIterable<Buffer>) {
      sizeBytes += chunk.length;
      if (sizeBytes > limitBytes) throw this.#tooLarge(limitBytes);
      chunks.push(chunk);
    }
    return chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks);
  }

  #tooLarge(limitBytes: number): Error {
    return newRequestEntityTooLarge(`limit is ${limitBytes}`);
  }

  bodyStream(): NodeJS.ReadableStream {
    return this.#request;
  }

  beforeAnswer(listener: (code: number) => void): void {
    this.#beforeAnswer = listener;
  }

  setHeader(name: string, value: string | readonly string[]): void {
    if (!this.#response.headersSent) this.#response.setHeader(name, value as string | string[]);
  }

  async send(code: number, headers: Readonly<Record<string, string>>, body: Uint8Array | readonly Uint8Array[] | string): Promise<void> {
    if (this.signal.aborted) return;
    const chunks: readonly Uint8Array[] = typeof body === "string" ? [Buffer.from(body)] : body instanceof Uint8Array ? [body] : body;
    let sizeBytes = 0;
    for (const chunk of chunks) sizeBytes += chunk.length;
    const hasBody = code !== 304 && code !== 204;
    this.#start(code, hasBody ? { ...headers, "content-length": String(sizeBytes) } : headers);
    if (this.method === "HEAD" || !hasBody || sizeBytes === 0) this.#response.end();
    else this.#response.end(chunks.length === 1 ? chunks[0] : Buffer.concat(chunks));
    // Errors past this point are the client's; an aborted body has been answered already.
    if (!this.#request.complete) this.#request.resume();
    await Promise.resolve();
  }

  async sendPieces(
    code: number,
    headers: Readonly<Record<string, string>>,
    pieces: Iterable<Uint8Array>,
    isCompressed: boolean,
  ): Promise<void> {
    if (this.signal.aborted) return;
    this.#start(code, headers);
    if (this.method === "HEAD") return void this.#response.end();
    const done = isCompressed
      ? pipeline(Readable.from(slicesOf(pieces), { objectMode: false }), createGzip({ level: 1 }), this.#response)
      : this.#sendSlices(pieces);
    // Errors past this point are the client's, who left.
    await done.catch((error: unknown) => {
      if (!this.signal.aborted) throw error;
    });
  }

  async #sendSlices(pieces: Iterable<Uint8Array>): Promise<void> {
    // More than this waits nowhere: #write goes on when all has left.
    for await (const slice of slicesOf(pieces, this.#response.writableHighWaterMark)) await this.#write(slice);
    this.#response.end();
  }

  /** Resolves when there is room for more. */
  async #write(chunk: Uint8Array): Promise<void> {
    const response = this.#response;
    const { signal } = this;
    signal.throwIfAborted();
    if (response.write(chunk)) return;
    await new Promise<void>((resolve, reject) => {
      const onDrain = (): void => {
        signal.removeEventListener("abort", onAbort);
        resolve();
      };
      const onAbort = (): void => {
        response.off("drain", onDrain);
        reject(signal.reason as Error);
      };
      response.once("drain", onDrain);
      signal.addEventListener("abort", onAbort, { once: true });
    });
  }

  startStream(code: number, headers: Readonly<Record<string, string>>): ResponseStream {
    this.#start(code, headers);
    this.#response.flushHeaders();
    const response = this.#response;
    const { signal } = this;
    return {
      write: (chunk) => this.#write(chunk),
      end: () => {
        if (!signal.aborted) response.end();
      },
      destroy: () => this.abort(),
    };
  }

  /** Breaks the answer off. */
  abort(): void {
    this.#response.destroy();
  }

  #start(code: number, headers: Readonly<Record<string, string>>): void {
    this.#beforeAnswer?.(code);
    const isHTTP2 = this.#request.httpVersionMajor >= 2;
    const sent = isHTTP2 ? Object.fromEntries(Object.entries(headers).filter(([name]) => !connectionHeaders.has(name))) : headers;
    this.#response.writeHead(code, sent);
  }
}

/** `rawHeaders` are names and values in turn. Node joins repeated ones elsewhere, so that a comma in a value could not be told from two. */
export function readHeaderValues(rawHeaders: readonly string[]): RequestHeaders {
  const values = new Map<string, string[]>();
  for (let position = 0; position + 1 < rawHeaders.length; position += 2) {
    const name = (rawHeaders[position] as string).toLowerCase();
    const value = rawHeaders[position + 1] as string;
    const known = values.get(name);
    if (known === undefined) values.set(name, [value]);
    else known.push(value);
  }
  return values;
}
