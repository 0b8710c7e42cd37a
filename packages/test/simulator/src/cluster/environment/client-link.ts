// The ApiClient of a simulated process. It stays with one server until the connection breaks.
//
// CL1. A request without a response may have been executed.
// CL2. Events of a watch arrive in order and without a gap until it breaks.

import { delay } from "@lenj/base";
import {
  type ApiRequest,
  type DiscoveryClient,
  InterceptedClient,
  isApiError,
  isWrite,
  type KubeObject,
  type ListOptions,
  unavailableError,
  type WatchEvent,
} from "@lenj/client";
import { type SimulatedProcess, SkewedClock } from "@lenj/virtual-world";
import { Dialer } from "./dialer.js";
import { digestOf } from "./digest.js";
import type { Environment, Server, ServerSide } from "./environment.js";
import { listPodMetrics, podMetrics } from "./pod-metrics.js";

export const noLinkFaults = (): LinkFaults => ({ watchLagMs: 0, lateResource: undefined, isCut: false });

/** What is wrong with the connections of one process; it outlives the process. */
export interface LinkFaults {
  watchLagMs: number;
  /** The plural of the one resource whose watches are late; undefined: all are. */
  lateResource: string | undefined;
  /** Nobody answers. */
  isCut: boolean;
}

const breakMessage = "read: connection reset by peer";

export class ClientLink extends InterceptedClient implements Pick<DiscoveryClient, "discover"> {
  #server: Server | undefined;
  readonly #dialer: Dialer;

  constructor(
    readonly env: Environment,
    readonly process: SimulatedProcess,
    readonly user: string,
    readonly faults: LinkFaults,
  ) {
    super({ unary: (request) => this.#unary(request), watch: (request) => this.#watch(request), close: () => Promise.resolve() });
    this.#dialer = new Dialer(process, unavailableError);
  }

  discover(): ReturnType<DiscoveryClient["discover"]> {
    return this.#call(undefined, ({ discovery }) => discovery.discover());
  }

  #unary<R>(request: ApiRequest<Promise<R>>): Promise<R> {
    const { verb, resource, options, body } = request;
    if (verb === "list" && resource.group === podMetrics.group)
      return this.#call(options?.signal, async () => listPodMetrics(this.env, options as ListOptions) as R);
    if (resource.resource === "events" && (verb === "create" || verb === "patch") && !this.env.options.keepsEvents)
      return Promise.resolve(body as R);
    // The server completes a request even if its caller has given up.
    const send = ({ client }: ServerSide): Promise<R> => request.send(client, { signal: undefined });
    return isWrite(request) ? this.#write(request, send) : this.#call(options?.signal, send);
  }

  async *#watch<T>(request: ApiRequest<AsyncIterable<WatchEvent<T>>>): AsyncIterable<WatchEvent<T>> {
    const signal = request.options?.signal;
    signal?.throwIfAborted();
    const server = this.#connect();
    const delays = [() => this.#delayMs(), () => this.#lagMs(request.resource.resource)] as const;
    yield* this.#dialer.stream(
      server.process,
      delays,
      (hangUp) => request.send(server.sideOf(this.user).client, { signal: hangUp }),
      signal,
    );
  }

  /** The next call may go to another server. */
  breakWatches(): void {
    this.#server = undefined;
    this.#dialer.breakStreams();
  }

  #lagMs(resource: string): number {
    const { watchLagMs, lateResource = resource } = this.faults;
    return lateResource === resource ? watchLagMs : 0;
  }

  #delayMs(): number {
    return this.env.latencyMs() + this.env.networkFaults.slowMs;
  }

  #connect(): Server {
    if (this.faults.isCut) throw unavailableError("connect: no route to host");
    if (this.#server?.isServing !== true) {
      const up = this.env.servers.filter(({ isServing }) => isServing);
      this.#server = up[this.env.loop.random.below(up.length)];
    }
    if (this.#server === undefined) throw unavailableError("connect: connection refused");
    return this.#server;
  }

  async #call<T>(signal: AbortSignal | undefined, act: (side: ServerSide) => Promise<T>): Promise<T> {
    const { loop, networkFaults } = this.env;
    let server: Server;
    try {
      server = this.#connect();
    } catch (error) {
      await delay(new SkewedClock(this.process, 1, 0), this.#delayMs(), signal);
      throw error;
    }
    const serve = async (): Promise<T> => {
      if (loop.chance(networkFaults.lostCallPerMille)) throw unavailableError(breakMessage);
      loop.actor = this.user;
      const work = act(server.sideOf(this.user));
      if (!loop.chance(networkFaults.lostAnswerPerMille)) return await work;
      await Promise.allSettled([work]);
      throw unavailableError(breakMessage);
    };
    return await this.#dialer.call(server.process, () => this.#delayMs(), serve, signal);
  }

  #write<T>(request: ApiRequest<Promise<T>>, act: (side: ServerSide) => Promise<T>): Promise<T> {
    const { resource, subresource, namespace } = request;
    const verb = request.verb === "deletecollection" ? "delete all" : request.verb;
    const key = { name: verb === "delete all" ? "*" : (request.name ?? ""), ...(namespace !== undefined && { namespace }) };
    const changes = verb === "update" ? (request.body as KubeObject).metadata?.resourceVersion : undefined;
    const what = `${verb} ${resource.resource}${subresource === undefined ? "" : `/${subresource}`} ${namespace ?? ""}/${key.name}`;
    const { chronicle } = this.env;
    // Recorded at the server: a write counts as acknowledged even if the response is lost.
    return this.#call(request.options?.signal, async (side) => {
      try {
        const answer = await act(side);
        const written = answer as KubeObject | undefined;
        const name = key.name === "" ? (written?.metadata?.name ?? "") : "";
        const state = written === undefined ? "" : digestOf(written);
        const revision = written?.metadata?.resourceVersion;
        chronicle.note(this.user, `${what}${name}${state && ` (${state})`}`, revision === undefined ? {} : { revision });
        this.env.onAcknowledged({ by: this.user, verb, resource, key, changes, answer: written });
        return answer;
      } catch (error) {
        if (isApiError(error)) chronicle.note(this.user, `${what} is refused`, { error });
        throw error;
      }
    });
  }
}
