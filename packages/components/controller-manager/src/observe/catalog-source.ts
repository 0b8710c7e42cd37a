// Asks the api-server what it serves, not more often than somebody needs to know.
import type { Clock } from "@lenj/base";
import type { DiscoveryClient } from "@lenj/client";
import { ResourceCatalog } from "../core/resource-catalog.js";

export class CatalogSource {
  readonly #client: Pick<DiscoveryClient, "discover">;
  readonly #clock: Clock;
  #last: { readonly catalog: ResourceCatalog; readonly atMs: number } | undefined;

  constructor(client: Pick<DiscoveryClient, "discover">, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
  }

  /** Rejects when the api-server does not answer: an old catalogue would hide what a namespace holds. */
  async read(options: { readonly maxAgeMs: number; readonly signal: AbortSignal }): Promise<ResourceCatalog> {
    const nowMs = this.#clock.monotonicMs();
    if (this.#last !== undefined && nowMs - this.#last.atMs <= options.maxAgeMs) return this.#last.catalog;
    const catalog = new ResourceCatalog(await this.#client.discover({ signal: options.signal }));
    this.#last = { catalog, atMs: nowMs };
    return catalog;
  }
}
