// The port on @grpc/grpc-js.
//
// Owns:  the library's server and who is at the other end of each connection.
// Not:   listening; connections come in through accept().
import type { Duplex } from "node:stream";
import {
  type handleBidiStreamingCall,
  type handleClientStreamingCall,
  type handleServerStreamingCall,
  type handleUnaryCall,
  Server,
  ServerCredentials,
  type ServiceError,
  status,
  type UntypedHandleCall,
} from "@grpc/grpc-js";
import { BatchService, type Requests, type Responses } from "@lenj/proto/calls";
import type {
  DuplexHandler,
  RpcCall,
  RpcDriver,
  RpcDriverOptions,
  RpcHandlers,
  RpcMethod,
  RpcPeer,
  RpcService,
  RpcStatus,
  ServerStreamHandler,
  UnaryHandler,
} from "../../port.js";
import { type Outcome, serveBatches } from "./batch-server.js";
import { CallView, DuplexView, metadataOf, type StreamParts, StreamView, uploadAsDuplex } from "./call-views.js";
import { type ConnectionInfo, connectionKey, PipelinedCall } from "./pipelined-call.js";

const concurrentStreamsMax = 10_000;
/** Upstream: etcd's --grpc-keepalive-interval and --grpc-keepalive-timeout. */
const keepAlive = { pingAfterMs: 2 * 3_600_000, pingTimeoutMs: 20_000 };
/** The longest that a timer runs. */
const neverMs = 2 ** 31 - 1;
/** Of a connection that has ended meanwhile. */
const unknownPeer: RpcPeer = { address: "unknown", commonName: undefined };

interface UnaryMethod {
  readonly method: RpcMethod;
  readonly handler: UnaryHandler<unknown, unknown>;
}

export function createServerDriver(options: RpcDriverOptions): RpcDriver {
  return new ServerDriver(options);
}

class ServerDriver implements RpcDriver {
  readonly #server: Server;
  readonly #injector: ReturnType<Server["createConnectionInjector"]>;
  readonly #unaryMethods = new Map<string, UnaryMethod>();
  readonly #peers = new Map<string, RpcPeer>();
  readonly #sockets = new Set<Duplex>();

  constructor(readonly options: RpcDriverOptions) {
    const { pingAfterMs, pingTimeoutMs } = options.keepAlive ?? keepAlive;
    this.#server = new Server({
      "grpc.max_receive_message_length": options.receiveBytesMax,
      "grpc.max_concurrent_streams": options.concurrentStreamsMax ?? concurrentStreamsMax,
      "grpc.keepalive_time_ms": Math.min(pingAfterMs, neverMs),
      "grpc.keepalive_timeout_ms": pingTimeoutMs,
      "grpc.enable_channelz": 0,
      interceptors: [(_method, call) => new PipelinedCall(call)],
    });
    this.#injector = this.#server.createConnectionInjector(ServerCredentials.createInsecure());
    this.#register(BatchService.exchange, "bidi", this.#batches());
  }

  addService(definition: RpcService, handlers: RpcHandlers): void {
    for (const [name, method] of Object.entries(definition)) {
      const handler = handlers[name];
      if (handler === undefined) continue;
      if (method.requestStream && method.responseStream) this.#register(method, "bidi", this.#duplex(method, handler as never));
      else if (method.requestStream) this.#register(method, "clientStream", this.#clientStream(method, handler as never));
      else if (method.responseStream) this.#register(method, "serverStream", this.#serverStream(method, handler as never));
      else this.#register(method, "unary", this.#unary({ method, handler: handler as never }));
    }
  }

  accept(socket: Duplex, peer: RpcPeer): void {
    const key = connectionKey(socket as ConnectionInfo);
    this.#peers.set(key, peer);
    this.#sockets.add(socket);
    socket.once("close", () => {
      if (this.#peers.get(key) === peer) this.#peers.delete(key);
      this.#sockets.delete(socket);
    });
    this.#injector.injectConnection(socket);
  }

  async drain(): Promise<void> {
    await new Promise((resolve) => this.#server.tryShutdown(resolve));
    // On Node.js 24, grpc-js does not wait for injected connections.
    await Promise.all([...this.#sockets].map((socket) => socket.destroyed || new Promise((resolve) => socket.once("close", resolve))));
  }

  close(): Promise<void> {
    // First the sockets: clients then see an unavailable server, and not a cancelled call.
    for (const socket of this.#sockets) socket.destroy();
    this.#server.forceShutdown();
    return Promise.resolve();
  }

  #register({ path, requestDeserialize }: RpcMethod, type: string, call: UntypedHandleCall): void {
    this.#server.register(path, call, (bytes: Buffer) => bytes, requestDeserialize, type);
  }

  #unary(unary: UnaryMethod): handleUnaryCall<unknown, Buffer> {
    this.#unaryMethods.set(unary.method.path, unary);
    return (call, callback) => {
      const view = new CallView(call, unary.method.path, this.#peerOf(call));
      void this.#serve(unary, call.request, view).then((outcome) => {
        view.isAnswered = true;
        if (outcome instanceof Uint8Array) callback(null, outcome);
        else callback(serviceErrorOf(outcome));
      });
    };
  }

  #batches(): handleBidiStreamingCall<unknown, Buffer> {
    const serve = (message: Buffer, call: RpcCall): Promise<Outcome> => {
      const unary = this.#unaryMethods.get(call.path);
      if (unary === undefined)
        return Promise.resolve({ code: status.UNIMPLEMENTED, details: `The server does not implement the method ${call.path}` });
      try {
        return this.#serve(unary, unary.method.requestDeserialize(message), call);
      } catch {
        return Promise.resolve({ code: status.INTERNAL, details: "Error deserializing request" });
      }
    };
    return (call) => {
      const { path, responseSerialize: encode } = BatchService.exchange;
      // The calls inside are checked and counted, and the stream is not.
      const parts = {
        path,
        encode,
        peer: this.#peerOf(call),
        toError: (error: unknown) => serviceErrorOf(error as RpcStatus),
        done: () => {},
      };
      serveBatches(new DuplexView<Requests, Responses>(call, parts), serve);
    };
  }

  async #serve({ method, handler }: UnaryMethod, request: unknown, call: RpcCall): Promise<Outcome> {
    const done = this.#timed(method.path);
    try {
      this.options.onCall?.(call);
      const response = method.responseSerialize((await handler(request, call)) as never);
      done(status.OK);
      return response;
    } catch (error) {
      const failure = this.options.toStatus(error);
      done(failure.code);
      return failure;
    }
  }

  #serverStream(method: RpcMethod, handler: ServerStreamHandler<unknown, unknown>): handleServerStreamingCall<unknown, Buffer> {
    return (call) => {
      const view = new StreamView(call, this.#partsOf(method, call));
      this.#guarded(view, () => handler(call.request, view));
    };
  }

  #duplex(method: RpcMethod, handler: DuplexHandler<unknown, unknown>): handleBidiStreamingCall<unknown, Buffer> {
    return (call) => {
      const view = new DuplexView(call, this.#partsOf(method, call));
      this.#guarded(view, () => handler(view));
    };
  }

  #clientStream(method: RpcMethod, handler: DuplexHandler<unknown, unknown>): handleClientStreamingCall<unknown, Buffer> {
    return (call, callback) => {
      const view = new DuplexView(uploadAsDuplex(call, callback), this.#partsOf(method, call));
      this.#guarded(view, () => handler(view));
    };
  }

  #guarded(view: StreamView<unknown>, run: () => void): void {
    try {
      this.options.onCall?.(view);
      run();
    } catch (error) {
      view.fail(error);
    }
  }

  #partsOf({ path, responseSerialize: encode }: RpcMethod, call: { getPeer(): string }): StreamParts {
    const toError = (error: unknown): ServiceError => serviceErrorOf(this.options.toStatus(error));
    return { path, encode, toError, peer: this.#peerOf(call), done: this.#timed(path) };
  }

  #timed(path: string): (code: number) => void {
    const { onDone } = this.options;
    if (onDone === undefined) return () => {};
    const startedMs = performance.now();
    return (code) => onDone(path, code, performance.now() - startedMs);
  }

  #peerOf(call: { getPeer(): string }): RpcPeer {
    return this.#peers.get(call.getPeer()) ?? unknownPeer;
  }
}

function serviceErrorOf({ code, details, fields }: RpcStatus): ServiceError {
  return Object.assign(new Error(details), { code, details, metadata: metadataOf(fields) });
}
