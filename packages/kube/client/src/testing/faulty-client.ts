// Injects faults between any ApiClient and its user: rejected or delayed requests, lost responses and broken watches.
//
// Owns:  the record of calls, and the watches that run through it.
// F1. A rejected request never reaches the api-server. A request whose response is lost was executed; the caller cannot tell the two apart.
// F2. Every request is recorded in order, whether it is rejected or not.
import { type Clock, defined, delay } from "@lenj/base";
import type { ApiClient, KubeObject, WatchEvent } from "../api-client.js";
import { unavailableError } from "../errors.js";
import { type ApiRequest, InterceptedClient, type Verb } from "../interceptor.js";

/** One call, as tests see it in `calls` and in `onCall`. */
export interface ClientCall {
  readonly verb: Verb;
  readonly resource: string;
  readonly subresource?: string;
  readonly namespace?: string;
  readonly name?: string;
  /** The object of a create or update, or the body of a patch. */
  readonly object?: KubeObject;
}

/** The fault to inject into a call that is not rejected. */
export interface CallFault {
  /** Delays the request by this many milliseconds. Default: 0. */
  readonly delayMs?: number;
  /** Executes the request, then fails it as Unavailable. Default: false. */
  readonly isAnswerLost?: boolean;
}

export interface FaultyClientOptions {
  readonly clock: Clock;
  /** Called before each request is sent. Throw to reject the request with that error, or return a fault to inject. */
  readonly onCall?: (call: ClientCall) => CallFault | void;
  /** The array that calls are recorded in. Default: a new one. */
  readonly calls?: ClientCall[];
}

interface RunningWatch {
  readonly cut: AbortController;
  /** Set when it is cut; `reason` undefined: it ends as if the server had ended it. */
  end: { readonly reason: unknown } | undefined;
}

export class FaultyClient extends InterceptedClient {
  readonly calls: ClientCall[];
  readonly clock: Clock;
  onCall: FaultyClientOptions["onCall"] | undefined;
  readonly #client: ApiClient;
  readonly #watches = new Set<RunningWatch>();
  readonly #others: FaultyClient[] = [];

  constructor(client: ApiClient, options: FaultyClientOptions) {
    super({
      unary: (request) => this.#inject(request, () => request.send(client)),
      watch: (request) => this.#watch(request),
      close: () => {
        this.breakWatches(unavailableError("client is closed"));
        return client.close();
      },
    });
    this.#client = client;
    this.clock = options.clock;
    this.calls = options.calls ?? [];
    this.onCall = options.onCall;
  }

  /** Wraps another client with the same faults and the same record of calls. */
  alongside(client: ApiClient): FaultyClient {
    const other = new FaultyClient(client, { clock: this.clock, calls: this.calls, onCall: (call) => this.onCall?.(call) });
    this.#others.push(other);
    return other;
  }

  /** Ends every watch: with an error as a broken connection would, or cleanly as a server does now and then. */
  breakWatches(reason?: unknown): void {
    for (const watch of this.#watches) {
      watch.end = { reason };
      watch.cut.abort(reason);
    }
    this.#watches.clear();
    for (const other of this.#others) other.breakWatches(reason);
  }

  async *#watch<T>(request: ApiRequest<AsyncIterable<WatchEvent<T>>>): AsyncGenerator<WatchEvent<T>, void> {
    await this.#inject(request, () => Promise.resolve());
    const watch: RunningWatch = { cut: new AbortController(), end: undefined };
    const callers = request.options?.signal;
    const signal = callers === undefined ? watch.cut.signal : AbortSignal.any([callers, watch.cut.signal]);
    this.#watches.add(watch);
    try {
      for await (const event of request.send(this.#client, { signal })) {
        if (watch.end !== undefined) break;
        yield event;
      }
    } catch (error) {
      if (watch.end === undefined) throw error;
    } finally {
      this.#watches.delete(watch);
    }
    if (watch.end?.reason !== undefined) throw watch.end.reason;
  }

  async #inject<T>(request: ApiRequest<unknown>, send: () => Promise<T>): Promise<T> {
    const call = toClientCall(request);
    const signal = request.options?.signal;
    // A real response never arrives synchronously.
    await Promise.resolve();
    signal?.throwIfAborted();
    this.calls.push(call);
    const { delayMs = 0, isAnswerLost = false } = this.onCall?.(call) ?? {};
    if (delayMs > 0) await delay(this.clock, delayMs, signal);
    const response = await send();
    if (isAnswerLost) throw unavailableError("the connection broke before the answer came");
    return response;
  }
}

function toClientCall({ verb, resource, subresource, namespace, name, body }: ApiRequest<unknown>): ClientCall {
  return {
    verb,
    resource: resource.resource,
    ...defined({ subresource, namespace, name }),
    // Copied, because the caller may modify its object later.
    ...(body !== undefined && { object: structuredClone(body) as KubeObject }),
  };
}
