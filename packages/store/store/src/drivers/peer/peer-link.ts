// The way to one peer: a long-lived stream of message batches, and single calls beside it.
//
// P1. Messages of one event-loop turn leave as one frame, or as several if they are large: the peer refuses a frame above its limit.
// P2. A broken stream is made anew after a pause that grows; what was on it, and what does not fit, is lost: raft repeats.
// P3. Messages take the stream that the peer has opened, if there is one: a server of grpc-js receives only 64 KiB per round trip.
//     This member's own stream still decides whether the peer counts as connected.
import type { Clock, Logger, Timer } from "@lenj/base";
import {
  BatchQueue,
  type ClientCallStream,
  type ClientTLS,
  type Connection,
  openClientStream,
  type RpcServerStream,
  type RpcStatus,
} from "@lenj/grpc";
import { type Hello, type PeerClient, PeerService } from "@lenj/proto/raft";
import type { Message } from "@lenj/raft";
import { decodeFrame, encodeBatch, encodeHello, type ReceivedFrame } from "./frame-codec.js";
import { keepAlive, longestConnectTimeoutMs, peerClientOf, peerConnection } from "./peer-client.js";
import type { PeerCount } from "./peer-counts.js";

const firstPauseMs = 50;
const longestPauseMs = 1_000;
/** Bytes of waiting messages past which a peer counts as stuck. */
const unsentBytesMax = 64 * 1024 * 1024;
/** A frame takes no further message past this many bytes of entries. */
const frameBytesMax = 4 * 1024 * 1024;
const firstConnectTimeoutMs = 5_000;
/** Failures to connect are logged once they have lasted this long, and then at most once per `failureReportMs`. */
const firstFailureReportMs = 5_000;
const failureReportMs = 30_000;
export const peerMessageBytesMax = 64 * 1024 * 1024;
export const callTimeoutMs = 5_000;
/** Tells a member that it is none any more. */
export const removedReason = "the member has been permanently removed from the cluster";

export type ReplyStream = RpcServerStream<Buffer>;

export interface PeerLinkOptions {
  readonly peerID: bigint;
  readonly target: string;
  /** Asked for at each connection, so that renewed certificates count. Undefined: plain. */
  readonly tls: () => ClientTLS | undefined;
  /** What it says first, at each connection. */
  readonly hello: () => Omit<Hello, "protocolVersion">;
  readonly count: PeerCount;
  readonly clock: Clock;
  /** For the timeouts of the connection. */
  readonly timeoutClock: Clock;
  readonly logger: Logger;
  readonly onFrame: (frame: ReceivedFrame) => void;
  readonly onUnreachable: () => void;
  /** Nobody listens at the peer's address any more. Said once for each connection that was lost. */
  readonly onGone: () => void;
  /** The peer says that this member was removed from the cluster. */
  readonly onRemoved: () => void;
}

export class PeerLink {
  readonly #calls: Connection;
  #stream: ClientCallStream | undefined;
  #connectedMs: number | undefined;
  /** A connection was lost, and why is not known. */
  #isInDoubt = false;
  #pauseMs = firstPauseMs;
  #connectTimeoutMs = firstConnectTimeoutMs;
  #nextReportMs: number | undefined;
  #retry: Timer | undefined;
  #closed = false;
  #replies: ReplyStream | undefined;
  readonly #queue = new BatchQueue<Message>({
    batchBytesMax: frameBytesMax,
    isBusy: () => (this.#replies ?? this.#stream)?.needsDrain === true,
    send: (messages) => this.#write(this.#replies ?? this.#stream, encodeBatch(messages)),
  });

  constructor(readonly options: PeerLinkOptions) {
    this.#calls = peerConnection(options.target, options.tls, options.timeoutClock);
    this.#connect();
  }

  /** For one call beside the stream. */
  get client(): PeerClient {
    return peerClientOf(this.#calls);
  }

  /** When the peer last accepted this stream, on the clock; undefined while it has not. */
  get connectedMs(): number | undefined {
    return this.#connectedMs;
  }

  send(message: Message): void {
    const { count, clock, onUnreachable } = this.options;
    if (this.#stream === undefined || this.#connectedMs === undefined || this.#queue.waitingBytes > unsentBytesMax) {
      count.sendFailures += 1;
      onUnreachable();
      return;
    }
    if (message.type === "heartbeat") count.onHeartbeatSent(clock.monotonicMs());
    this.#queue.push(message, "entries" in message ? message.entries.reduce((sum, { data }) => sum + data.length, 0) : 0);
  }

  /** The newest stream counts: the peer has given up any earlier one. */
  adopt(stream: ReplyStream): void {
    this.#replies = stream;
    stream.onDrain = () => this.#queue.flush();
    stream.onClose = () => {
      if (this.#replies === stream) this.#replies = undefined;
      this.#queue.flush();
    };
    this.#queue.flush();
  }

  close(): void {
    this.#closed = true;
    this.options.count.isConnected = false;
    this.#retry?.cancel();
    this.#stream?.close();
    this.#calls.close();
  }

  #write(stream: ClientCallStream | ReplyStream | undefined, frame: Buffer): void {
    this.options.count.sentBytes += frame.length;
    stream?.write(frame);
  }

  #connect(): void {
    if (this.#closed) return;
    const { target, hello, logger } = this.options;
    let tls: ClientTLS | undefined;
    try {
      tls = this.options.tls();
    } catch (error) {
      logger.error("Cannot read the peer certificates", { error });
      this.#connectLater();
      return;
    }
    const stream = openClientStream({
      clock: this.options.timeoutClock,
      connectTimeoutMs: this.#connectTimeoutMs,
      target,
      tls,
      keepAlive,
      path: PeerService.exchange.path,
      receiveBytesMax: peerMessageBytesMax,
      onMessage: (bytes) => {
        if (this.#connectedMs === undefined) this.#onAccepted();
        this.#receive(bytes);
      },
      onClose: (status) => this.#onOver(status),
    });
    this.#stream = stream;
    stream.onDrain = () => this.#queue.flush();
    this.#write(stream, encodeHello({ ...hello(), protocolVersion: 2 }));
  }

  #onAccepted(): void {
    const { count, clock, logger, peerID } = this.options;
    logger.info("Connected to peer", { peer: peerID });
    count.onConnection(true);
    this.#connectedMs = clock.monotonicMs();
    this.#pauseMs = firstPauseMs;
    this.#connectTimeoutMs = firstConnectTimeoutMs;
    this.#nextReportMs = undefined;
  }

  #receive(bytes: Buffer): void {
    let frame: ReceivedFrame;
    try {
      frame = decodeFrame(bytes);
    } catch (error) {
      this.options.logger.warn("Refused peer", { peer: this.options.peerID, error });
      this.#stream?.close();
      return;
    }
    this.options.onFrame(frame);
  }

  #onOver({ details }: RpcStatus): void {
    const isRefused = this.#stream?.isRefused === true;
    const wasConnected = this.#connectedMs !== undefined;
    this.#stream = undefined;
    this.#connectedMs = undefined;
    this.#queue.clear();
    this.options.count.onConnection(false);
    this.options.onUnreachable();
    if (this.#closed) return;
    if (wasConnected) this.options.logger.warn("Lost peer", { peer: this.options.peerID, reason: details });
    else this.#onConnectFailed(details);
    if (this.#isInDoubt && isRefused) this.options.onGone();
    this.#isInDoubt = wasConnected || (this.#isInDoubt && !isRefused);
    if (details === removedReason) this.options.onRemoved();
    else this.#connectLater();
  }

  #onConnectFailed(reason: string): void {
    const { clock, logger, peerID, target } = this.options;
    // A peer with very little CPU may need longer for the handshake, and each new attempt adds to its work.
    this.#connectTimeoutMs = Math.min(longestConnectTimeoutMs, this.#connectTimeoutMs * 2);
    this.#nextReportMs ??= clock.monotonicMs() + firstFailureReportMs;
    if (clock.monotonicMs() < this.#nextReportMs) return;
    this.#nextReportMs = clock.monotonicMs() + failureReportMs;
    logger.warn("Cannot connect to peer", { peer: peerID, address: target, reason });
  }

  #connectLater(): void {
    this.#retry = this.options.clock.after(this.#pauseMs, () => this.#connect());
    this.#pauseMs = Math.min(longestPauseMs, this.#pauseMs * 2);
  }
}
