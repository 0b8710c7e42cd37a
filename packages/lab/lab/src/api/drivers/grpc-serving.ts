// Serves ts-proto service definitions with grpc-js, from handlers that are plain async functions.

import { once } from "node:events";
import type { Server as Listener, Socket } from "node:net";
import {
  Server,
  type ServerCredentials,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServerWritableStream,
  type ServiceDefinition,
  type sendUnaryData,
  status,
  type UntypedHandleCall,
} from "@grpc/grpc-js";
import { messageOf } from "@lenj/base";
import { type Reflection, reflectionService } from "@lenj/proto/reflection";
import { LabError } from "../errors.js";

/** `signal` aborts when the call ends, however that happens. The stream ends when the handler resolves. */
type StreamHandler<Request, Response> = (request: Request, send: (response: Response) => void, signal: AbortSignal) => Promise<unknown>;

/** A method without a handler responds with UNIMPLEMENTED. A unary handler's `signal` aborts when the client cancels or disconnects. */
export type Handlers<Service> = {
  readonly [Name in keyof Service]?: Service[Name] extends {
    requestDeserialize: (bytes: Buffer) => infer Request;
    responseDeserialize: (bytes: Buffer) => infer Response;
    responseStream: infer IsStream;
  }
    ? IsStream extends true
      ? StreamHandler<Request, Response>
      : (request: Request, signal: AbortSignal) => Response | Promise<Response>
    : never;
};

type Call = Pick<ServerUnaryCall<unknown, unknown>, "getAuthContext">;

export const untilAborted = async (signal: AbortSignal): Promise<unknown> => signal.aborted || (await once(signal, "abort"));

/** Accepts the connections of a listener that is already bound, which may be in another network namespace. */
export class GrpcServer {
  readonly #server = new Server({ "grpc.enable_channelz": 0 });
  readonly #sockets = new Set<Socket>();

  /** `authorize` throws LabError to refuse a call. */
  constructor(
    readonly listener: Listener,
    credentials: ServerCredentials,
    readonly authorize: (call: Call) => void = () => {},
  ) {
    const injector = this.#server.createConnectionInjector(credentials);
    listener.on("connection", (socket) => {
      this.#sockets.add(socket);
      socket.on("error", () => socket.destroy()).once("close", () => this.#sockets.delete(socket));
      injector.injectConnection(socket);
    });
  }

  get connections(): number {
    return this.#sockets.size;
  }

  add<Service extends ServiceDefinition>(service: Service, handlers: Handlers<Service>): this {
    const adapted = Object.entries(handlers).map(([name, handler]): [string, UntypedHandleCall] => [
      name,
      service[name]?.responseStream === true
        ? this.#streaming(handler as StreamHandler<unknown, unknown>)
        : this.#unary(handler as (request: unknown) => unknown),
    ]);
    this.#server.addService(service, Object.fromEntries(adapted));
    return this;
  }

  addReflection(reflection: Reflection): this {
    const reflect = (call: ServerDuplexStream<unknown, unknown>): void =>
      void this.#authorized(call, () => {
        const { onMessage, onHalfClose } = reflection(call);
        call.on("data", onMessage).on("end", onHalfClose);
      }).catch((error: unknown) => call.emit("error", statusOf(error)));
    this.#server.addService(reflectionService, { v1: reflect, v1alpha: reflect });
    return this;
  }

  close(): void {
    this.listener.close();
    this.#server.forceShutdown();
    for (const socket of this.#sockets) socket.destroy();
  }

  async #authorized(call: Call, handle: () => unknown): Promise<unknown> {
    this.authorize(call);
    return await handle();
  }

  #unary(handler: (request: unknown, signal: AbortSignal) => unknown): UntypedHandleCall {
    return (call: ServerUnaryCall<unknown, unknown>, respond: sendUnaryData<unknown>) => {
      const cancelled = new AbortController();
      call.once("cancelled", () => cancelled.abort());
      this.#authorized(call, () => handler(call.request, cancelled.signal)).then(
        (response) => respond(null, response),
        (error: unknown) => respond(statusOf(error)),
      );
    };
  }

  #streaming(handler: StreamHandler<unknown, unknown>): UntypedHandleCall {
    return (call: ServerWritableStream<unknown, unknown>) => {
      const ended = new AbortController();
      call.once("cancelled", () => ended.abort()).once("close", () => ended.abort());
      const send = (response: unknown): void => void (ended.signal.aborted || call.write(response));
      this.#authorized(call, () => handler(call.request, send, ended.signal)).then(
        () => call.end(),
        (error: unknown) => call.emit("error", statusOf(error)),
      );
    };
  }
}

const statusOf = (error: unknown): { code: status; details: string } => ({
  code: status[error instanceof LabError ? error.code : "FAILED_PRECONDITION"],
  details: messageOf(error),
});
