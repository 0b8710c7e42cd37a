// One direction of an HTTP/1 connection: finds the boundaries of its messages, and passes their bytes on.
//
// D1. Bytes that arrived together leave together, because simple servers read a request with one call.
// D2. From the first bytes that are not HTTP/1, everything passes unread.
import type { Socket } from "node:net";
import { receive, send } from "@lenj/base";
import { type BodyLength, type Head, type Kind, parseHead } from "../http1-heads.js";

const lineBytesMax = 2 ** 16;

interface Piece {
  readonly bytes: Buffer;
  /** False for the framing and the trailers of a chunked body. */
  readonly isContent: boolean;
}

export class Direction {
  /** D2 */
  isOpaque = false;
  readonly #chunks: AsyncIterator<Buffer>;
  #unread: Buffer = Buffer.alloc(0);
  readonly #unsent: Uint8Array[] = [];

  constructor(
    from: Socket,
    readonly to: () => Promise<Socket>,
  ) {
    this.#chunks = receive(from);
  }

  /** False at the end of the connection. */
  async hasBytes(): Promise<boolean> {
    return this.#unread.length > 0 || (await this.#readMore());
  }

  /** Undefined at the end of the connection, or of HTTP/1 on it. */
  async readHead(kind: Kind): Promise<Head | undefined> {
    while ((await this.hasBytes()) && !this.isOpaque) {
      // Some clients send an empty line after a body.
      if (kind === "request" && "\r\n".includes(this.#unread.toString("latin1", 0, 1))) {
        this.write(this.#take(1));
        continue;
      }
      const head = parseHead(this.#unread, kind);
      if (typeof head === "object") return { ...head, raw: this.#take(head.raw.length) };
      if (head === "other" || !(await this.#readMore())) break;
    }
    return undefined;
  }

  /** A body that is cut off or malformed ends early, and makes the direction opaque. */
  async *readBody(length: BodyLength): AsyncGenerator<Piece> {
    if (length !== "chunked") return yield* this.#readContent(length);
    for (let size = 1; size > 0 && !this.isOpaque;) {
      const line = await this.#readLine();
      yield line;
      size = Number.parseInt(line.bytes.toString("latin1"), 16);
      if (!(size >= 0)) this.isOpaque = true;
      if (!(size > 0)) break;
      yield* this.#readContent(size);
      yield await this.#readLine();
    }
    for (let isLast = false; !isLast && !this.isOpaque;) {
      const trailer = await this.#readLine();
      yield trailer;
      isLast = trailer.bytes.toString("latin1").trim() === "";
    }
  }

  /** D1. The bytes leave with `flush`, or before the next wait for input. */
  write(bytes: Uint8Array): void {
    if (bytes.length > 0) this.#unsent.push(bytes);
  }

  async flush(): Promise<void> {
    if (this.#unsent.length > 0) await send(await this.to(), Buffer.concat(this.#unsent.splice(0)));
  }

  async passRest(): Promise<void> {
    for await (const { bytes } of this.#readContent(Number.POSITIVE_INFINITY)) this.write(bytes);
    (await this.to()).end();
  }

  async *#readContent(length: number): AsyncGenerator<Piece> {
    let left = length;
    while (left > 0 && (await this.hasBytes())) {
      const bytes = this.#take(left);
      left -= bytes.length;
      yield { bytes, isContent: true };
    }
    if (left > 0 && Number.isFinite(length)) this.isOpaque = true;
  }

  async #readLine(): Promise<Piece> {
    while (!this.#unread.includes("\n") && !this.isOpaque) this.isOpaque = this.#unread.length > lineBytesMax || !(await this.#readMore());
    return { bytes: this.#take(this.#unread.indexOf("\n") + 1), isContent: false };
  }

  #take(count: number): Buffer {
    const taken = this.#unread.subarray(0, count);
    this.#unread = this.#unread.subarray(taken.length);
    return taken;
  }

  async #readMore(): Promise<boolean> {
    await this.flush();
    const { done, value } = await this.#chunks.next();
    if (done !== true) this.#unread = this.#unread.length === 0 ? value : Buffer.concat([this.#unread, value]);
    return done !== true;
  }
}
