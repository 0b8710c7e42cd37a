// One call: from a request's headers to its trailers.
//
// C1. `#isOver` turns true once, whoever ends the call; then `onDone` and `onClose` run, and nothing of the handler reaches the wire.
// C2. What a handler or codec throws ends its own call and nothing else.

import type { RpcCall, RpcDriverOptions, RpcDuplexStream, RpcFields, RpcMetadata, RpcMethod, RpcPeer, RpcStatus } from "../../port.js";
import { grpcStatus } from "../../status.js";
import { streamQueueBytesHigh, streamWindowBytes } from "./limits.js";
import { MessageReader, type MessageSink, readWhole } from "./message-reader.js";
import type { RequestHead } from "./request-head.js";
import { SendSide } from "./sender.js";
import type { ServerStream, StreamHost } from "./server-stream.js";
import { answerHeadersBlock, okTrailersBlock, StatusError, trailersBlock, trailersOnlyBlock } from "./status.js";

export interface LeanMethod {
  readonly definition: RpcMethod;
  /** A UnaryHandler, ServerStreamHandler or DuplexHandler, as the definition says. */
  readonly handler: (first: unknown, second: unknown) => unknown;
}

/** What a call needs to know beside its connection. */
export interface LeanCall {
  readonly head: RequestHead;
  readonly method: LeanMethod;
  readonly options: RpcDriverOptions;
}

const nothing = (): void => {};
const okStatus: RpcStatus = { code: grpcStatus.OK, details: "" };

export class LeanStream extends SendSide implements RpcDuplexStream<unknown, unknown>, MessageSink, ServerStream {
  onDrain: () => void = nothing;
  onClose: () => void = nothing;
  onMessage: (message: unknown) => void = nothing;
  onHalfClose: () => void = nothing;
  receiveWindow = streamWindowBytes;
  isRemoteClosed = false;
  /** On the host's clock; undefined: none. */
  deadlineMs: number | undefined;
  #isPaused = false;
  #isOver = false;
  #isCancelled = false;
  #receivedBytes = 0;
  #heldBytes = 0;
  #reader: MessageReader | undefined;
  #request: Buffer | undefined;
  #abort: AbortController | undefined;
  readonly #startedMs: number;

  constructor(
    id: number,
    private readonly call: LeanCall,
    private readonly host: StreamHost,
  ) {
    super(id, host.sender.initialStreamWindow);
    this.#startedMs = call.options.onDone === undefined ? 0 : host.nowMs();
  }

  get head(): RequestHead {
    return this.call.head;
  }

  get path(): string {
    return this.head.path;
  }

  get metadata(): RpcMetadata {
    return this.head;
  }

  get peer(): RpcPeer {
    return this.host.peer;
  }

  get signal(): AbortSignal {
    this.#abort ??= new AbortController();
    if (this.#isCancelled) this.#abort.abort();
    return this.#abort.signal;
  }

  get receiveBytesMax(): number {
    return this.call.options.receiveBytesMax;
  }

  get isGzip(): boolean {
    return this.head.isGzip;
  }

  get needsDrain(): boolean {
    return this.waitingBytes >= streamQueueBytesHigh;
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  get wantsMore(): boolean {
    return !this.#isPaused && !this.isRemoteClosed && !this.#isOver;
  }

  /** The headers have come: calls whose client streams begin now, others when their one message has come. */
  start(): void {
    if (!this.call.method.definition.requestStream) return;
    try {
      this.#refuseOrRun(() => this.call.method.handler(this, undefined));
    } catch (error) {
      this.fail(error);
    }
  }

  /** False: the payload does not fit what the headers declared. */
  onPayload(bytes: Buffer, start: number, end: number, isLast: boolean): boolean {
    const { contentLength } = this.head;
    if (contentLength !== undefined) {
      this.#receivedBytes += end - start;
      if (this.#receivedBytes > contentLength || (isLast && this.#receivedBytes < contentLength)) return false;
    }
    this.isRemoteClosed = isLast;
    if (!this.#isOver && start < end) this.#read(bytes, start, end);
    if (isLast && !this.#isOver) this.#onRemoteEnd();
    return true;
  }

  #onRemoteEnd(): void {
    if (this.#heldBytes > 0) this.fail(new StatusError(grpcStatus.INTERNAL, "unexpected EOF"));
    else if (this.call.method.definition.requestStream) this.#guard(() => this.onHalfClose());
    else if (this.#request === undefined) {
      // The same words as grpc-js, and the code that gRPC's specification has for a wrong number of requests.
      const kind = this.call.method.definition.responseStream ? "server streaming" : "unary";
      this.fail(new StatusError(grpcStatus.UNIMPLEMENTED, `Received no request message for ${kind} method ${this.path}`));
    } else this.#run(this.#request);
  }

  onMessageBytes(bytes: Buffer): boolean {
    const { definition } = this.call.method;
    if (definition.requestStream) {
      this.#guard(() => this.onMessage(this.#deserialize(bytes)));
    } else if (this.#request === undefined) {
      this.#request = bytes;
    } else {
      const kind = definition.responseStream ? "server streaming" : "unary";
      this.fail(new StatusError(grpcStatus.UNIMPLEMENTED, `Received a second request message for ${kind} method ${this.path}`));
    }
    return !this.#isOver;
  }

  sendHeaders(fields: RpcFields): void {
    if (this.#isOver || this.hasSentHeaders) return;
    this.host.sender.headers(this, answerHeadersBlock(fields));
    this.host.onOutput();
  }

  write(message: unknown): boolean {
    if (this.#isOver) return true;
    try {
      this.host.sender.message(this, this.#serialize(message));
    } catch (error) {
      this.fail(error);
    }
    this.host.onOutput();
    return this.#isOver || !this.needsDrain;
  }

  end(): void {
    this.#finish(okStatus);
  }

  fail(error: unknown): void {
    if (this.#isOver) return;
    this.#finish(error instanceof StatusError ? error : this.#statusOf(error));
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.host.room.topUp(this);
  }

  onRoom(): void {
    if (!this.#isOver) this.#guard(() => this.onDrain());
  }

  onLastSent(): void {
    this.host.onStreamSent(this);
  }

  /** The client has reset the stream, or the connection has ended. Nothing is sent any more. */
  cancel(): void {
    this.#isCancelled = true;
    this.host.sender.drop(this);
    this.#hold(0);
    const wasOver = this.#isOver;
    this.#isOver = true;
    this.#abort?.abort();
    if (!wasOver) this.#over(grpcStatus.CANCELLED);
  }

  onDeadline(): void {
    if (this.#isOver) return;
    this.#isCancelled = true;
    this.#finish({ code: grpcStatus.DEADLINE_EXCEEDED, details: "context deadline exceeded" });
    this.#abort?.abort();
  }

  #read(bytes: Buffer, start: number, end: number): void {
    try {
      const at = this.#reader === undefined ? readWhole(bytes, start, end, this) : start;
      if (at === end) return;
      const reader = (this.#reader ??= new MessageReader());
      reader.read(bytes, at, end, this);
      if (!this.#isOver) this.#hold(reader.heldBytes);
    } catch (error) {
      this.fail(error);
    }
  }

  #hold(bytes: number): void {
    const change = bytes - this.#heldBytes;
    if (change === 0) return;
    this.#heldBytes = bytes;
    this.host.room.onHeld(this, change);
  }

  #run(bytes: Buffer): void {
    this.#request = undefined;
    try {
      const request = this.#deserialize(bytes);
      if (this.call.method.definition.responseStream) this.#refuseOrRun(() => this.call.method.handler(request, this));
      else this.#runUnary(request);
    } catch (error) {
      this.fail(error);
    }
  }

  #runUnary(request: unknown): void {
    this.call.options.onCall?.(this as RpcCall);
    const response = this.call.method.handler(request, this);
    if (!(response instanceof Promise)) {
      this.#answer(response);
      return;
    }
    this.host.onHandlerStarted();
    response.then(
      (value) => {
        this.host.onHandlerEnded();
        this.#guard(() => this.#answer(value));
      },
      (error: unknown) => {
        this.host.onHandlerEnded();
        this.fail(error);
      },
    );
  }

  #answer(response: unknown): void {
    if (this.#isOver) return;
    this.host.sender.message(this, this.#serialize(response));
    this.#finish(okStatus);
  }

  #refuseOrRun(run: () => unknown): void {
    this.call.options.onCall?.(this as RpcCall);
    run();
  }

  /** Whatever follows from the end of the call comes after its bytes. */
  #finish(status: RpcStatus): void {
    if (this.#isOver) return;
    this.#isOver = true;
    const block = this.hasSentHeaders ? (status === okStatus ? okTrailersBlock : trailersBlock(status)) : trailersOnlyBlock(status);
    this.#hold(0);
    this.host.sender.last(this, block);
    this.host.onOutput();
    this.#over(status.code);
  }

  #over(code: number): void {
    const { onDone, logger } = this.call.options;
    this.#request = undefined;
    this.#reader = undefined;
    try {
      onDone?.(this.path, code, this.host.nowMs() - this.#startedMs);
      this.onClose();
    } catch (error) {
      logger.error("Handler failed after its call had ended", { path: this.path, error });
    }
  }

  #guard(run: () => void): void {
    try {
      run();
    } catch (error) {
      this.fail(error);
    }
  }

  #deserialize(bytes: Buffer): unknown {
    try {
      return this.call.method.definition.requestDeserialize(bytes);
    } catch (error) {
      throw new StatusError(grpcStatus.INTERNAL, `grpc: error unmarshalling request: ${error instanceof Error ? error.message : error}`);
    }
  }

  #serialize(message: unknown): Buffer {
    try {
      return this.call.method.definition.responseSerialize(message as never);
    } catch (error) {
      throw new StatusError(grpcStatus.INTERNAL, `grpc: error while marshaling: ${error instanceof Error ? error.message : error}`);
    }
  }

  #statusOf(error: unknown): RpcStatus {
    try {
      return this.call.options.toStatus(error);
    } catch (failure) {
      this.call.options.logger.error("Error could not be turned into a status", { path: this.path, error, failure });
      return { code: grpcStatus.UNKNOWN, details: "" };
    }
  }
}
