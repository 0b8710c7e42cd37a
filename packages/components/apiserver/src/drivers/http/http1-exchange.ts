// One request and response of node:http, or of the compatibility API of node:http2.

import type { IncomingMessage, ServerResponse } from "node:http";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";
import { abortable, readWhole } from "@lenj/base";
import type { Exchange, ResponseStream } from "../../rest/exchange.js";
import { connectionHeaders, NodeExchange, tooLarge } from "./base-exchange.js";
import { slicesOf } from "./slices.js";

export class HTTPExchange extends NodeExchange implements Exchange {
  readonly #response: ServerResponse;

  constructor(request: IncomingMessage, response: ServerResponse) {
    super(request);
    this.#response = response;
    response.once("close", () => this.life.abort(new Error("Client closed the request")));
    response.on("error", () => {});
    request.on("error", () => {});
  }

  get hasStarted(): boolean {
    return this.#response.headersSent;
  }

  async readBody(limitBytes: number): Promise<Buffer> {
    if (Number(this.request.headers["content-length"] ?? 0) > limitBytes) throw tooLarge(limitBytes);
    return readWhole(this.request, limitBytes, () => tooLarge(limitBytes));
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
    if (!this.request.complete) this.request.resume();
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
    await abortable(signal, (resolve) => {
      response.once("drain", resolve);
      return () => response.off("drain", resolve);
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
    this.onAnswer?.(code);
    const isHTTP2 = this.request.httpVersionMajor >= 2;
    const sent = isHTTP2 ? Object.fromEntries(Object.entries(headers).filter(([name]) => !connectionHeaders.has(name))) : headers;
    this.#response.writeHead(code, sent);
  }
}
