// One HTTP/2 connection as its client (RFC 9113): streams of gRPC that this process opened, and what the server says to them.
//
// Owns:  the socket, from the first packet to the last, and the streams on it.
// Not:   connecting again, which is the owner's; what messages mean (its streams).
// K1. Every stream hears exactly once that it is over, whoever ended it.
// K2. What is written before the server has answered waits in memory.
// K3. A server that says nothing, to a PING neither, is given up. Without streams nobody asks.

import type { Socket } from "node:net";
import type { Timer } from "@lenj/base";
import type { ConnectionOptions } from "../../../client-port.js";
import type { RpcStatus } from "../../../port.js";
import { grpcStatus } from "../../../status.js";
import { ControlFrames } from "../control-frames.js";
import { FrameReader, type FrameSink } from "../frame-reader.js";
import {
  ConnectionError,
  endOfContent,
  errorCode,
  flag,
  frameType,
  preface,
  setting,
  startOfContent,
  uint16,
  uint31,
  uint32,
} from "../frames.js";
import { HeaderBlocks } from "../header-blocks.js";
import { HpackDecoder } from "../hpack/decoder.js";
import { headerTableBytes, streamWindowBytes } from "../limits.js";
import { Output } from "../output.js";
import { ReceiveRoom, type ReceiveSide } from "../receive-room.js";
import { Sender, type SendSide } from "../sender.js";
import { applySettings } from "../settings.js";
import { StatusError } from "../status.js";
import { connectTo } from "./connect.js";
import type { ResponseHead } from "./response-head.js";

export interface ClientConnectionOptions extends ConnectionOptions {
  /** Default: the largest that HTTP/2 allows. */
  readonly streamIDMax?: number;
}

export interface ClientSide extends SendSide, ReceiveSide {
  readonly head: ResponseHead;
  /** Throws StatusError for what cannot be understood. */
  onPayload(bytes: Buffer, start: number, end: number): void;
  /** `isUnseen`: no server has looked at it. */
  onOver(status: RpcStatus, isUnseen: boolean): void;
}

const alivePing = Buffer.from("alive  ?");

export class ClientConnection implements FrameSink {
  readonly sender: Sender;
  readonly room: ReceiveRoom;
  readonly #socket: Socket;
  readonly #output: Output;
  readonly #control: ControlFrames;
  readonly #frames = new FrameReader("server");
  readonly #headers = new HpackDecoder(headerTableBytes);
  readonly #streams = new Map<number, ClientSide>();
  readonly #blocks = new HeaderBlocks((id, isLast, _, bytes, start, end) => this.#onBlock(id, bytes, start, end, isLast));
  #timer: Timer;
  #heardMs: number;
  #isAsked = false;
  #hasSettings = false;
  #isConnected = false;
  #isFlushScheduled = false;
  #nextID = 1;
  #streamsMax = Number.POSITIVE_INFINITY;
  #isLeaving = false;
  #isClosed = false;
  #isRefused = false;

  constructor(readonly options: ClientConnectionOptions) {
    const { clock, connectTimeoutMs, tls, target } = options;
    this.#socket = connectTo(target, tls, (bytes) => this.#onBytes(bytes));
    this.#output = new Output(this.#socket);
    this.sender = new Sender(this.#output);
    this.#control = new ControlFrames(this.#output, () => this.flushSoon());
    this.room = new ReceiveRoom(this.#control);
    this.#heardMs = clock.monotonicMs();
    this.#timer = clock.after(connectTimeoutMs, () => this.#fail(grpcStatus.UNAVAILABLE, `no response from ${target}`));
    this.#output.payload(preface);
    this.#control.settings([
      [setting.enablePush, 0],
      [setting.initialWindowSize, streamWindowBytes],
    ]);
    this.room.open();
    this.#socket.on(tls === undefined ? "connect" : "secureConnect", () => {
      this.#isConnected = true;
    });
    this.#socket.on("error", (error: NodeJS.ErrnoException) => this.#onSocketError(error));
    this.#socket.on("end", () => this.#fail(grpcStatus.UNAVAILABLE, "connection closed"));
    this.#socket.on("close", () => this.#fail(grpcStatus.UNAVAILABLE, "connection closed"));
    this.#socket.on("drain", () => {
      this.sender.pump();
      this.flush();
    });
  }

  /** It is over because nobody listens at the target. */
  get isRefused(): boolean {
    return this.#isRefused;
  }

  /** Somebody answered at the target, whatever came later. */
  get wasConnected(): boolean {
    return this.#isConnected;
  }

  /** No new streams: it is over, or the server wants to go. */
  get isLeaving(): boolean {
    return this.#isLeaving || this.#isClosed;
  }

  /** As many streams as the server takes. */
  get isFull(): boolean {
    return this.#streams.size >= this.#streamsMax;
  }

  /** Given to the socket, or about to be, and not yet taken by the system. */
  get pendingBytes(): number {
    return this.#output.pendingBytes;
  }

  /** For a stream that is opened next. */
  takeID(): number {
    const id = this.#nextID;
    this.#nextID += 2;
    return id;
  }

  /** `block` is the request's header block; `isWhole`: nothing follows it. */
  open(side: ClientSide, block: Buffer, isWhole = false): void {
    if (this.#streams.size === 0) this.#heardMs = this.options.clock.monotonicMs();
    this.#streams.set(side.id, side);
    // RFC 9113, 5.1.1: a client that runs out of stream identifiers opens a new connection.
    if (this.#nextID > (this.options.streamIDMax ?? 2 ** 31 - 1)) this.#isLeaving = true;
    if (isWhole) this.sender.last(side, block);
    else this.sender.headers(side, block);
  }

  /** Ends a stream whose answer nobody wants any more. */
  cancel(side: ClientSide, status: RpcStatus): void {
    if (!this.#streams.has(side.id)) return;
    this.#control.reset(side.id, errorCode.cancel);
    this.#over(side, status, false);
  }

  flush(): void {
    if (!this.#isClosed) this.#output.flush();
  }

  /** With what all sockets that have news now cause: one write for many requests. */
  flushSoon(): void {
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    setImmediate(() => {
      this.#isFlushScheduled = false;
      this.flush();
    });
  }

  /** Takes no new streams, and closes when those under way have ended. */
  leave(): void {
    this.#isLeaving = true;
    this.#leaveWhenDone();
  }

  close(): void {
    this.#fail(grpcStatus.CANCELLED, "closed");
  }

  onFrame(type: number, flags: number, id: number, bytes: Buffer, start: number, end: number): boolean {
    this.#blocks.admit(type, id);
    if (!this.#hasSettings && type !== frameType.settings)
      throw new ConnectionError(errorCode.protocolError, "First frame is not SETTINGS");
    switch (type) {
      case frameType.data:
        this.#onData(flags, id, bytes, start, end);
        break;
      case frameType.headers:
        this.#blocks.onHeaders(flags, id, bytes, start, end);
        break;
      case frameType.continuation:
        this.#blocks.onContinuation(flags, bytes, start, end);
        break;
      case frameType.settings:
        this.#onSettings(flags, bytes, start, end);
        break;
      case frameType.windowUpdate:
        this.#onWindowUpdate(id, bytes, start, end);
        break;
      case frameType.ping:
        if ((flags & flag.ack) === 0) this.#control.ping(flag.ack, bytes.subarray(start, end));
        break;
      case frameType.rstStream:
        this.#onReset(id, bytes, start, end);
        break;
      case frameType.goAway:
        this.#onGoAway(bytes, start, end);
        break;
      case frameType.pushPromise:
        throw new ConnectionError(errorCode.protocolError, "PUSH_PROMISE although push is disabled");
      default:
      // Section 5.5: unknown types are ignored; PRIORITY is a server's to read.
    }
    return !this.#isClosed;
  }

  #onBytes(chunk: Buffer): void {
    if (this.#isClosed) return;
    this.#heardMs = this.options.clock.monotonicMs();
    this.#isAsked = false;
    try {
      this.#frames.read(chunk, this);
    } catch (error) {
      // Who has not even begun to speak HTTP/2 is no server of ours.
      this.#fail(this.#hasSettings ? grpcStatus.INTERNAL : grpcStatus.UNAVAILABLE, (error as Error).message);
    }
    this.flush();
  }

  #onData(flags: number, id: number, bytes: Buffer, from: number, until: number): void {
    const start = startOfContent(flags, from);
    const end = endOfContent(flags, bytes, from, until);
    this.room.onData(until - from);
    const side = this.#streams.get(id);
    // What was under way when the stream was cancelled.
    if (side === undefined) return;
    side.receiveWindow -= until - from;
    if (side.receiveWindow < 0) throw new ConnectionError(errorCode.flowControlError, "DATA exceeds the flow control window");
    try {
      side.onPayload(bytes, start, end);
    } catch (error) {
      if (!(error instanceof StatusError)) throw error;
      this.cancel(side, error);
    }
    if (!this.#streams.has(id)) return;
    if ((flags & flag.endStream) !== 0) this.#over(side, side.head.status(), false);
    else this.room.topUp(side);
  }

  #onBlock(id: number, bytes: Buffer, start: number, end: number, isLast: boolean): void {
    const side = this.#streams.get(id);
    // Decoded all the same: the compression state is the connection's.
    this.#headers.decode(bytes, start, end, (name, value) => side?.head.add(name, value));
    if (isLast && side !== undefined) this.#over(side, side.head.status(), false);
  }

  #onSettings(flags: number, bytes: Buffer, start: number, end: number): void {
    if ((flags & flag.ack) !== 0) return;
    if ((end - start) % 6 !== 0) throw new ConnectionError(errorCode.frameSizeError, "SETTINGS length is not a multiple of six");
    for (let at = start; at < end; at += 6)
      if (uint16(bytes, at) === setting.maxConcurrentStreams) this.#streamsMax = uint32(bytes, at + 2);
    applySettings(bytes, start, end, this.sender, this.#streams.values());
    this.#control.settingsAck();
    if (this.#hasSettings) return;
    this.#hasSettings = true;
    this.#timer.cancel();
    this.#watchLife();
  }

  #onWindowUpdate(id: number, bytes: Buffer, start: number, end: number): void {
    const increment = end - start === 4 ? uint31(bytes, start) : 0;
    if (increment === 0) throw new ConnectionError(errorCode.protocolError, "WINDOW_UPDATE of zero");
    const side = this.#streams.get(id);
    if (id === 0) this.sender.onConnectionWindow(increment);
    else if (side !== undefined && !this.sender.onStreamWindow(side, increment))
      throw new ConnectionError(errorCode.flowControlError, "Stream window is above 2^31-1");
  }

  #onReset(id: number, bytes: Buffer, start: number, end: number): void {
    const side = this.#streams.get(id);
    if (side === undefined) return;
    const code = end - start === 4 ? uint32(bytes, start) : errorCode.internalError;
    const status = code === errorCode.cancel ? grpcStatus.CANCELLED : grpcStatus.UNAVAILABLE;
    this.#over(side, { code: status, details: `stream was reset with code ${code}` }, code === errorCode.refusedStream);
  }

  /** Streams that the server has seen end by themselves. */
  #onGoAway(bytes: Buffer, start: number, end: number): void {
    const lastID = end - start < 8 ? 0 : uint31(bytes, start);
    for (const side of [...this.#streams.values()])
      if (side.id > lastID) this.#over(side, { code: grpcStatus.UNAVAILABLE, details: "server is going away" }, true);
    this.leave();
  }

  #onSocketError({ message, code }: NodeJS.ErrnoException): void {
    this.#isRefused = code === "ECONNREFUSED";
    this.#fail(grpcStatus.UNAVAILABLE, message);
  }

  #watchLife(): void {
    const { clock, keepAlive, target } = this.options;
    if (this.#streams.size === 0) this.#heardMs = clock.monotonicMs();
    const silentMs = clock.monotonicMs() - this.#heardMs;
    if (silentMs >= keepAlive.timeMs && this.#isAsked) {
      this.#fail(grpcStatus.UNAVAILABLE, `no ping response from ${target}`);
      return;
    }
    if (silentMs >= keepAlive.timeMs) {
      this.#isAsked = true;
      this.#control.ping(flag.none, alivePing);
    }
    this.#timer = clock.after(this.#isAsked ? keepAlive.timeoutMs : keepAlive.timeMs - silentMs, () => this.#watchLife());
  }

  #over(side: ClientSide, status: RpcStatus, isUnseen: boolean): void {
    if (!this.#streams.delete(side.id)) return;
    this.sender.drop(side);
    this.room.forget(side);
    side.onOver(status, isUnseen);
    this.#leaveWhenDone();
  }

  #leaveWhenDone(): void {
    if (this.#isLeaving && this.#streams.size === 0) this.close();
  }

  #fail(code: number, details: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#timer.cancel();
    this.#output.flush();
    this.#socket.destroy();
    const streams = [...this.#streams.values()];
    this.#streams.clear();
    for (const side of streams) {
      this.sender.drop(side);
      side.onOver({ code, details }, !this.#isConnected);
    }
  }
}
