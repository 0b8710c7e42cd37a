// One request and its response, over either version of HTTP.
//
// E1. The signal aborts when the client goes away before the response is complete, or when the time is over.
// E2. A body that was cut off is never taken for a whole one.
import { pipeline, Readable, type Writable } from "node:stream";
import { createGzip } from "node:zlib";
import { newRequestEntityTooLarge } from "@lenj/apimachinery";
import { abortable, readWhole } from "@lenj/base";
import type { Exchange, ResponseStream } from "../../rest/exchange.js";
import { BaseExchange, type Peer, type RequestHead } from "./base-exchange.js";
import { slicesOf } from "./slices.js";

export type ResponseHeaders = Record<string, string | string[]>;

/** What differs between the versions. */
export interface Responder {
  readonly body: Writable;
  /** With `isStream`, the headers leave at once. */
  start(code: number, headers: ResponseHeaders, isStream: boolean): void;
  /** Breaks the response off, so that the client sees that it is incomplete. */
  abort(): void;
}

export class HTTPExchange extends BaseExchange implements Exchange {
  hasStarted = false;
  isGone = false;
  readonly #headers: ResponseHeaders = {};
  #hasEnded = false;

  constructor(
    head: RequestHead,
    body: Readable,
    peer: Peer,
    private readonly responder: Responder,
  ) {
    super(head, body, peer);
    const onGone = (): void => {
      if (this.#hasEnded || this.isGone) return;
      this.isGone = true;
      this.expire(new Error("Client closed the request"));
    };
    responder.body.on("close", onGone).on("aborted", onGone).on("error", onGone);
    body.on("error", onGone);
  }

  expire(reason: Error): void {
    this.life.abort(reason);
  }

  async readBody(limitBytes: number): Promise<Buffer> {
    const tooLarge = (): Error => newRequestEntityTooLarge(`limit is ${limitBytes}`);
    if (Number(this.header("content-length") ?? 0) > limitBytes) throw tooLarge();
    // Destroying the body would destroy the response.
    const body = await readWhole(this.body.iterator({ destroyOnReturn: false }), limitBytes, tooLarge);
    this.signal.throwIfAborted();
    return body;
  }

  setHeader(name: string, value: string | readonly string[]): void {
    this.#headers[name.toLowerCase()] = value as string | string[];
  }

  send(code: number, headers: Readonly<Record<string, string>>, body: Uint8Array | readonly Uint8Array[] | string): Promise<void> {
    const bytes = typeof body === "string" ? Buffer.from(body) : body instanceof Uint8Array ? body : Buffer.concat(body);
    const hasBody = code !== 304 && code !== 204;
    this.#start(code, hasBody ? { ...headers, "content-length": String(bytes.length) } : headers, false);
    this.#end(hasBody && this.method !== "HEAD" ? bytes : undefined);
    return Promise.resolve();
  }

  async sendPieces(
    code: number,
    headers: Readonly<Record<string, string>>,
    pieces: Iterable<Uint8Array>,
    isCompressed: boolean,
  ): Promise<void> {
    this.#start(code, headers, false);
    if (this.method === "HEAD") return this.#end();
    // More than the high-water mark waits nowhere: #write goes on when all has left.
    const slices = slicesOf(pieces, isCompressed ? undefined : this.responder.body.writableHighWaterMark);
    // A failure destroys the last stream, so the loop throws it.
    const sent = isCompressed ? pipeline(Readable.from(slices, { objectMode: false }), createGzip({ level: 1 }), () => {}) : slices;
    try {
      for await (const slice of sent as AsyncIterable<Uint8Array>) await this.#write(slice);
      this.#end();
    } catch (error) {
      if (this.isGone) return;
      this.abort();
      throw error;
    }
  }

  startStream(code: number, headers: Readonly<Record<string, string>>): ResponseStream {
    this.#start(code, headers, true);
    return {
      write: (chunk) => this.#write(chunk),
      hasRoom: () => !this.isGone && !this.#hasEnded && !this.responder.body.writableNeedDrain,
      end: () => this.#end(),
      destroy: () => this.abort(),
    };
  }

  abort(): void {
    if (this.#hasEnded || this.isGone) return;
    this.isGone = true;
    this.responder.abort();
    this.expire(new Error("The response was broken off"));
  }

  #start(code: number, headers: Readonly<Record<string, string>>, isStream: boolean): void {
    if (this.isGone || this.hasStarted) return;
    this.onAnswer?.(code);
    for (const name in headers) this.setHeader(name, headers[name] as string);
    this.responder.start(code, this.#headers, isStream);
    this.hasStarted = true;
  }

  /** Resolves when there is room for more. */
  async #write(chunk: Uint8Array): Promise<void> {
    const { body } = this.responder;
    this.signal.throwIfAborted();
    // HTTP/2 ends a response that cannot have a body together with its headers.
    if (body.writableEnded || body.write(chunk)) return;
    await abortable(this.signal, (resolve) => {
      body.once("drain", resolve);
      return () => body.off("drain", resolve);
    });
  }

  #end(last?: Uint8Array): void {
    if (this.isGone || this.#hasEnded) return;
    this.#hasEnded = true;
    if (!this.responder.body.writableEnded) this.responder.body.end(last);
    // What nobody has read would keep the request open.
    this.body.resume();
  }
}
