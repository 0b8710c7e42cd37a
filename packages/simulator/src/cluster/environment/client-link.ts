// The way from one process to the api-servers, as its ApiClient: it stays with one server until the connection breaks.
//
// CL1. A call that failed for want of an answer may have been carried out.
// CL2. Events of a watch arrive in order and without a gap until it breaks.
import {
  type ApiClient,
  type CallOptions,
  type DiscoveryClient,
  type GroupVersionResource,
  isApiError,
  type KubeObject,
  type ListResult,
  type ObjectKey,
  unavailableError,
  type WatchEvent,
  type WatchOptions,
} from "@lenj/client";
import { Call, Delivery } from "@lenj/cluster/simulation";
import type { SimulatedProcess } from "../../kernel/process.js";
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

export class ClientLink implements ApiClient, Pick<DiscoveryClient, "discover"> {
  #server: Server | undefined;
  readonly #watches = new Set<() => void>();

  constructor(
    readonly env: Environment,
    readonly process: SimulatedProcess,
    readonly user: string,
    readonly faults: LinkFaults,
  ) {}

  get<T extends KubeObject>(...[gvr, key, options]: Parameters<ApiClient["get"]>): Promise<T> {
    return this.#ask(options, ({ client }, asked) => client.get<T>(gvr, key, asked));
  }
  list<T extends KubeObject>(...[gvr, options]: Parameters<ApiClient["list"]>): Promise<ListResult<T>> {
    if (gvr.group === podMetrics.group) return this.#ask(options, async () => listPodMetrics<T>(this.env, options));
    return this.#ask(options, ({ client }, asked) => client.list<T>(gvr, asked));
  }
  discover(): ReturnType<DiscoveryClient["discover"]> {
    return this.#ask(undefined, ({ discovery }) => discovery.discover());
  }
  create<T extends KubeObject, R extends KubeObject = T>(...[gvr, object, options]: Parameters<ApiClient["create"]>): Promise<R> {
    const { name = options?.name ?? "", namespace = options?.namespace } = object.metadata ?? {};
    if (gvr.resource === "events" && !this.env.options.keepsEvents) return Promise.resolve(object as unknown as R);
    return this.#write("create", gvr, { name, ...(namespace !== undefined && { namespace }) }, options, ({ client }, asked) =>
      client.create<T, R>(gvr, object as T, asked),
    );
  }
  update<T extends KubeObject>(...[gvr, object, options]: Parameters<ApiClient["update"]>): Promise<T> {
    const { name = "", namespace, resourceVersion } = object.metadata ?? {};
    const key = { name, ...(namespace !== undefined && { namespace }) };
    return this.#write("update", gvr, key, options, ({ client }, asked) => client.update<T>(gvr, object as T, asked), resourceVersion);
  }
  patch<T extends KubeObject>(...[gvr, key, patch, options]: Parameters<ApiClient["patch"]>): Promise<T> {
    if (gvr.resource === "events" && !this.env.options.keepsEvents) return Promise.resolve(patch.body as T);
    return this.#write("patch", gvr, key, options, ({ client }, asked) => client.patch<T>(gvr, key, patch, asked));
  }
  delete(...[gvr, key, options]: Parameters<ApiClient["delete"]>): Promise<void> {
    return this.#write("delete", gvr, key, options, ({ client }, asked) => client.delete(gvr, key, asked));
  }
  deleteCollection(...[gvr, select, options]: Parameters<ApiClient["deleteCollection"]>): Promise<void> {
    return this.#write("delete all", gvr, { name: "*", ...select }, options, ({ client }, asked) =>
      client.deleteCollection(gvr, select, asked),
    );
  }

  async *watch<T extends KubeObject>(gvr: GroupVersionResource, options: WatchOptions = {}): AsyncIterable<WatchEvent<T>> {
    const { signal } = options;
    signal?.throwIfAborted();
    const server = this.#connect();
    const delivery = new Delivery<WatchEvent<T>>(this.process, () => this.#delayMs() + this.#lagMs(gvr.resource));
    const hangUp = new AbortController();
    const serving = server.process;
    const end = (): void => void this.env.loop.after(this.#delayMs(), () => serving.run(() => hangUp.abort(new Error("client hung up"))));
    const breakOff = (): void => {
      delivery.breakOff(unavailableError(breakMessage));
      end();
    };
    const disconnect = server.connect(breakOff);
    this.#watches.add(breakOff);
    const onAbort = (): void => delivery.breakOff(signal?.reason);
    signal?.addEventListener("abort", onAbort, { once: true });
    this.env.loop.after(this.#delayMs(), () =>
      server.serve(this.user, ({ client }) => void delivery.forward(client.watch<T>(gvr, { ...options, signal: hangUp.signal }))),
    );
    try {
      yield* delivery;
    } finally {
      signal?.removeEventListener("abort", onAbort);
      this.#watches.delete(breakOff);
      disconnect();
      end();
    }
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  /** The next call may go to another server. */
  breakWatches(): void {
    this.#server = undefined;
    for (const breakOff of [...this.#watches]) breakOff();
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

  #ask<T, O extends CallOptions>(options: O | undefined, act: (side: ServerSide, options: Omit<O, "signal">) => Promise<T>): Promise<T> {
    const { loop, networkFaults } = this.env;
    // Who gives up waits no longer; what was asked for is done all the same.
    const { signal, ...asked } = options ?? ({} as O);
    const call = new Call<T>(this.process, () => this.#delayMs(), signal);
    let server: Server;
    try {
      server = this.#connect();
    } catch (error) {
      call.fail(error);
      return call.result;
    }
    const disconnect = server.connect(() => call.fail(unavailableError(breakMessage)));
    call.whenOver(disconnect);
    const isLost = loop.chance(networkFaults.lostCallPerMille);
    const isAnswerLost = loop.chance(networkFaults.lostAnswerPerMille);
    call.send(() => {
      if (isLost) call.fail(unavailableError(breakMessage));
      else
        server.serve(this.user, (side) => {
          loop.actor = this.user;
          const work = act(side, asked);
          if (isAnswerLost) {
            const forget = (): void => call.fail(unavailableError(breakMessage));
            work.then(forget, forget);
          } else call.answer(work);
        });
    });
    return call.result;
  }

  #write<T, O extends CallOptions & { readonly subresource?: string }>(
    verb: string,
    resource: GroupVersionResource,
    key: ObjectKey,
    options: O | undefined,
    act: (side: ServerSide, options: Omit<O, "signal">) => Promise<T>,
    changes?: string,
  ): Promise<T> {
    const what = `${verb} ${resource.resource}${options?.subresource === undefined ? "" : `/${options.subresource}`} ${key.namespace ?? ""}/${key.name}`;
    const { chronicle } = this.env;
    // Told where the answer is given: it counts as given from then on, whether it arrives or not.
    return this.#ask(options, async (side, asked) => {
      try {
        const answer = await act(side, asked);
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
