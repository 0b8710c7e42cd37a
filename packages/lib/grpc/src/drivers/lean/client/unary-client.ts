// Calls of one message and one answer, many at a time on one HTTP/2 connection, which is opened when it is needed.
//
// U1. A call fails with CallError exactly when its server said so, its time is over, or its connection ended.
// U2. A call waits while the server takes no more streams; its time goes on.
// U3. A call that a server turns away without having looked at it is made once more, on a new connection if it leaves.
// U4. Who retires it loses no call: those that the server has go on to their end, and new ones fail as unseen.

import { CallError, type CallHeaders, type UnaryCaller, type UnaryCallOptions } from "../../../client-port.js";
import type { RpcStatus } from "../../../port.js";
import { grpcStatus } from "../../../status.js";
import { Deadlines } from "../deadlines.js";
import { encodeFields } from "../hpack/encoder.js";
import { streamWindowBytes } from "../limits.js";
import { MessageReader } from "../message-reader.js";
import { SendSide } from "../sender.js";
import { ClientConnection, type ClientConnectionOptions, type ClientSide } from "./client-connection.js";
import { kept } from "./connect.js";
import { requestBlock } from "./request-block.js";
import { ResponseHead } from "./response-head.js";

export type UnaryClientOptions = ClientConnectionOptions;

/** Header blocks remembered: one for each method and deadline that are in use. */
const blocksMax = 256;
const noAnswer: RpcStatus = { code: grpcStatus.INTERNAL, details: "the call ended without a response" };

export class UnaryClient implements UnaryCaller {
  #connection: ClientConnection | undefined;
  readonly #blocks = new Map<string, Buffer>();
  readonly #calls = new Set<UnaryCall>();
  readonly #deadlines: Deadlines<UnaryCall>;
  #waiting: (() => void)[] = [];
  /** Set when it is retired. */
  #onDone: (() => void) | undefined;
  #isClosed = false;

  constructor(private readonly options: UnaryClientOptions) {
    this.#deadlines = new Deadlines(
      options.clock,
      () => this.#calls,
      (call) => call.stop({ code: grpcStatus.DEADLINE_EXCEEDED, details: "Deadline exceeded" }),
    );
  }

  /** Resolves with the answer's message. */
  async call(path: string, message: Buffer, options: UnaryCallOptions): Promise<Buffer> {
    const endMs = this.options.clock.monotonicMs() + options.timeoutMs;
    for (let isAgain = false; ; isAgain = true) {
      let connection = this.#connect();
      while (connection.isFull) {
        await new Promise<void>((resolve) => this.#waiting.push(resolve));
        connection = this.#connect();
      }
      try {
        return await this.#callOn(connection, path, message, { ...options, timeoutMs: endMs - this.options.clock.monotonicMs() });
      } catch (error) {
        const isTurnedAway =
          error instanceof CallError && error.isUnseen && error.code === grpcStatus.UNAVAILABLE && connection.wasConnected;
        if (!isTurnedAway || isAgain || this.#isClosed || this.#onDone !== undefined) throw error;
      }
    }
  }

  #callOn(connection: ClientConnection, path: string, message: Buffer, options: UnaryCallOptions): Promise<Buffer> {
    const { timeoutMs, signal, headers } = options;
    if (timeoutMs <= 0) return Promise.reject(new CallError(grpcStatus.DEADLINE_EXCEEDED, "Deadline exceeded", true));
    return new Promise((resolve, reject) => {
      const onAbort = (): void => call.stop({ code: grpcStatus.CANCELLED, details: "cancelled" });
      const call = new UnaryCall(connection, (answer, error) => {
        signal?.removeEventListener("abort", onAbort);
        this.#calls.delete(call);
        this.#waiting.shift()?.();
        this.#closeWhenDone();
        if (answer === undefined) reject(error as CallError);
        else resolve(answer);
      });
      this.#calls.add(call);
      this.#deadlines.watch(call, timeoutMs);
      signal?.addEventListener("abort", onAbort, { once: true });
      connection.open(call, this.#blockOf(path, timeoutMs, headers));
      connection.sender.message(call, message, true);
      connection.flushSoon();
    });
  }

  /** For a server that is left for another one, but may still answer. `onDone` is called when it has, or will not. */
  retire(onDone: () => void): void {
    this.#onDone = onDone;
    for (const resolve of this.#waiting.splice(0)) resolve();
    this.#closeWhenDone();
  }

  close(): void {
    this.#isClosed = true;
    this.#deadlines.close();
    this.#connection?.close();
    for (const resolve of this.#waiting.splice(0)) resolve();
  }

  #closeWhenDone(): void {
    if (this.#onDone === undefined || this.#isClosed || this.#calls.size > 0) return;
    this.close();
    this.#onDone();
  }

  #connect(): ClientConnection {
    if (this.#onDone !== undefined) throw new CallError(grpcStatus.UNAVAILABLE, "switched to another server", true);
    if (this.#isClosed) throw new CallError(grpcStatus.CANCELLED, "closed", true);
    if (this.#connection === undefined || this.#connection.isLeaving) this.#connection = new ClientConnection(this.options);
    return this.#connection;
  }

  #blockOf(path: string, timeoutMs: number, headers: CallHeaders | undefined): Buffer {
    // Whole steps: most calls then share their block.
    const stepMs = timeoutMs > 1_000 ? 100 : 1;
    const timeout = `${Math.min(99_999_999, Math.ceil(timeoutMs / stepMs) * stepMs)}m`;
    const name = headers === undefined ? `${timeout} ${path}` : `${timeout} ${path} ${headers.join()}`;
    let block = this.#blocks.get(name);
    if (block !== undefined) return block;
    if (this.#blocks.size >= blocksMax) this.#blocks.clear();
    const { target, tls } = this.options;
    const pooled = Buffer.concat([requestBlock(path, target, tls !== undefined, headers), encodeFields([["grpc-timeout", timeout]])]);
    // A part of Node.js's buffer pool would keep all 8 KB of it alive.
    block = Buffer.alloc(pooled.length, pooled);
    this.#blocks.set(name, block);
    return block;
  }
}

class UnaryCall extends SendSide implements ClientSide {
  receiveWindow = streamWindowBytes;
  readonly isGzip = false;
  readonly receiveBytesMax = Number.POSITIVE_INFINITY;
  readonly head = new ResponseHead();
  deadlineMs: number | undefined;
  #messages: MessageReader | undefined;
  #answer: Buffer | undefined;

  constructor(
    private readonly connection: ClientConnection,
    private readonly onDone: (answer: Buffer | undefined, error: CallError | undefined) => void,
  ) {
    super(connection.takeID(), connection.sender.initialStreamWindow);
  }

  get wantsMore(): boolean {
    return true;
  }

  get heldBytes(): number {
    return this.#messages?.heldBytes ?? 0;
  }

  stop(status: RpcStatus): void {
    this.connection.cancel(this, status);
  }

  onPayload(bytes: Buffer, start: number, end: number): void {
    this.#messages ??= new MessageReader();
    this.#messages.read(bytes, start, end, this);
  }

  onMessageBytes(message: Buffer): boolean {
    this.#answer = kept(message);
    return true;
  }

  onOver(status: RpcStatus, isUnseen: boolean): void {
    const { code, details } = status.code === grpcStatus.OK && this.#answer === undefined ? noAnswer : status;
    if (code === grpcStatus.OK) this.onDone(this.#answer, undefined);
    else this.onDone(undefined, new CallError(code, details, isUnseen, this.head.binary));
  }

  onRoom(): void {}

  onLastSent(): void {}
}
