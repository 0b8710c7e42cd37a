// An ApiClient on an api-server of the same process: the calls of its gRPC service without a wire, so with the same identity, rights,
// admission and rules, and objects that nobody else holds.
import type { MethodDefinition } from "@grpc/grpc-js";
import { allocBytes } from "@lenj/base/bytes";
import type { ApiClient, Discovery, DiscoveryClient } from "@lenj/client";
import { causeHeader, formatCause, type WriteCause } from "@lenj/client/cause";
import {
  apiErrorFromServiceError,
  type GroupDiscoveryList,
  parseDiscovery,
  ResourceServiceClient,
  type ResourceTransport,
} from "@lenj/client/resource-service";
import type { RpcCall, RpcServerStream } from "@lenj/grpc";
import { ResourceServiceService } from "@lenj/proto/lenj";
import type { APIServer } from "./assembly.js";
import { aggregatedDiscovery } from "./core/discovery.js";
import type { GrpcPeer } from "./drivers/grpc/credentials.js";
import { createResourceService, type ResourceHandlers } from "./grpc/resource-service.js";
import { CallFailure } from "./grpc/service-errors.js";

export interface InProcessUser {
  readonly name: string;
  readonly groups?: readonly string[];
  /** The User-Agent. Default: `name`. */
  readonly agent?: string;
}

/** Messages of a watch or list that may wait for a slow reader. */
const bufferedMessagesMax = 16;

/** `user` is trusted like the subject of a client certificate. */
export function createInProcessClient(server: Pick<APIServer, "handlerContext" | "pipeline">, user: InProcessUser): ApiClient {
  return new ResourceServiceClient(new InProcessTransport(server, user), user.agent ?? user.name);
}

/** What the server serves, without its documents. */
export function createInProcessDiscovery({ handlerContext }: Pick<APIServer, "handlerContext">): Pick<DiscoveryClient, "discover"> {
  let last: { readonly groups: unknown; readonly discovery: Discovery } | undefined;
  return {
    discover: async () => {
      const { groups } = handlerContext.resources();
      if (last?.groups !== groups) last = { groups, discovery: parseDiscovery([aggregatedDiscovery(groups) as GroupDiscoveryList]) };
      return last.discovery;
    },
  };
}

type Handler = (request: unknown, call: RpcCall) => unknown;

export class InProcessTransport implements ResourceTransport {
  readonly #handlers: ResourceHandlers;
  readonly #about: Pick<RpcCall, "metadata" | "peer" | "sendHeaders">;

  constructor(server: Pick<APIServer, "handlerContext" | "pipeline">, user: InProcessUser) {
    this.#handlers = createResourceService(server.handlerContext, server.pipeline);
    const certificate = { verified: true, commonName: user.name, organizations: [...(user.groups ?? [])], raw: allocBytes(0) };
    const peer: GrpcPeer = { address: "127.0.0.1:0", commonName: user.name, certificate };
    const { agent = user.name } = user;
    this.#about = {
      peer,
      metadata: { fields: ["user-agent", agent], get: (name) => (name === "user-agent" ? agent : undefined) },
      sendHeaders: () => {},
    };
  }

  unary<Req, Res>(method: MethodDefinition<Req, Res>, request: Req, signal: AbortSignal | undefined, cause?: WriteCause): Promise<Res> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const call = new AbortController();
      const onAbort = (): void => {
        call.abort(signal?.reason);
        reject(signal?.reason as Error);
      };
      signal?.addEventListener("abort", onAbort, { once: true });
      const own = this.#about.metadata;
      const metadata = cause === undefined ? own : { ...own, fields: [...own.fields, causeHeader, formatCause(cause)] };
      const answer = this.#handler(method)(request, { ...this.#about, metadata, path: method.path, signal: call.signal }) as Promise<Res>;
      answer.then(
        (response) => {
          signal?.removeEventListener("abort", onAbort);
          resolve(response);
        },
        (error: unknown) => {
          signal?.removeEventListener("abort", onAbort);
          reject(apiErrorOf(error));
        },
      );
    });
  }

  async *stream<Req, Res>(method: MethodDefinition<Req, Res>, request: Req, signal: AbortSignal | undefined): AsyncGenerator<Res, void> {
    signal?.throwIfAborted();
    const call = new InProcessStream<Res>({ ...this.#about, path: method.path });
    const onAbort = (): void => call.cancel(signal?.reason);
    signal?.addEventListener("abort", onAbort, { once: true });
    try {
      this.#handler(method)(request, call);
      yield* call.messages();
      signal?.throwIfAborted();
    } catch (error) {
      signal?.throwIfAborted();
      throw apiErrorOf(error);
    } finally {
      signal?.removeEventListener("abort", onAbort);
      // Whoever leaves early ends the call.
      call.cancel(new Error("Client cancelled the call"));
    }
  }

  close(): void {
    // Calls end with their signals; nothing else is held.
  }

  #handler<Req, Res>(method: MethodDefinition<Req, Res>): Handler {
    const [name] = Object.entries(ResourceServiceService).find(([, { path }]) => path === method.path) ?? [""];
    return this.#handlers[name as keyof ResourceHandlers] as Handler;
  }
}

function apiErrorOf(error: unknown): Error {
  if (!(error instanceof CallFailure)) return apiErrorFromServiceError(error as Error);
  const metadata = { get: (wanted: string) => error.fields.filter(([name]) => name === wanted).map(([, value]) => value) };
  return apiErrorFromServiceError(Object.assign(new Error(error.details), { code: error.code, details: error.details, metadata }));
}

/** A server's side of a stream whose reader is in the same process. */
class InProcessStream<Res> implements RpcServerStream<Res> {
  readonly path: string;
  readonly metadata: RpcCall["metadata"];
  readonly peer: RpcCall["peer"];
  onDrain = (): void => {};
  onClose = (): void => {};
  readonly #abort = new AbortController();
  readonly #waiting: Res[] = [];
  #isOver = false;
  #failure: unknown;
  #wake = (): void => {};

  constructor({ path, metadata, peer }: Pick<RpcCall, "path" | "metadata" | "peer">) {
    [this.path, this.metadata, this.peer] = [path, metadata, peer];
  }

  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  get needsDrain(): boolean {
    return this.#waiting.length >= bufferedMessagesMax;
  }

  sendHeaders(): void {}

  write(message: Res): boolean {
    if (this.#isOver) return true;
    this.#waiting.push(message);
    this.#wake();
    return !this.needsDrain;
  }

  end(): void {
    this.#finish(undefined);
  }

  fail(error: unknown): void {
    this.#finish(error);
  }

  /** Nobody reads any more. */
  cancel(reason: unknown): void {
    if (this.#isOver) return;
    this.#waiting.length = 0;
    this.#abort.abort(reason);
    this.#finish(undefined);
  }

  async *messages(): AsyncGenerator<Res, void> {
    for (;;) {
      while (this.#waiting.length > 0) {
        const wasFull = this.needsDrain;
        yield this.#waiting.shift() as Res;
        if (wasFull && !this.needsDrain) this.onDrain();
      }
      if (this.#isOver) {
        if (this.#failure !== undefined) throw this.#failure;
        return;
      }
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }

  #finish(failure: unknown): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#failure = failure;
    this.onClose();
    this.#wake();
  }
}
