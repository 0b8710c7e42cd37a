// Numbered byte streams over one WebSocket: each message is a channel's number and bytes, in the base64 forms a digit and base64 text.
//
// H1. Messages for unopened channels are dropped, as upstream.
// H2. A reader that is behind pauses the socket, and a client that is behind makes writes wait.
// Source: k8s.io/streaming httpstream/wsstream, KEP-4006.
import type { RawData, WebSocket } from "ws";
import { Substream } from "../substream.js";

/** v5: says that the channel in its one byte of content has ended. */
const closeSignal = 255;

export class WebSocketChannel extends Substream {
  constructor(
    private readonly channels: WebSocketChannels,
    readonly number: number,
  ) {
    super();
  }

  protected override send(bytes: Buffer): Promise<void> {
    return this.channels.send(this.number, bytes);
  }

  protected override async sendEnd(): Promise<void> {
    // Only clients can signal the end of a channel, and only of one that they write to.
  }

  protected override release(): void {
    // The channel's number stays taken for as long as the socket lives.
  }
}

export class WebSocketChannels {
  /** Resolves when the socket is closed and the channels are cut. */
  readonly closed: Promise<void>;
  readonly #isText: boolean;
  readonly #open = new Map<number, WebSocketChannel>();
  #full = 0;

  /** To be made as soon as the handshake is complete. Channels are opened in the same turn. */
  constructor(
    readonly socket: WebSocket,
    readonly protocol: string,
  ) {
    this.#isText = protocol.includes("base64");
    socket.on("message", (data) => this.#onMessage(bytesOf(data)));
    this.closed = new Promise((resolve) =>
      socket.once("close", () => {
        for (const channel of this.#open.values()) channel.cut();
        resolve();
      }),
    );
  }

  open(number: number): WebSocketChannel {
    const channel = new WebSocketChannel(this, number);
    this.#open.set(number, channel);
    return channel;
  }

  /** Resolves when the connection has taken the message; also an empty one is sent. */
  send(number: number, bytes: Buffer): Promise<void> {
    const message = this.#isText ? `${number}${bytes.toString("base64")}` : Buffer.concat([Buffer.of(number), bytes]);
    return new Promise((resolve, reject) => this.socket.send(message, (error) => (error ? reject(error) : resolve())));
  }

  /** Sends the close frame after all pending data. Further input is discarded. */
  finish(): void {
    for (const channel of this.#open.values()) channel.discard();
    this.socket.close(1000);
  }

  #onMessage(message: Buffer): void {
    const [first] = message;
    if (first === undefined) return;
    if (first === closeSignal && this.protocol.startsWith("v5.")) {
      this.#open.get(message[1] ?? closeSignal)?.receiveEnd();
      return;
    }
    const channel = this.#open.get(this.#isText ? first - 0x30 : first);
    const bytes = message.subarray(1);
    const room = channel?.receive(this.#isText ? Buffer.from(bytes.toString("latin1"), "base64") : bytes);
    if (room === undefined) return;
    this.#full += 1;
    this.socket.pause();
    void room.then(() => {
      this.#full -= 1;
      if (this.#full === 0) this.socket.resume();
    });
  }
}

export function bytesOf(data: RawData): Buffer {
  return Array.isArray(data) ? Buffer.concat(data) : Buffer.isBuffer(data) ? data : Buffer.from(data);
}
