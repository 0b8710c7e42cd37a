// SPDY/3.1 as the Kubernetes streaming protocols use it: streams inside one upgraded connection, either side opening them.
//
// Owns:  the connection and its streams.
// Y1. Frames are handled strictly in order; the only suspension is the header codec and a full stream buffer.
// Y2. Flow-control windows are neither kept nor enforced: the peers of this protocol (moby/spdystream) do not either.
// Y3. A reset and the connection's end cut streams (substream.ts): peers reset a stream as soon as they have sent everything.
// Source: SPDY protocol draft 3.1 §2; facts of the streams in k8s.io/streaming httpstream.
import type { Duplex } from "node:stream";
import { closeGently, send } from "@lenj/base";
import { Substream } from "../substream.js";
import { isControl, readFrames } from "./frames.js";
import { HeaderCodec, type Headers } from "./header-block.js";

const type = { synStream: 1, synReply: 2, rstStream: 3, ping: 6 } as const;
const fin = 1;
const cancel = 5;
const maxChunkBytes = 1024 * 1024;
/** Streams open at a time; one more ends the connection. */
const maxStreams = 10_000;

export class SPDYStream extends Substream {
  constructor(
    readonly session: SPDYSession,
    readonly id: number,
    readonly headers: Headers,
  ) {
    super();
  }

  protected override send(bytes: Buffer): Promise<void> {
    return this.session.sendData(this.id, bytes, false);
  }

  protected override sendEnd(): Promise<void> {
    return this.session.sendData(this.id, Buffer.alloc(0), true);
  }

  protected override release(isEarly: boolean): void {
    this.session.forget(this, isEarly);
  }
}

export interface SPDYSessionOptions {
  readonly role: "client" | "server";
  /** What came with the switch of protocols. */
  readonly head?: Buffer;
  /** Called before anything of the stream is read. */
  readonly onStream?: (stream: SPDYStream) => void;
}

export class SPDYSession {
  /** Resolves when the connection has ended and its streams are cut. */
  readonly closed: Promise<void>;
  readonly #codec = new HeaderCodec();
  readonly #streams = new Map<number, SPDYStream>();
  #nextID: number;
  #sending: Promise<void> = Promise.resolve();

  constructor(
    readonly connection: Duplex,
    options: SPDYSessionOptions,
  ) {
    this.#nextID = options.role === "client" ? 1 : 2;
    if (options.head !== undefined && options.head.length > 0) connection.unshift(options.head);
    connection.on("error", () => connection.destroy());
    this.closed = this.#read(options.onStream)
      .catch(() => undefined)
      .finally(() => this.close());
  }

  async open(headers: Headers): Promise<SPDYStream> {
    const id = this.#nextID;
    this.#nextID += 2;
    const stream = new SPDYStream(this, id, headers);
    this.#streams.set(id, stream);
    await this.#inOrder(async () => {
      const block = await this.#codec.encode(headers);
      const body = Buffer.alloc(10);
      body.writeUInt32BE(id, 0);
      await this.#control(type.synStream, Buffer.concat([body, block]));
    });
    return stream;
  }

  /** Used by streams. Resolves when the connection has taken everything. */
  sendData(id: number, bytes: Buffer, last: boolean): Promise<void> {
    return this.#inOrder(async () => {
      for (let at = 0; at < bytes.length || (last && at === 0); at += maxChunkBytes) {
        const chunk = bytes.subarray(at, at + maxChunkBytes);
        const isLast = last && at + maxChunkBytes >= bytes.length;
        const header = Buffer.alloc(8);
        header.writeUInt32BE(id, 0);
        header.writeUInt32BE((isLast ? fin << 24 : 0) + chunk.length, 4);
        await this.#write(header, chunk);
      }
    });
  }

  /** Called by streams as they are destroyed; `reset` tells the peer. */
  forget(stream: SPDYStream, reset: boolean): void {
    if (!this.#streams.delete(stream.id) || !reset || this.connection.destroyed) return;
    const body = Buffer.alloc(8);
    body.writeUInt32BE(stream.id, 0);
    body.writeUInt32BE(cancel, 4);
    this.#inOrder(() => this.#control(type.rstStream, body)).catch(() => undefined);
  }

  /** Closes the connection after everything sent has been flushed. Further input is discarded. */
  async finish(): Promise<void> {
    await this.#sending.catch(() => undefined);
    for (const stream of this.#streams.values()) stream.discard();
    closeGently(this.connection);
  }

  close(): void {
    for (const stream of this.#streams.values()) stream.cut();
    this.#streams.clear();
    this.connection.destroy();
    this.#codec.close();
  }

  async #read(onStream: SPDYSessionOptions["onStream"]): Promise<void> {
    for await (const { header, body, isWhole } of readFrames(this.connection)) {
      const isLast = isWhole && (header.readUInt8(4) & fin) !== 0;
      if (isControl(header)) await this.#onControl(header, body, isLast, onStream);
      else {
        const stream = this.#streams.get(header.readUInt32BE(0) & 0x7fffffff);
        if (body.length > 0) await stream?.receive(body);
        if (isLast) stream?.receiveEnd();
      }
    }
  }

  async #onControl(header: Buffer, body: Buffer, isLast: boolean, onStream: SPDYSessionOptions["onStream"]): Promise<void> {
    switch (header.readUInt16BE(2)) {
      case type.synStream:
        return this.#onOpened(body, isLast, onStream);
      case type.synReply:
        // Keeps the decompressor in step; the headers say nothing.
        await this.#codec.decode(body.subarray(4));
        if (isLast) this.#streams.get(body.readUInt32BE(0) & 0x7fffffff)?.receiveEnd();
        return;
      case type.rstStream: {
        const id = body.readUInt32BE(0) & 0x7fffffff;
        this.#streams.get(id)?.cut();
        this.#streams.delete(id);
        return;
      }
      case type.ping:
        // Whether the reply can still be sent does not affect incoming data.
        return this.#inOrder(() => this.#control(type.ping, body)).catch(() => undefined);
      default:
        return;
    }
  }

  async #onOpened(body: Buffer, isLast: boolean, onStream: SPDYSessionOptions["onStream"]): Promise<void> {
    const id = body.readUInt32BE(0) & 0x7fffffff;
    if (this.#streams.size >= maxStreams) throw new Error(`SPDY connection has more than ${maxStreams} streams`);
    const stream = new SPDYStream(this, id, await this.#codec.decode(body.subarray(10)));
    this.#streams.set(id, stream);
    await this.#inOrder(async () => {
      const reply = Buffer.alloc(4);
      reply.writeUInt32BE(id, 0);
      await this.#control(type.synReply, Buffer.concat([reply, await this.#codec.encode({})]));
    }).catch(() => undefined);
    if (isLast) stream.receiveEnd();
    onStream?.(stream);
  }

  #control(kind: number, body: Buffer): Promise<void> {
    const header = Buffer.alloc(8);
    header.writeUInt16BE(0x8003, 0);
    header.writeUInt16BE(kind, 2);
    header.writeUInt32BE(body.length, 4);
    return this.#write(header, body);
  }

  #write(header: Buffer, body: Buffer): Promise<void> {
    if (this.connection.destroyed || this.connection.writableEnded) return Promise.reject(new Error("SPDY connection is closed"));
    this.connection.cork();
    this.connection.write(header);
    const sent = send(this.connection, body);
    this.connection.uncork();
    return sent;
  }

  #inOrder(task: () => Promise<void>): Promise<void> {
    const result = this.#sending.then(task, task);
    this.#sending = result.catch(() => undefined);
    return result;
  }
}
