// An api-server over its link to the store, and the connections that clients have to it.
//
// AH1. Every connection to a process that dies breaks.
import type { APIServer } from "@lenj/apiserver/assembly";
import { createInProcessDiscovery } from "@lenj/apiserver/in-process-client";
import { clientFor, startAPIServer } from "@lenj/cluster/control-plane";
import type { SkewedClock } from "../../kernel/process.js";
import type { Environment, Server, ServerSide } from "./environment.js";
import { guardedStorage } from "./guarded-storage.js";
import { Host } from "./host.js";
import { StoreLink } from "./store-link.js";

export class APIServerHost extends Host implements Server {
  readonly #connections = new Set<() => void>();
  readonly #clients = new Map<string, ServerSide>();
  #server: APIServer | undefined;
  link: StoreLink | undefined;

  constructor(
    env: Environment,
    readonly number: number,
  ) {
    super(env, `api-server-${number}`);
  }

  /** `onBroken` is called once, unless the result was called before. */
  connect(onBroken: () => void): () => void {
    this.#connections.add(onBroken);
    return () => this.#connections.delete(onBroken);
  }

  breakConnections(): void {
    const broken = [...this.#connections];
    this.#connections.clear();
    for (const onBroken of broken) onBroken();
  }

  get isServing(): boolean {
    return this.isUp && this.#server !== undefined;
  }

  /** Runs in the api-server, as soon as it can; what reaches one that died since is lost with its connection. */
  serve(user: string, act: (side: ServerSide) => void): void {
    this.process.run(() => {
      if (this.#server !== undefined) act(this.#sideOf(this.#server, user));
      else this.breakConnections();
    });
  }

  protected boot(clock: SkewedClock): void {
    const { env, process, number } = this;
    const link = new StoreLink(env.store, process, env.storeFaults, env.latencyMs);
    this.link = link;
    const storage = env.bug?.storageOf?.(link, env) ?? (env.options.competitors ? guardedStorage(link, clock) : link);
    const logger = env.chronicle.loggerOf(this.name);
    startAPIServer({ clock, random: env.newRandom(), logger, storage, address: `10.200.0.${20 + number}` }).then(
      (server) => {
        this.#server = server;
        this.keep(server);
        void server.failed.then((error) => this.exit(process, error));
      },
      (error: Error) => this.exit(process, error),
    );
  }

  protected override onCrashed(): void {
    this.#server = undefined;
    this.#clients.clear();
    this.breakConnections();
  }

  #sideOf(server: APIServer, user: string): ServerSide {
    let side = this.#clients.get(user);
    if (side === undefined) {
      side = { client: clientFor(server, user), discovery: createInProcessDiscovery(server) };
      this.#clients.set(user, side);
    }
    return side;
  }
}
