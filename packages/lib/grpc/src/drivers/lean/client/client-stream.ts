// One gRPC stream on an HTTP/2 connection of its own, as its client: for the few streams on which a process lives.
//
// C1. `onClose` runs exactly once, whoever ended the stream; nothing comes after it.
// C2. What is written before the server has answered waits in memory; the owner looks at `unsentBytes`.

import type { ClientCallStream, ClientStreamOptions } from "../../../client-port.js";
import type { RpcStatus } from "../../../port.js";
import { streamWindowBytes } from "../limits.js";
import { MessageReader } from "../message-reader.js";
import { SendSide } from "../sender.js";
import { ClientConnection, type ClientConnectionOptions, type ClientSide } from "./client-connection.js";
import { kept } from "./connect.js";
import { requestBlock } from "./request-block.js";
import { ResponseHead } from "./response-head.js";

export class ClientStream extends SendSide implements ClientSide, ClientCallStream {
  receiveWindow = streamWindowBytes;
  readonly isGzip = false;
  readonly head = new ResponseHead();
  readonly #connection: ClientConnection;
  readonly #messages = new MessageReader();
  #isClosed = false;

  /** Connects. Whatever goes wrong is said by `onClose`. */
  constructor(readonly options: ClientStreamOptions & ClientConnectionOptions) {
    const connection = new ClientConnection(options);
    super(connection.takeID(), connection.sender.initialStreamWindow);
    this.#connection = connection;
    connection.open(this, requestBlock(options.path, options.target, options.tls !== undefined));
    if (options.request !== undefined) connection.sender.message(this, options.request, true);
    connection.flush();
  }

  /** It is over because nobody listens at the target. */
  get isRefused(): boolean {
    return this.#connection.isRefused;
  }

  get wantsMore(): boolean {
    return !this.#isClosed;
  }

  get heldBytes(): number {
    return this.#messages.heldBytes;
  }

  get receiveBytesMax(): number {
    return this.options.receiveBytesMax;
  }

  write(message: Buffer): void {
    if (this.#isClosed) return;
    this.#connection.sender.message(this, message);
    this.#connection.flush();
  }

  /** Written and not yet taken by the system. */
  get unsentBytes(): number {
    return this.waitingBytes + this.#connection.pendingBytes;
  }

  close(): void {
    this.#connection.close();
  }

  onRoom(): void {}

  onLastSent(): void {}

  onPayload(bytes: Buffer, start: number, end: number): void {
    this.#messages.read(bytes, start, end, this);
  }

  onMessageBytes(message: Buffer): boolean {
    this.options.onMessage(kept(message));
    return !this.#isClosed;
  }

  onOver(status: RpcStatus): void {
    this.#isClosed = true;
    this.#connection.close();
    this.options.onClose(status);
  }
}
