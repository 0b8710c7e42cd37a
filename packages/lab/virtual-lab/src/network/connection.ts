// A connection between two processes that carries many calls, like HTTP/2.
//
// C1. A call without a response may have been executed.
// C2. When one process exits, the other learns of it over the network: behind a partition, only by a timeout.
import { BoundedQueue } from "@lenj/base";
import type { Incarnation } from "../kernel/incarnation.js";
import { type HostNetwork, sizeOf } from "./host-network.js";
import { Wire } from "./wire.js";

/** A stream whose reader is further behind is reset. */
const unreadMax = 100_000;
const resetByPeer = "read: connection reset by peer";

export class Connection {
  /** As the client sees it. */
  isOpen = true;
  readonly #up: Wire;
  readonly #down: Wire;
  readonly #clientCalls = new Set<(error: unknown) => void>();
  readonly #serverCalls = new Set<AbortController>();
  readonly #onClientExit = (): void => this.#up.send("TCP reset", 0, () => this.close(resetByPeer));
  readonly #onServerExit = (): void => this.#down.send("TCP reset", 0, () => this.close(resetByPeer));

  constructor(
    network: HostNetwork,
    readonly client: Incarnation,
    readonly server: Incarnation,
    /** The error of the calls on a connection that broke. */
    readonly errorOf: (reason: string) => Error,
  ) {
    const onTimeout = (): void => this.close("i/o timeout");
    this.#up = new Wire(network, client, server, onTimeout);
    this.#down = new Wire(network, server, client, onTimeout);
    client.exitListeners.add(this.#onClientExit);
    server.exitListeners.add(this.#onServerExit);
  }

  /** `message` only counts as traffic. */
  send(label: string, message: unknown, arrive: () => void): void {
    if (this.isOpen && this.client.isAlive) this.#up.send(label, sizeOf(message), arrive);
  }

  /** Runs `serve` in the server. Its signal aborts when the client cancels. */
  call<T>(label: string, request: unknown, serve: (signal: AbortSignal) => Promise<T>, signal?: AbortSignal): Promise<T> {
    return new Promise((resolve, reject) => void this.#start(label, request, serve, { resolve, reject, signal }));
  }

  async *stream<T>(
    label: string,
    request: unknown,
    serve: (signal: AbortSignal) => AsyncIterable<T>,
    signal?: AbortSignal,
  ): AsyncGenerator<T, void> {
    const inbox = new BoundedQueue<T>(unreadMax);
    let failure: { readonly error: unknown } | undefined;
    const reject = (error: unknown): void => {
      failure = { error };
      if (signal?.aborted === true) inbox.fail(error);
      else inbox.close();
    };
    const forward = async (cancelled: AbortSignal): Promise<void> => {
      for await (const message of serve(cancelled))
        this.#reply(label, message, () => inbox.offer(message) || cancel(this.errorOf(resetByPeer)));
    };
    const cancel = this.#start(label, request, forward, { resolve: () => inbox.close(), reject, signal });
    try {
      yield* inbox;
      if (failure !== undefined) throw failure.error;
    } finally {
      cancel(undefined);
    }
  }

  close(reason: string): void {
    if (!this.isOpen) return;
    this.isOpen = false;
    this.#up.clear();
    this.#down.clear();
    this.client.exitListeners.delete(this.#onClientExit);
    this.server.exitListeners.delete(this.#onServerExit);
    const error = this.errorOf(reason);
    for (const fail of [...this.#clientCalls]) this.client.run(() => fail(error));
    for (const call of [...this.#serverCalls]) this.server.run(() => call.abort(error));
  }

  #reply(label: string, message: unknown, arrive: () => void): void {
    if (this.isOpen && this.server.isAlive) this.#down.send(`response to ${label}`, sizeOf(message), arrive);
  }

  /** Returns the function that cancels the call. */
  #start<T>(label: string, request: unknown, serve: (signal: AbortSignal) => Promise<T>, caller: Caller<T>): (error: unknown) => void {
    const { resolve, reject, signal } = caller;
    signal?.throwIfAborted();
    if (!this.isOpen) throw this.errorOf(resetByPeer);
    const call = new AbortController();
    const end = (): boolean => {
      signal?.removeEventListener("abort", onAbort);
      return this.#clientCalls.delete(cancel);
    };
    const cancel = (error: unknown): void => {
      if (!end()) return;
      reject(error);
      this.send(`cancel ${label}`, undefined, () => call.abort(this.errorOf("the client cancelled the call")));
    };
    const onAbort = (): void => cancel(signal?.reason);
    signal?.addEventListener("abort", onAbort);
    this.#clientCalls.add(cancel);
    const respond = async (): Promise<void> => {
      this.#serverCalls.add(call);
      try {
        const response = await serve(call.signal);
        this.#reply(label, response, () => end() && resolve(response));
      } catch (error) {
        this.#reply(label, undefined, () => end() && reject(error));
      }
      this.#serverCalls.delete(call);
    };
    this.send(label, request, () => void respond());
    return cancel;
  }
}

interface Caller<T> {
  readonly resolve: (response: T) => void;
  readonly reject: (error: unknown) => void;
  readonly signal: AbortSignal | undefined;
}
