// An api-server over its link to the store, and the connections that clients have to it.
//
// AH1. Every connection to a process that dies breaks.
import type { APIServer } from "@lenj/apiserver/assembly";
import { createInProcessDiscovery } from "@lenj/apiserver/in-process-client";
import type { ApiClient, DiscoveryClient } from "@lenj/client";
import { clientFor, startAPIServer } from "@lenj/cluster/control-plane";
import type { SkewedClock } from "../../world/process.js";
import { guardedStorage } from "./guarded-storage.js";
import { Host } from "./host.js";
import { StoreLink } from "./store-link.js";
import type { World } from "./world.js";

export interface ServerSide {
  readonly client: ApiClient;
  readonly discovery: Pick<DiscoveryClient, "discover">;
}

export class APIServerHost extends Host {
  readonly #connections = new Set<() => void>();
  readonly #clients = new Map<string, ServerSide>();
  #server: APIServer | undefined;
  link: StoreLink | undefined;

  constructor(
    world: World,
    readonly number: number,
  ) {
    super(world, `api-server-${number}`);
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
    const { world, process, number } = this;
    const link = new StoreLink(world.store, process, world.storeTrouble, world.latencyMs);
    this.link = link;
    const storage = world.plant?.storageOf?.(link, world) ?? (world.options.competitors ? guardedStorage(link, clock) : link);
    const logger = world.chronicle.loggerOf(this.name);
    startAPIServer({ clock, random: world.newRandom(), logger, storage, address: `10.200.0.${20 + number}` }).then(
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
