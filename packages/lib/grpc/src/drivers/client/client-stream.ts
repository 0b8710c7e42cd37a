// One gRPC stream on a connection of its own: for the few streams on which a process lives.
import { type ClientDuplexStream, status } from "@grpc/grpc-js";
import type { ClientCallStream, ClientStreamOptions } from "../../client-port.js";
import type { RpcStatus } from "../../port.js";
import { codeOf, isNeverSent } from "./call-failure.js";
import { asBytes, Connection } from "./connection.js";

/** Failures are reported through `onClose`. */
export function openClientStream(options: ClientStreamOptions): ClientCallStream {
  return new ClientStream(options);
}

class ClientStream implements ClientCallStream {
  onDrain = (): void => {};
  isRefused = false;
  readonly #connection: Connection;
  readonly #call: ClientDuplexStream<Buffer, Buffer>;
  #unsentCount = 0;
  #isClosed = false;

  constructor(private readonly options: ClientStreamOptions) {
    const extra = { "grpc.max_receive_message_length": Math.min(options.receiveBytesMax, 2 ** 31 - 1), "grpc.enable_retries": 0 };
    this.#connection = new Connection(options, extra);
    this.#call = this.#connection.client.makeBidiStreamRequest(options.path, asBytes, asBytes);
    this.#call.on("data", (message: Buffer) => {
      if (!this.#isClosed) options.onMessage(message);
    });
    // "status" reports every outcome. It may precede the last messages, which are delivered first.
    this.#call.on("error", () => {});
    this.#call.on("status", (outcome: RpcStatus) => setImmediate(() => this.#finish(outcome)));
    if (options.request !== undefined) this.#call.end(options.request);
  }

  get needsDrain(): boolean {
    return this.#unsentCount > 0;
  }

  write(message: Buffer): void {
    if (this.#isClosed) return;
    this.#unsentCount += 1;
    this.#call.write(message, () => {
      if (--this.#unsentCount === 0 && !this.#isClosed) this.onDrain();
    });
  }

  close(): void {
    this.#finish({ code: status.CANCELLED, details: "closed" });
  }

  #finish(outcome: RpcStatus): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.isRefused = isNeverSent(outcome) && outcome.details.includes("ECONNREFUSED");
    this.#call.cancel();
    this.#connection.close();
    this.options.onClose({ code: codeOf(outcome), details: outcome.details });
  }
}
