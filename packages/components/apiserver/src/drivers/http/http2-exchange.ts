// One request and answer of HTTP/2.
//
// E1. The signal aborts when the client goes away before the answer is complete, or when the time is over.

import { pipeline, Readable } from "node:stream";
import { createGzip } from "node:zlib";
import { readWhole } from "@lenj/base";
import { asBytes } from "@lenj/base/bytes";
import { unsentBytesMax, type WebStream } from "@lenj/grpc";
import type { ClientCertificate } from "../../auth/ports.js";
import type { Exchange, ResponseStream } from "../../rest/exchange.js";
import { BaseExchange, connectionHeaders, tooLarge } from "./base-exchange.js";
import { slicesOf } from "./slices.js";

/** Whoever is at the other end of a connection. */
export interface WebPeer {
  readonly address: string;
  readonly certificate: ClientCertificate | undefined;
}

const noListener = (): void => {};

export class WebExchange extends BaseExchange implements Exchange {
  readonly #stream: WebStream;
  readonly #peer: WebPeer;
  readonly #answerFields: [name: string, value: string][] = [];
  #hasStarted = false;
  #isGone = false;
  /** As the signal says it; asking that costs more than sending an event does. */
  #isAborted = false;
  #onRoom: (() => void) | undefined;

  constructor(stream: WebStream, peer: WebPeer) {
    super(stream.head.method, stream.head.path, stream.head.fields);
    this.#stream = stream;
    this.#peer = peer;
    stream.onDrain = () => this.#onRoom?.();
    stream.onClose = (isComplete) => {
      if (!isComplete) {
        this.#isGone = true;
        this.expire(new Error("Client closed the request"));
      }
      this.#onRoom?.();
    };
  }

  get remoteAddress(): string {
    return this.#peer.address;
  }

  get clientCertificate(): ClientCertificate | undefined {
    return this.#peer.certificate;
  }

  expire(reason: Error): void {
    this.#isAborted = true;
    this.life.abort(reason);
  }

  get isGone(): boolean {
    return this.#isGone;
  }

  get hasStarted(): boolean {
    return this.#hasStarted;
  }

  header(name: string): string | undefined {
    const { authority, fields } = this.#stream.head;
    if (name === ":authority") return authority;
    let found: string | undefined;
    for (let at = 0; at < fields.length; at += 2) {
      if (fields[at] !== name) continue;
      found = found === undefined ? fields[at + 1] : `${found}, ${fields[at + 1]}`;
    }
    return found;
  }

  headers(): Readonly<Record<string, string | string[] | undefined>> {
    const all: Record<string, string | string[]> = {};
    // A cookie may come in parts (RFC 9113, section 8.2.3).
    for (const [name, values] of this.headerValues) all[name] = values.join(name === "cookie" ? "; " : ", ");
    return all;
  }

  readBody(limitBytes: number): Promise<Buffer> {
    const stream = this.#stream;
    if ((stream.head.contentLength ?? 0) > limitBytes) return Promise.reject(tooLarge(limitBytes));
    if (stream.isRemoteClosed) return Promise.resolve(stream.takeBody());
    return readWhole(this.#bodyPieces(), limitBytes, () => tooLarge(limitBytes));
  }

  async *#bodyPieces(): AsyncGenerator<Buffer> {
    const stream = this.#stream;
    if (this.header("expect")?.toLowerCase() === "100-continue") stream.continue();
    stream.awaitBody();
    for (;;) {
      this.signal.throwIfAborted();
      const isLast = stream.isRemoteClosed;
      const piece = stream.takeBody();
      if (piece.length > 0) yield piece;
      if (isLast) return;
      if (piece.length > 0) continue;
      await new Promise<void>((resolve) => {
        stream.onBody = resolve;
      });
    }
  }

  bodyStream(): NodeJS.ReadableStream {
    return Readable.from(this.#bodyPieces(), { objectMode: false }).on("error", () => {
      // The client has gone, which the signal tells.
    });
  }

  setHeader(name: string, value: string | readonly string[]): void {
    if (this.#hasStarted) return;
    const known = this.#answerFields.findIndex((field) => field[0] === name);
    if (known >= 0) this.#answerFields.splice(known, 1);
    for (const one of typeof value === "string" ? [value] : value) this.#answerFields.push([name, one]);
  }

  send(code: number, headers: Readonly<Record<string, string>>, body: Uint8Array | readonly Uint8Array[] | string): Promise<void> {
    if (this.#isGone) return Promise.resolve();
    const bytes = typeof body === "string" ? Buffer.from(body) : body instanceof Uint8Array ? asBytes(body) : joined(body);
    const hasBody = code !== 304 && code !== 204;
    this.#start(code, hasBody ? { ...headers, "content-length": String(bytes.length) } : headers);
    if (this.method === "HEAD" || !hasBody) this.#stream.end();
    else this.#stream.end(bytes);
    return Promise.resolve();
  }

  async sendPieces(
    code: number,
    headers: Readonly<Record<string, string>>,
    pieces: Iterable<Uint8Array>,
    isCompressed: boolean,
  ): Promise<void> {
    if (this.#isGone) return;
    this.#start(code, headers);
    if (this.method === "HEAD") return this.#stream.end();
    const slices = slicesOf(pieces, isCompressed ? undefined : unsentBytesMax);
    // A failure destroys the last stream, so the loop throws it.
    const sent = isCompressed ? pipeline(Readable.from(slices, { objectMode: false }), createGzip({ level: 1 }), noListener) : slices;
    for await (const slice of sent as AsyncIterable<Uint8Array>) {
      await this.#write(slice);
      if (this.#isGone) return;
    }
    this.#stream.end();
  }

  startStream(code: number, headers: Readonly<Record<string, string>>): ResponseStream {
    this.#start(code, headers);
    return {
      write: (chunk) => {
        if (this.#isAborted) this.signal.throwIfAborted();
        return this.#write(chunk);
      },
      hasRoom: () => !this.#stream.isOver && !this.#stream.needsDrain,
      end: () => this.#stream.end(),
      destroy: () => this.abort(),
    };
  }

  /** Breaks the answer off. */
  abort(): void {
    this.#stream.reset();
  }

  /** Resolves when there is room for more, or nobody to get it. */
  #write(chunk: Uint8Array): Promise<void> {
    if (this.#stream.write(asBytes(chunk))) return written;
    return new Promise((resolve) => {
      this.#onRoom = resolve;
    });
  }

  #start(code: number, headers: Readonly<Record<string, string>>): void {
    this.onAnswer?.(code);
    for (const name of Object.keys(headers)) if (!connectionHeaders.has(name)) this.setHeader(name, headers[name] as string);
    this.setHeader("date", httpDate());
    this.#hasStarted = true;
    this.#stream.respond(code, this.#answerFields);
  }
}

const written = Promise.resolve();

const joined = (pieces: readonly Uint8Array[]): Buffer => (pieces.length === 1 ? asBytes(pieces[0] as Uint8Array) : Buffer.concat(pieces));

let dateSecond = 0;
let dateText = "";

/** The date as HTTP writes it, made once a second. */
function httpDate(): string {
  const second = Math.floor(Date.now() / 1_000);
  if (second !== dateSecond) [dateSecond, dateText] = [second, new Date(second * 1_000).toUTCString()];
  return dateText;
}
