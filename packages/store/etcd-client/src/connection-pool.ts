// Endpoints of a cluster and which of them to talk to.
//
// Owns:  one lazily dialled channel per endpoint, and the position of the preferred one.
// Not:   whether one still answers (endpoint.ts), retries (call-retry.ts), streams (watch-stream.ts).
// P1. All calls prefer the same endpoint until someone reports that it failed.
// P2. A report about an endpoint that is no longer preferred changes nothing (many calls fail at once when a server dies).
// P3. While one endpoint's probe is late, all others are probed. The first to respond replaces it.

import { type Clock, pause } from "@lenj/base";
import type { Dialer } from "./channel.js";
import { Endpoint, type EndpointParts } from "./endpoint.js";
import { EtcdError } from "./errors.js";
import type { EtcdClientOptions } from "./etcd-client.js";

const probeRetryMs = 200;

interface Place {
  readonly url: string;
  current: Endpoint | undefined;
}

export class ConnectionPool {
  readonly #endpoints: Place[];
  readonly #parts: EndpointParts;
  /** Given up, with calls that they may still answer. */
  readonly #retired = new Set<Endpoint>();
  #preferred = 0;
  #closed = false;

  constructor(
    options: EtcdClientOptions,
    clock: Clock,
    private readonly dial: Dialer,
  ) {
    if (options.endpoints.length === 0) throw new EtcdError("INVALID_ARGUMENT", "etcdclient: no available endpoints");
    this.#endpoints = options.endpoints.map((url) => ({ url, current: undefined }));
    this.#parts = {
      clock,
      patience: { roundTripMs: 0 },
      isOnly: options.endpoints.length === 1,
      onLate: (endpoint, signal) => {
        for (const [position, { current }] of this.#endpoints.entries())
          if (current !== endpoint) void this.#probeSuccessor(position, endpoint, signal);
      },
      onLost: (endpoint) => this.#replace(endpoint),
    };
  }

  get size(): number {
    return this.#endpoints.length;
  }

  /** The latest estimate for a request that needs a quorum. */
  get roundTripMs(): number {
    return this.#parts.patience.roundTripMs;
  }

  /** The endpoint that calls should use now. */
  preferred(): Endpoint {
    return this.#dial(this.#preferred);
  }

  /** One endpoint by URL, as given in the options. */
  byURL(url: string): Endpoint {
    const position = this.#endpoints.findIndex((endpoint) => endpoint.url === url);
    if (position < 0) throw new EtcdError("INVALID_ARGUMENT", `Cannot call ${url}: not an endpoint of this client`);
    return this.#dial(position);
  }

  /** Says that nobody answered at `endpoint`: the next call prefers the one after it. */
  reportFailure(endpoint: Endpoint): void {
    if (this.#endpoints[this.#preferred]?.current !== endpoint) return;
    this.#preferred = (this.#preferred + 1) % this.#endpoints.length;
  }

  close(): void {
    this.#closed = true;
    for (const endpoint of this.#endpoints) {
      endpoint.current?.close();
      endpoint.current = undefined;
    }
    for (const endpoint of this.#retired) endpoint.close();
    this.#retired.clear();
  }

  /** P3. */
  async #probeSuccessor(position: number, late: Endpoint, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const candidate = this.#dial(position);
      const outcome = await candidate.probe(signal);
      if (signal.aborted) return;
      if (outcome === "responded") {
        if (this.#endpoints[this.#preferred]?.current === late) this.#preferred = position;
        return late.giveUp();
      }
      if (outcome === "silent") candidate.giveUp();
      await pause(this.#parts.clock, probeRetryMs, signal);
    }
  }

  /** What leads nowhere now may be slow to notice when it does again: the next call there dials anew. */
  #replace(endpoint: Endpoint): void {
    this.reportFailure(endpoint);
    const place = this.#endpoints.find(({ current }) => current === endpoint);
    if (place !== undefined) place.current = undefined;
    this.#retired.add(endpoint);
    endpoint.retire(() => this.#retired.delete(endpoint));
  }

  #dial(position: number): Endpoint {
    if (this.#closed) throw new EtcdError("CLOSED", "etcd client is closed");
    const place = this.#endpoints[position] as Place;
    if (place.current !== undefined) return place.current;
    const { streams, calls } = this.dial(place.url);
    place.current = new Endpoint(place.url, streams, calls, this.#parts);
    return place.current;
  }
}
