// Calls to the gRPC services on a lab's Unix socket.

import { on } from "node:events";
import { Client, credentials, type MethodDefinition, type ServiceError, status } from "@grpc/grpc-js";
import { abortable } from "@lenj/base";
import { describeStopped } from "../../state/drivers/lab-state.js";
import { apiSocketOf, type LabPaths } from "../../topology/config.js";
import { LabDownError, LabError, type LabErrorCode } from "../errors.js";
import { socketAddress } from "./socket-address.js";

export { SupervisorServiceService as supervisorMethods } from "@lenj/proto/supervisor";

/** The transport reports these when the lab's process is gone. */
const lostCodes: readonly status[] = [status.UNAVAILABLE, status.CANCELLED, status.INTERNAL];

export class LabChannel {
  readonly #client: Client;

  constructor(readonly paths: LabPaths) {
    this.#client = new Client(`unix:${socketAddress(apiSocketOf(paths))}`, credentials.createInsecure(), {
      "grpc.enable_channelz": 0,
      "grpc.enable_http_proxy": 0,
      "grpc.enable_retries": 0,
      "grpc.max_reconnect_backoff_ms": 1_000,
      // A full journal exceeds the default of 4 MiB.
      "grpc.max_receive_message_length": 64 * 1024 * 1024,
    });
  }

  call<Request, Response>(method: MethodDefinition<Request, Response>, request: NoInfer<Request>, signal?: AbortSignal): Promise<Response> {
    return abortable(signal, (resolve, reject) => {
      const call = this.#client.makeUnaryRequest(
        method.path,
        method.requestSerialize,
        method.responseDeserialize,
        request,
        (error, response) => (error === null ? resolve(response as Response) : reject(this.#errorOf(error))),
      );
      return () => call.cancel();
    });
  }

  /** Starts the call at once. It ends, without an error, when `signal` aborts or the iteration is left. */
  stream<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: NoInfer<Request>,
    signal?: AbortSignal,
  ): AsyncGenerator<Response, void> {
    const call = this.#client.makeServerStreamRequest(method.path, method.requestSerialize, method.responseDeserialize, request);
    const cancel = (): void => call.cancel();
    // Cancelling emits an error after the iteration has stopped listening.
    call.on("error", () => {});
    const messages = on(call, "data", { close: ["end"] } as object) as AsyncIterable<[Response]>;
    if (signal?.aborted === true) cancel();
    signal?.addEventListener("abort", cancel);
    return this.#read(messages, signal, cancel);
  }

  close(): void {
    this.#client.close();
  }

  async *#read<T>(messages: AsyncIterable<[T]>, signal: AbortSignal | undefined, cancel: () => void): AsyncGenerator<T, void> {
    try {
      for await (const [message] of messages) yield message;
    } catch (error) {
      if (signal?.aborted !== true) throw this.#errorOf(error as ServiceError);
    } finally {
      signal?.removeEventListener("abort", cancel);
      cancel();
    }
  }

  #errorOf(error: ServiceError): Error {
    if (!lostCodes.includes(error.code)) return new LabError(status[error.code] as LabErrorCode, error.details);
    return new LabDownError(describeStopped(this.paths.state), { cause: error });
  }
}
