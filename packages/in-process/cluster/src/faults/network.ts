// The connections between the hosts of an in-process cluster and its api-server. They behave like TCP: a partition holds messages back.
//
// N1. While no fault affects a link, a request is a direct call and takes no time.
// N2. A request without a response fails after `responseTimeoutMs`. It may have been executed, or may be executed later.
// N3. Watch events arrive in order and without a gap until the watch fails.
import { type ApiClient, ApiError, type ApiRequest, InterceptedClient, unavailableError } from "@lenj/client";
import { Call } from "../simulation/call.js";
import { Delivery } from "../simulation/delivery.js";
import { type Receiver, VirtualProcess } from "../simulation/process.js";
import { tooManyRequests } from "../simulation/throttled.js";
import type { Host } from "./host.js";

const responseTimeoutMs = 30_000;

export interface Partition {
  readonly target: string;
  readonly from?: string;
  readonly oneWay?: boolean;
}

export class Network<Server> {
  /** By the other host. A paused wire holds back its messages. */
  readonly #wires = new Map<Host, { readonly up: VirtualProcess; readonly down: VirtualProcess }>();
  readonly #connections = new Set<() => void>();
  #partitions: readonly Partition[] = [];

  constructor(readonly server: Host & { readonly running: Server | undefined }) {}

  /** Replaces all partitions. */
  partition(partitions: readonly Partition[]): void {
    this.#partitions = partitions;
    for (const host of this.#wires.keys()) this.#updateWires(host);
  }

  /** Breaks the open requests and watches of an api-server that was killed. */
  resetConnections(): void {
    for (const reset of [...this.#connections]) reset();
  }

  /** A client on `host`. `clientOf` gives the direct client of a running server. When `killed` aborts, all its requests fail. */
  client(host: Host, clientOf: (server: Server) => ApiClient, killed?: AbortSignal): ApiClient {
    return new InterceptedClient({
      unary: (request) => this.call(host, (server) => request.send(clientOf(server)), { signal: request.options?.signal, killed }),
      watch: (request) => this.#watch(host, request, clientOf, killed),
      close: () => Promise.resolve(),
    });
  }

  /** Runs `act` on the server, as a request from `host`. */
  call<T>(
    host: Host,
    act: (server: Server) => Promise<T>,
    { signal, killed }: { readonly signal?: AbortSignal | undefined; readonly killed?: AbortSignal | undefined } = {},
  ): Promise<T> {
    const serve = (): Promise<T> => {
      const server = this.#accept(host, killed);
      return server instanceof Error ? Promise.reject(server) : act(server);
    };
    if (!this.#isImpaired(host) || killed?.aborted === true) return serve();
    const call = new Call<T>(this.#inbound(host), () => this.#delayMs(host), signal);
    const timeout = host.process.after(responseTimeoutMs, () => call.abort(unavailableError("i/o timeout")));
    call.whenOver(() => timeout.cancel());
    call.whenOver(
      this.#connect(
        (error) => call.fail(error),
        (error) => call.abort(error),
        killed,
      ),
    );
    const arrive = (): void => {
      if (!call.isOver) this.server.process.run(() => call.answer(serve()));
    };
    host.process.run(() => call.send(() => this.#wiresOf(host).up.run(arrive)));
    return call.result;
  }

  /** Runs each action on `host` when a watch event would get there: for what a host learns from a watch that it shares with others. */
  relayTo(host: Host): (action: () => void) => void {
    const delivery = new Delivery(this.#inbound(host), () => host.delayMs || undefined);
    return (action) => delivery.travel(action);
  }

  /** Forgets a host that has been removed. */
  remove(host: Host): void {
    this.#wires.delete(host);
  }

  async *#watch<T>(
    host: Host,
    request: ApiRequest<AsyncIterable<T>>,
    clientOf: (server: Server) => ApiClient,
    killed: AbortSignal | undefined,
  ): AsyncIterable<T> {
    const signal = request.options?.signal;
    const delivery = new Delivery<T>(this.#inbound(host), () => this.#delayMs(host) || undefined);
    const hangUp = new AbortController();
    const onAbort = (): void => delivery.abort(signal?.reason);
    signal?.throwIfAborted();
    signal?.addEventListener("abort", onAbort, { once: true });
    const disconnect = this.#connect(
      (error) => delivery.breakOff(error),
      (error) => delivery.abort(error),
      killed,
    );
    try {
      const open = async (server: Server): Promise<void> =>
        void delivery.forward(request.send(clientOf(server), { signal: hangUp.signal }));
      await this.call(host, open, { signal, killed });
      yield* delivery;
    } finally {
      signal?.removeEventListener("abort", onAbort);
      disconnect();
      hangUp.abort(new Error("client hung up"));
    }
  }

  /** Registers a request or watch, to be told if either end is killed. Returns the function that removes it. */
  #connect(onReset: (error: Error) => void, onKilled: (error: Error) => void, killed: AbortSignal | undefined): () => void {
    const reset = (): void => onReset(unavailableError("read: connection reset by peer"));
    const abort = (): void => onKilled(killedError());
    this.#connections.add(reset);
    killed?.addEventListener("abort", abort, { once: true });
    return () => {
      this.#connections.delete(reset);
      killed?.removeEventListener("abort", abort);
    };
  }

  #accept(host: Host, killed: AbortSignal | undefined): Server | Error {
    if (killed?.aborted === true) return killedError();
    if (this.server.running === undefined) return unavailableError("connect: connection refused");
    return host.isThrottled ? new ApiError(tooManyRequests) : this.server.running;
  }

  #isImpaired(host: Host): boolean {
    const { up, down } = this.#wiresOf(host);
    return up.isPaused || down.isPaused || host.process.isPaused || this.server.process.isPaused || this.#delayMs(host) > 0;
  }

  #delayMs(host: Host): number {
    return host.delayMs + this.server.delayMs;
  }

  /** What the server sends passes the wire, and then waits for the host's process. */
  #inbound(host: Host): Receiver {
    const { loop } = host.process;
    const { down } = this.#wiresOf(host);
    const run = (action: () => void): void => down.run(() => host.process.run(action));
    return { loop, isAlive: true, run, after: (delayMs, action) => loop.after(delayMs, () => run(action)) };
  }

  #wiresOf(host: Host): { readonly up: VirtualProcess; readonly down: VirtualProcess } {
    let wires = this.#wires.get(host);
    if (wires === undefined) {
      wires = { up: new VirtualProcess(host.process.loop), down: new VirtualProcess(host.process.loop) };
      this.#wires.set(host, wires);
      this.#updateWires(host);
    }
    return wires;
  }

  #updateWires(host: Host): void {
    const { up, down } = this.#wiresOf(host);
    const update = (wire: VirtualProcess, sender: string, receiver: string): void => {
      const drops = ({ target, from, oneWay }: Partition): boolean =>
        (target === sender && (from ?? receiver) === receiver) || (oneWay !== true && target === receiver && (from ?? sender) === sender);
      if (this.#partitions.some(drops)) wire.pause();
      else wire.resume();
    };
    update(up, host.name, this.server.name);
    update(down, this.server.name, host.name);
  }
}

const killedError = (): Error => unavailableError("the process was killed");
