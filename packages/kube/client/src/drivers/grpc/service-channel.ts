import { Client, Metadata, type MethodDefinition } from "@grpc/grpc-js";
import { resultOf, SystemClock } from "@lenj/base";
import type { ClientConfig } from "../../config/client-config.js";
import { createAuthorization } from "../token-source.js";
import { channelCredentials, channelOptions } from "./channel.js";
import { streamMessages } from "./stream-messages.js";

/** Calls any gRPC service at `config.grpcServer` with the credentials of `config`. The caller must close it. */
export class ServiceChannel {
  readonly #client: Client;
  readonly #authorization: () => string | undefined;

  constructor(config: ClientConfig) {
    if (config.grpcServer === undefined) throw new Error(`The kubeconfig names no gRPC server for ${config.server}`);
    this.#client = new Client(config.grpcServer, channelCredentials(config), channelOptions(config));
    this.#authorization = createAuthorization(config, new SystemClock());
  }

  /** Rejects with the ServiceError of grpc-js. */
  unary<Req, Res>({ path, requestSerialize, responseDeserialize }: MethodDefinition<Req, Res>, request: NoInfer<Req>): Promise<Res> {
    return resultOf((done) => this.#client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, this.#metadata(), done));
  }

  /** Sends all requests, and yields the responses. Throws ApiError. Leaving the loop cancels the call. */
  stream<Req, Res>(method: MethodDefinition<Req, Res>, requests: readonly NoInfer<Req>[], signal?: AbortSignal): AsyncGenerator<Res, void> {
    return streamMessages(() => {
      const call = this.#client.makeBidiStreamRequest(method.path, method.requestSerialize, method.responseDeserialize, this.#metadata());
      for (const request of requests) call.write(request);
      call.end();
      return call;
    }, signal);
  }

  close(): void {
    this.#client.close();
  }

  #metadata(): Metadata {
    const [metadata, authorization] = [new Metadata(), this.#authorization()];
    if (authorization !== undefined) metadata.set("authorization", authorization);
    return metadata;
  }
}
