// The interceptor behind every component's client: it fails over between two transports to the same api-server and logs outages.
//
// Owns:  the choice between gRPC and REST, and the outage log.
// Not:   retries (callers and informers decide), the transports themselves.
// S1. gRPC is used until it has failed for a while and REST responds. REST is then used until a probe finds gRPC working again.
// S2. No request is sent over both: the caller sees the failure that causes a failover, and decides whether to retry.
// S3. Requests for aggregated APIs always go over REST. gRPC rejects them without side effects, so resending is safe.
// S4. An outage is logged with its cause when it begins and then once a minute. Its end is logged once.
// S5. Servers start, stop and close connections in a healthy cluster, so an outage is only a warning at first.
import { type Clock, type Logger, silentLogger, type Timer } from "@lenj/base";
import type { ApiClient, WatchEvent } from "./api-client.js";
import { describeConnectionError } from "./drivers/connection-error.js";
import { isApiError, isServedOverREST, NO_RESPONSE_CODE } from "./errors.js";
import type { ApiRequest, Interceptor, Verb } from "./interceptor.js";
import { resources } from "./resources.js";

export interface Transport {
  readonly name: string;
  readonly client: ApiClient;
}

export interface FailoverOptions {
  /** The preferred transport comes first. */
  readonly transports: readonly Transport[];
  readonly server: string;
  readonly clock: Clock;
  readonly logger?: Logger;
  /** Called when a request other than a watch has finished. `code` is undefined if there was no response. */
  readonly onRequest?: ((request: { method: string; host: string; code: number | undefined; seconds: number }) => void) | undefined;
}

const reportEveryMs = 60_000;
/** Longer than a starting api-server needs to open both ports, and shorter than a leader's 10 s renew deadline. */
const failoverAfterMs = 3_000;
/** How often the preferred transport is probed while another one is in use. */
const probeEveryMs = 30_000;
const probeTimeoutMs = 5_000;

const httpMethods: Record<Verb, string> = {
  get: "GET",
  list: "GET",
  watch: "GET",
  create: "POST",
  update: "PUT",
  patch: "PATCH",
  delete: "DELETE",
  deletecollection: "DELETE",
};

export class Failover implements Interceptor {
  readonly #options: FailoverOptions;
  readonly #logger: Logger;
  readonly #closed = new AbortController();
  #chosen = 0;
  /** Since when the transport in use has not responded. */
  #silentSinceMs: number | undefined;
  #probe: Promise<void> | undefined;
  #probeTimer: Timer | undefined;
  /** When the current outage was last logged; undefined while the server responds. */
  #reportedMs: number | undefined;

  constructor(options: FailoverOptions) {
    this.#options = options;
    this.#logger = options.logger ?? silentLogger;
  }

  async *watch<T>(request: ApiRequest<AsyncIterable<WatchEvent<T>>>): AsyncGenerator<WatchEvent<T>, void> {
    const used = this.#chosen;
    let hasResponded = false;
    try {
      for await (const event of request.send(this.#clientAt(used))) {
        if (!hasResponded) this.#onResponse();
        hasResponded = true;
        yield event;
      }
    } catch (error) {
      if (isServedOverREST(error) && used < this.#last) {
        yield* request.send(this.#clientAt(this.#last));
        return;
      }
      // A watch that breaks later says only that a connection ended; the next one tells whether the server is gone.
      if (!hasResponded) this.#onFailure(error, used, request.options?.signal);
      throw error;
    }
  }

  async close(): Promise<void> {
    this.#closed.abort();
    this.#probeTimer?.cancel();
    await Promise.all(this.#options.transports.map(({ client }) => client.close()));
    await this.#probe;
  }

  #clientAt(position: number): ApiClient {
    return (this.#options.transports[position] as Transport).client;
  }

  unary<R>(request: ApiRequest<Promise<R>>): Promise<R> {
    const { onRequest, clock, server } = this.#options;
    const sent = this.#send(request);
    if (onRequest === undefined) return sent;
    const method = httpMethods[request.verb];
    const startMs = clock.monotonicMs();
    const count = (code: number | undefined): void =>
      onRequest({ method, host: server.replace(/^\w+:\/\/|\/.*/g, ""), code, seconds: (clock.monotonicMs() - startMs) / 1_000 });
    sent.then(
      () => count(method === "POST" ? 201 : 200),
      (error: unknown) => count(isApiError(error) && error.code !== NO_RESPONSE_CODE ? error.code : undefined),
    );
    return sent;
  }

  async #send<R>(request: ApiRequest<Promise<R>>): Promise<R> {
    const used = this.#chosen;
    try {
      const result = await request.send(this.#clientAt(used));
      this.#onResponse();
      return result;
    } catch (error) {
      this.#onFailure(error, used, request.options?.signal);
      if (isServedOverREST(error) && used < this.#last) return request.send(this.#clientAt(this.#last));
      throw error;
    }
  }

  /** The position of REST, which every server supports. */
  get #last(): number {
    return this.#options.transports.length - 1;
  }

  #onResponse(): void {
    this.#silentSinceMs = undefined;
    if (this.#reportedMs === undefined) return;
    this.#reportedMs = undefined;
    this.#logger.info("The api-server is reachable again", { server: this.#options.server });
  }

  #onFailure(error: unknown, used: number, signal: AbortSignal | undefined): void {
    if (signal?.aborted || this.#closed.signal.aborted) return;
    const isRefused = isApiError(error) && error.code === 401;
    if (isApiError(error) && error.code !== NO_RESPONSE_CODE && !isRefused) {
      this.#onResponse();
      return;
    }
    const nowMs = this.#options.clock.monotonicMs();
    this.#silentSinceMs ??= nowMs;
    const isLost = !isRefused && used === this.#chosen && nowMs - this.#silentSinceMs >= failoverAfterMs;
    if (isLost && used < this.#last) this.#tryTransport(used + 1, error);
    if (this.#reportedMs !== undefined && nowMs - this.#reportedMs < reportEveryMs) return;
    const cause = describeConnectionError(error);
    const mayPass = !isRefused && this.#reportedMs === undefined && !/tls|certificate/i.test(cause);
    this.#reportedMs = nowMs;
    const message = isRefused ? "The api-server rejects the credentials" : "Cannot reach the api-server";
    this.#logger[mayPass ? "warn" : "error"](message, { server: this.#options.server, error: cause });
  }

  /** Switches to the transport at `position` if the server responds there. Only one probe runs at a time. */
  #tryTransport(position: number, because?: unknown): void {
    this.#probe ??= this.#responds(position)
      .then((isThere) => {
        if (this.#closed.signal.aborted) return;
        if (isThere) {
          this.#chosen = position;
          this.#silentSinceMs = undefined;
          const { name } = this.#options.transports[position] as Transport;
          const fields = because === undefined ? {} : { because: describeConnectionError(because) };
          this.#logger.warn(`Switched to ${name} for requests to the api-server`, { server: this.#options.server, ...fields });
        }
        this.#probeTimer?.cancel();
        if (this.#chosen > 0) this.#probeTimer = this.#options.clock.after(probeEveryMs, () => this.#tryTransport(0));
      })
      .finally(() => {
        this.#probe = undefined;
      });
  }

  /** Any response counts, including an error status. */
  async #responds(position: number): Promise<boolean> {
    const late = new AbortController();
    const timer = this.#options.clock.after(probeTimeoutMs, () => late.abort());
    try {
      const signal = AbortSignal.any([this.#closed.signal, late.signal]);
      await this.#clientAt(position).get(resources.namespaces, { name: "default" }, { signal });
      return true;
    } catch (error) {
      return isApiError(error) && error.code !== NO_RESPONSE_CODE;
    } finally {
      timer.cancel();
    }
  }
}
