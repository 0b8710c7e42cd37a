// One client for the whole kubelet, whose credentials may change under it.
import type { Clock } from "@lenj/base";
import { type ApiClient, InterceptedClient } from "@lenj/client";

/** As long as a request may take. */
const lastCallsMs = 60_000;

export class ReplaceableClient extends InterceptedClient {
  #current: ApiClient;
  readonly #leaving = new Set<ApiClient>();

  constructor(
    client: ApiClient,
    private readonly clock: Clock,
  ) {
    super({
      unary: (request) => request.send(this.#current),
      watch: (request) => request.send(this.#current),
      close: () => this.#close(),
    });
    this.#current = client;
  }

  /** Sends new requests to `next`. The old client is closed after a minute; informers then reopen their watches. */
  replace(next: ApiClient): void {
    const old = this.#current;
    this.#current = next;
    this.#leaving.add(old);
    this.clock.after(lastCallsMs, () => {
      if (this.#leaving.delete(old)) void old.close();
    });
  }

  async #close(): Promise<void> {
    const all = [this.#current, ...this.#leaving];
    this.#leaving.clear();
    await Promise.all(all.map((client) => client.close()));
  }
}
