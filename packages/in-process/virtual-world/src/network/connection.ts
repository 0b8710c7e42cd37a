// A connection between two processes that carries many calls, like HTTP/2.
//
// C1. A call without a response may have been executed.
// C2. When one process exits, the other learns of it over the network: behind a partition, only by a timeout.
import { BoundedQueue } from "@lenj/base";
import type { VirtualProcess } from "../process.js";

/** A stream whose reader is further behind is reset. */
const unreadMax = 100_000;
const resetByPeer = "read: connection reset by peer";

/** The message of a packet without data. */
export const reset = Symbol("reset");

/** One direction of a connection. Messages arrive in order. */
export interface Wire {
  /** Runs `arrive` in the receiver. `label` and `message` serve only traces and traffic counters. */
  send(label: string, message: unknown, arrive: () => void): void;
  /** Drops what has not arrived. */
  clear(): void;
}

export class Connection<Process extends VirtualProcess = VirtualProcess> {
  /** As the client sees it. */
  isOpen = true;
  readonly #up: Wire;
  readonly #down: Wire;
  readonly #clientCalls = new Set<(error: unknown) => void>();
  readonly #serverCalls = new Set<AbortController>();
  /** Closes the connection when everything that the client has sent has arrived. */
  readonly hangUp = (): void => this.#up.send("TCP reset", reset, () => this.close());
  readonly #onServerExit = (): void => this.#down.send("TCP reset", reset, () => this.close());

  constructor(
    readonly client: Process,
    readonly server: Process,
    wireOf: (from: Process, to: Process, onTimeout: () => void) => Wire,
    /** The error of the calls on a connection that broke. */
    readonly errorOf: (reason: string) => Error,
  ) {
    const onTimeout = (): void => this.close("i/o timeout");
    this.#up = wireOf(client, server, onTimeout);
    this.#down = wireOf(server, client, onTimeout);
    client.exitListeners.add(this.hangUp);
    server.exitListeners.add(this.#onServerExit);
  }

  send(label: string, message: unknown, arrive: () => void): void {
    if (this.isOpen && this.client.isAlive) this.#up.send(label, message, arrive);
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
        this.#reply(label, message, () => {
          // A reaction to a message is attributed to its receiver.
          this.client.loop.actor = undefined;
          if (!inbox.offer(message)) cancel(this.errorOf(resetByPeer));
        });
    };
    const cancel = this.#start(label, request, forward, { resolve: () => inbox.close(), reject, signal });
    try {
      yield* inbox;
      if (failure !== undefined) throw failure.error;
    } finally {
      cancel(undefined);
    }
  }

  close(reason: string = resetByPeer): void {
    if (!this.isOpen) return;
    this.isOpen = false;
    this.#up.clear();
    this.#down.clear();
    this.client.exitListeners.delete(this.hangUp);
    this.server.exitListeners.delete(this.#onServerExit);
    if (this.#clientCalls.size + this.#serverCalls.size === 0) return;
    const error = this.errorOf(reason);
    for (const fail of [...this.#clientCalls]) this.client.run(() => fail(error));
    for (const call of [...this.#serverCalls]) this.server.run(() => call.abort(error));
  }

  #reply(label: string, message: unknown, arrive: () => void): void {
    if (this.isOpen && this.server.isAlive) this.#down.send(`response to ${label}`, message, arrive);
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
      if (!this.isOpen) call.abort(this.errorOf(resetByPeer));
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
