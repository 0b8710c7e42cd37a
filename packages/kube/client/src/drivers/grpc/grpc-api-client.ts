// ApiClient over lenj.api.v1: one HTTP/2 channel carries every list and watch of a process, and one connection every other call.
//
// Owns:  both, and the calls in flight.
import { type ClientReadableStream, Metadata, type MethodDefinition } from "@grpc/grpc-js";
import type { Clock } from "@lenj/base";
import { Connection, createUnaryClient, type UnaryCaller } from "@lenj/grpc";
import type { ApiClient } from "../../api-client.js";
import { causeHeader, formatCause, type WriteCause } from "../../cause.js";
import type { ClientConfig } from "../../config/client-config.js";
import { authorizationBy, createAuthorization, type TokenSource } from "../token-source.js";
import { connectionOptionsOf } from "./connection-options.js";
import { ResourceServiceClient, type ResourceTransport } from "./resource-service-client.js";
import { apiErrorFromServiceError } from "./service-error.js";
import { streamMessages } from "./stream-messages.js";
import { callUnary } from "./unary-call.js";

export class GrpcApiClient extends ResourceServiceClient {
  readonly #channel: ChannelTransport;
  readonly #userAgent: string;

  constructor(config: ClientConfig & { readonly grpcServer: string }, clock: Clock) {
    const channel = new ChannelTransport(config, clock);
    super(channel, config.userAgent ?? "lenj");
    this.#channel = channel;
    this.#userAgent = config.userAgent ?? "lenj";
  }

  /** A client on the same channel whose calls count as the other user's; closing it closes nothing. */
  actingFor(user: ActingUser): ApiClient {
    return new ResourceServiceClient(this.#channel.sharedWith({ user }), this.#userAgent);
  }

  /** A client on the same channel that shows a token of its own; closing it closes nothing. */
  withToken(token: TokenSource): ApiClient {
    return new ResourceServiceClient(this.#channel.sharedWith({ token }), this.#userAgent);
  }
}

export interface ActingUser {
  readonly name: string;
  /** Beside those that everybody is in. One only: the values of a repeated header arrive as one. */
  readonly group: string;
}

/** Who calls over a channel that somebody else opened. */
type Sharer = { readonly user: ActingUser } | { readonly token: TokenSource };

interface Shared {
  readonly streams: Connection;
  readonly calls: UnaryCaller;
  readonly sharer: Sharer;
}

class ChannelTransport implements ResourceTransport {
  readonly #streams: Connection;
  readonly #calls: UnaryCaller;
  readonly #authorization: () => string | undefined;
  readonly #sharer: Sharer | undefined;
  readonly sharedWith: (sharer: Sharer) => ChannelTransport;

  constructor(config: ClientConfig & { readonly grpcServer: string }, clock: Clock, shared?: Shared) {
    this.#sharer = shared?.sharer;
    this.sharedWith = (sharer) => new ChannelTransport(config, clock, { streams: this.#streams, calls: this.#calls, sharer });
    this.#streams = shared?.streams ?? new Connection(connectionOptionsOf(config, clock));
    this.#calls = shared?.calls ?? createUnaryClient(connectionOptionsOf(config, clock));
    this.#authorization =
      this.#sharer !== undefined && "token" in this.#sharer ? authorizationBy(this.#sharer.token) : createAuthorization(config, clock);
  }

  close(): void {
    if (this.#sharer !== undefined) return;
    this.#streams.close();
    this.#calls.close();
  }

  async unary<Req, Res>(
    method: MethodDefinition<Req, Res>,
    request: Req,
    signal: AbortSignal | undefined,
    cause?: WriteCause,
  ): Promise<Res> {
    const headers = Object.entries(this.#caller());
    if (cause !== undefined) headers.push([causeHeader, formatCause(cause)]);
    try {
      return await callUnary(this.#calls, method, request, { headers, signal });
    } catch (error) {
      throw signal?.aborted ? (signal.reason as Error) : apiErrorFromServiceError(error as Error);
    }
  }

  stream<Req, Res>(method: MethodDefinition<Req, Res>, request: Req, signal: AbortSignal | undefined): AsyncIterable<Res> {
    const open = (): ClientReadableStream<Res> =>
      this.#streams.client.makeServerStreamRequest(
        method.path,
        method.requestSerialize,
        method.responseDeserialize,
        request,
        this.#metadata(),
      );
    return streamMessages(open, signal);
  }

  #metadata(): Metadata {
    const metadata = new Metadata();
    for (const [name, value] of Object.entries(this.#caller())) metadata.set(name, value);
    return metadata;
  }

  /** Who calls, and in whose name. */
  #caller(): Record<string, string> {
    const authorization = this.#authorization();
    const user = this.#sharer !== undefined && "user" in this.#sharer ? this.#sharer.user : undefined;
    return {
      ...(authorization !== undefined && { authorization }),
      ...(user !== undefined && { "impersonate-user": user.name, "impersonate-group": user.group }),
    };
  }
}
