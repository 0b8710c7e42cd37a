// The port on HTTP/2 framing of our own.
//
// Owns:  the methods that are served.
// Not:   listening; connections come in through accept().

import type { Duplex } from "node:stream";
import { type Clock, SystemClock } from "@lenj/base";
import type { RpcDriver, RpcDriverOptions, RpcHandlers, RpcPeer, RpcService } from "../../port.js";
import { grpcStatus } from "../../status.js";
import { Connections } from "./connections.js";
import type { HeaderList } from "./header-list.js";
import { etcdKeepAlive } from "./keep-alive.js";
import { concurrentStreamsMax } from "./limits.js";
import { requestHeadOf } from "./request-head.js";
import type { Opening } from "./server-stream.js";
import { type Refusal, trailersOnlyBlock } from "./status.js";
import { type LeanCall, type LeanMethod, LeanStream } from "./stream.js";

export interface LeanDriverOptions extends RpcDriverOptions {
  /** Default: the machine's. */
  readonly clock?: Clock;
}

/**
 * Messages reach `requestDeserialize` as views of what was read from the socket: one that keeps a part of them copies it.
 */
export function createLeanDriver(options: LeanDriverOptions): RpcDriver {
  return new LeanDriver(options);
}

class LeanDriver implements RpcDriver {
  readonly #options: RpcDriverOptions;
  readonly #methods = new Map<string, LeanMethod>();
  readonly #services = new Set<string>();
  readonly #connections: Connections;

  constructor(options: LeanDriverOptions) {
    this.#options = options;
    this.#connections = new Connections({
      logger: options.logger,
      clock: options.clock ?? new SystemClock(),
      keepAlive: options.keepAlive ?? etcdKeepAlive,
      concurrentStreamsMax: options.concurrentStreamsMax ?? concurrentStreamsMax,
    });
  }

  addService(definition: RpcService, handlers: RpcHandlers): void {
    for (const [name, method] of Object.entries(definition)) {
      const handler = handlers[name] as LeanMethod["handler"] | undefined;
      this.#services.add(splitPath(method.path).service);
      if (handler !== undefined) this.#methods.set(method.path, { definition: method, handler });
    }
  }

  accept(socket: Duplex, peer: RpcPeer): void {
    this.#connections.accept(socket, peer, (list) => this.#resolve(list));
  }

  drain(): Promise<void> {
    return this.#connections.drain();
  }

  close(): Promise<void> {
    this.#connections.close();
    return Promise.resolve();
  }

  #resolve(list: HeaderList): Opening {
    const head = requestHeadOf(list);
    if (head.refusal !== undefined) return { refusal: trailersOnlyBlock(head.refusal) };
    const method = this.#methods.get(head.path);
    if (method === undefined) return { refusal: trailersOnlyBlock(this.#unknown(head.path)) };
    const call: LeanCall = { head, method, options: this.#options };
    return { timeoutMs: head.timeoutMs, open: (id, host) => new LeanStream(id, call, host) };
  }

  /** grpc-go's words. */
  #unknown(path: string): Refusal {
    const refusal = (details: string): Refusal => ({ httpStatus: 200, code: grpcStatus.UNIMPLEMENTED, details });
    if (path.lastIndexOf("/") < 1) return refusal(`malformed method name: "${path}"`);
    const { service, method } = splitPath(path);
    return refusal(this.#services.has(service) ? `unknown method ${method} for service ${service}` : `unknown service ${service}`);
  }
}

/** "/package.Service/Method". */
function splitPath(path: string): { readonly service: string; readonly method: string } {
  const middle = path.lastIndexOf("/");
  return { service: path.slice(path.startsWith("/") ? 1 : 0, middle), method: path.slice(middle + 1) };
}
