// ClientCallStream on @grpc/grpc-js.
import { type Client, type ClientDuplexStream, status } from "@grpc/grpc-js";
import type { ClientCallStream, ClientStreamOptions } from "../../client-port.js";
import type { RpcStatus } from "../../port.js";
import { asBytes, dial, isNeverSent } from "./channel.js";

export class GrpcJsClientStream implements ClientCallStream {
  unsentBytes = 0;
  isRefused = false;
  readonly #client: Client;
  readonly #call: ClientDuplexStream<Buffer, Buffer>;
  #isClosed = false;

  constructor(private readonly options: ClientStreamOptions) {
    const extra = { "grpc.max_receive_message_length": Math.min(options.receiveBytesMax, 2 ** 31 - 1), "grpc.enable_retries": 0 };
    this.#client = dial(options, extra, () => {});
    this.#call = this.#client.makeBidiStreamRequest(options.path, asBytes, asBytes);
    this.#call.on("data", (message: Buffer) => {
      if (!this.#isClosed) options.onMessage(message);
    });
    // "status" reports every outcome. It may precede the last messages, which are delivered first.
    this.#call.on("error", () => {});
    this.#call.on("status", (outcome: RpcStatus) => setImmediate(() => this.#finish(outcome)));
    if (options.request !== undefined) this.#call.end(options.request);
  }

  write(message: Buffer): void {
    if (this.#isClosed) return;
    this.unsentBytes += message.length;
    this.#call.write(message, () => {
      this.unsentBytes -= message.length;
    });
  }

  close(): void {
    this.#finish({ code: status.CANCELLED, details: "closed" });
  }

  #finish({ code, details }: RpcStatus): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.isRefused = isNeverSent(details) && details.includes("ECONNREFUSED");
    this.#call.cancel();
    this.#client.close();
    this.options.onClose({ code, details });
  }
}
