// The connections between the hosts of an in-process cluster and its api-server. They behave like TCP: a partition holds messages back.
//
// N1. While no fault affects a link, a request is a direct call and takes no time.
// N2. A request without a response fails after `responseTimeoutMs`. It may have been executed, or may be executed later.
// N3. Watch events arrive in order and without a gap until the watch fails.
import type { Timer } from "@lenj/base";
import { type ApiClient, ApiError, type ApiRequest, InterceptedClient, unavailableError } from "@lenj/client";
import { Connection, DelayWire, tooManyRequests, VirtualProcess, type Wire } from "@lenj/virtual-world";
import type { Host } from "./host.js";

const responseTimeoutMs = 30_000;
const killedReason = "the process was killed";

export interface Partition {
  readonly target: string;
  readonly from?: string;
  readonly oneWay?: boolean;
}

const drops = ({ target, from, oneWay }: Partition, sender: string, receiver: string): boolean =>
  (target === sender && (from ?? receiver) === receiver) || (oneWay !== true && target === receiver && (from ?? sender) === sender);

export class Network<Server> {
  /** By the other host. A paused wire holds back its messages. */
  readonly #wires = new Map<Host, { readonly up: VirtualProcess; readonly down: VirtualProcess }>();
  #partitions: readonly Partition[] = [];
  readonly #heldBack = new WeakMap<Partition, number>();

  constructor(readonly server: Host & { readonly running: Server | undefined }) {}

  /** Replaces all partitions. */
  partition(partitions: readonly Partition[]): void {
    this.#partitions = partitions;
    for (const host of this.#wires.keys()) this.#updateWires(host);
  }

  /** The messages that one of the objects given to `partition` has held back. */
  hitsOf(partition: Partition): number {
    return this.#heldBack.get(partition) ?? 0;
  }

  /** Breaks the open requests and watches of an api-server that was killed. */
  resetConnections(): void {
    for (const reset of [...this.server.process.exitListeners]) reset();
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
    const { connection, close } = this.#connect(host, killed, () => this.#delay(host, this.server));
    return connection.call("", undefined, serve, signal).finally(close);
  }

  /** Runs each action on `host` when a watch event would get there: for what a host learns from a watch that it shares with others. */
  relayTo(host: Host): (action: () => void) => void {
    const wire = new DelayWire(this.#inbound(host), () => this.#delay(host) || undefined);
    return (action) => wire.send("", undefined, action);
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
    const { connection, timeout, close } = this.#connect(host, killed, () => this.#delay(host, this.server) || undefined);
    const accept = (): Server | Error => this.#accept(host, killed);
    /** The first message stands for the response's headers. */
    async function* serve(signal: AbortSignal): AsyncIterable<T | undefined> {
      const server = accept();
      if (server instanceof Error) throw server;
      const events = request.send(clientOf(server), { signal });
      yield undefined;
      yield* events;
    }
    try {
      if (killed?.aborted === true) throw unavailableError(killedReason);
      for await (const event of connection.stream("", undefined, serve, request.options?.signal)) {
        if (event === undefined) timeout.cancel();
        else yield event;
      }
    } finally {
      close();
    }
  }

  /** A connection for one request. */
  #connect(
    host: Host,
    killed: AbortSignal | undefined,
    delayMs: () => number | undefined,
  ): { connection: Connection; timeout: Timer; close: () => void } {
    const { up } = this.#wiresOf(host);
    const outbound = new DelayWire({ loop: up.loop, run: (action) => this.#pass(up, host, this.server, action) }, delayMs);
    // What has reached a paused server is executed later, even if the connection closes.
    const upWire: Wire = {
      send: (label, message, arrive) =>
        host.process.run(() => connection.isOpen && outbound.send(label, message, () => this.server.process.run(arrive))),
      clear: () => outbound.clear(),
    };
    const wireOf = (from: VirtualProcess): Wire => (from === host.process ? upWire : new DelayWire(this.#inbound(host), delayMs));
    const connection: Connection = new Connection(host.process, this.server.process, wireOf, unavailableError);
    const timeout = host.process.after(responseTimeoutMs, () => connection.close("i/o timeout"));
    const onKilled = (): void => connection.close(killedReason);
    killed?.addEventListener("abort", onKilled);
    const close = (): void => {
      timeout.cancel();
      killed?.removeEventListener("abort", onKilled);
      connection.close("client hung up");
    };
    return { connection, timeout, close };
  }

  #accept(host: Host, killed: AbortSignal | undefined): Server | Error {
    if (killed?.aborted === true) return unavailableError(killedReason);
    if (this.server.running === undefined) return unavailableError("connect: connection refused");
    if (!host.isThrottled) return this.server.running;
    host.hits.throttle++;
    return new ApiError(tooManyRequests);
  }

  #isImpaired(host: Host): boolean {
    const { up, down } = this.#wiresOf(host);
    return up.isPaused || down.isPaused || host.process.isPaused || this.server.process.isPaused || host.delayMs + this.server.delayMs > 0;
  }

  /** The delay of one message between these hosts, which counts as their hit. */
  #delay(...hosts: readonly Host[]): number {
    for (const { delayMs, hits } of hosts) if (delayMs > 0) hits.delay++;
    return hosts.reduce((sum, { delayMs }) => sum + delayMs, 0);
  }

  #pass(wire: VirtualProcess, sender: Host, receiver: Host, action: () => void): void {
    for (const one of this.#partitions) if (drops(one, sender.name, receiver.name)) this.#heldBack.set(one, this.hitsOf(one) + 1);
    wire.run(action);
  }

  /** What the server sends passes the wire, and then waits for the host's process. */
  #inbound(host: Host): DelayWire["receiver"] {
    const { loop } = host.process;
    const { down } = this.#wiresOf(host);
    return { loop, run: (action) => this.#pass(down, this.server, host, () => host.process.run(action)) };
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
      if (this.#partitions.some((one) => drops(one, sender, receiver))) wire.pause();
      else wire.resume();
    };
    update(up, host.name, this.server.name);
    update(down, this.server.name, host.name);
  }
}
