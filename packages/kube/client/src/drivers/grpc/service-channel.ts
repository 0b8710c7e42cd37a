import { Metadata, type MethodDefinition } from "@grpc/grpc-js";
import { resultOf, SystemClock } from "@lenj/base";
import { Connection } from "@lenj/grpc";
import type { ClientConfig } from "../../config/client-config.js";
import { createAuthorization } from "../token-source.js";
import { connectionOptionsOf } from "./connection-options.js";
import { streamMessages } from "./stream-messages.js";

/** Calls any gRPC service at `config.grpcServer` with the credentials of `config`. The caller must close it. */
export class ServiceChannel {
  readonly #connection: Connection;
  readonly #authorization: () => string | undefined;

  constructor(config: ClientConfig) {
    const [{ grpcServer }, clock] = [config, new SystemClock()];
    if (grpcServer === undefined) throw new Error(`The kubeconfig names no gRPC server for ${config.server}`);
    this.#connection = new Connection(connectionOptionsOf({ ...config, grpcServer }, clock));
    this.#authorization = createAuthorization(config, clock);
  }

  /** Rejects with the ServiceError of grpc-js. */
  unary<Req, Res>({ path, requestSerialize, responseDeserialize }: MethodDefinition<Req, Res>, request: NoInfer<Req>): Promise<Res> {
    return resultOf((done) =>
      this.#connection.client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, this.#metadata(), done),
    );
  }

  /** Sends all requests, and yields the responses. Throws ApiError. Leaving the loop cancels the call. */
  stream<Req, Res>(method: MethodDefinition<Req, Res>, requests: readonly NoInfer<Req>[], signal?: AbortSignal): AsyncGenerator<Res, void> {
    return streamMessages(() => {
      const call = this.#connection.client.makeBidiStreamRequest(
        method.path,
        method.requestSerialize,
        method.responseDeserialize,
        this.#metadata(),
      );
      for (const request of requests) call.write(request);
      call.end();
      return call;
    }, signal);
  }

  close(): void {
    this.#connection.close();
  }

  #metadata(): Metadata {
    const [metadata, authorization] = [new Metadata(), this.#authorization()];
    if (authorization !== undefined) metadata.set("authorization", authorization);
    return metadata;
  }
}
