// An api-server over its link to the store.

import type { APIServer } from "@lenj/apiserver/assembly";
import { createInProcessDiscovery } from "@lenj/apiserver/in-process-client";
import { getOrInsert } from "@lenj/base";
import { clientFor, startAPIServer } from "@lenj/cluster/control-plane";
import type { SkewedClock } from "@lenj/virtual-world";
import type { Environment, Server, ServerSide } from "./environment.js";
import { guardedStorage } from "./guarded-storage.js";
import { Host } from "./host.js";
import { StoreLink } from "./store-link.js";

export class APIServerHost extends Host implements Server {
  readonly #clients = new Map<string, ServerSide>();
  #server: APIServer | undefined;
  link: StoreLink | undefined;

  constructor(
    env: Environment,
    readonly number: number,
  ) {
    super(env, `api-server-${number}`);
  }

  get isServing(): boolean {
    return this.isUp && this.#server !== undefined;
  }

  protected boot(clock: SkewedClock): void {
    const { env, process, number } = this;
    const link = new StoreLink(env.store, process, env.storeFaults, env.latencyMs);
    this.link = link;
    const storage = env.bug?.storageOf?.(link, env) ?? (env.options.competitors ? guardedStorage(link, clock) : link);
    const logger = env.chronicle.loggerOf(this.name);
    const featureGates = { StorageVersionMigrator: true };
    startAPIServer({ featureGates, clock, random: env.newRandom(), logger, storage, address: `10.200.0.${20 + number}` }).then(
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
  }

  sideOf(user: string): ServerSide {
    const server = this.#server as APIServer;
    const side = getOrInsert(this.#clients, user, () => ({ client: clientFor(server, user), discovery: createInProcessDiscovery(server) }));
    return side;
  }
}
