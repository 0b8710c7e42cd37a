// The ApiClient that components hold: it knows two ways to the same api-server, and says in the log when neither leads there.
//
// Owns:  the choice between gRPC and REST, and the report of an outage.
// Not:   retrying (callers and informers decide), the transports themselves.
// S1. gRPC is used until it has failed for a while and REST answers; from then on REST, and gRPC again as soon as a look finds it there.
// S2. No call is sent over both: the failure that changes the way is the caller's to see and to repeat.
// S3. What extension servers answer is asked for over REST, whatever the way of the rest: the refusal of gRPC says that nothing was done.
// S4. An outage is logged when it begins and then once a minute, with its cause; its end once.
import { type Clock, type Logger, silentLogger, type Timer } from "@lenj/base";
import type {
  ApiClient,
  CallOptions,
  CreateOptions,
  DeleteOptions,
  GetOptions,
  GroupVersionResource,
  KubeObject,
  ListOptions,
  ListResult,
  ObjectKey,
  Patch,
  SelectOptions,
  WatchEvent,
  WatchOptions,
  WriteOptions,
} from "./api-client.js";
import { describeConnectionError } from "./drivers/connection-error.js";
import { isApiError, isServedOverREST, NO_ANSWER_CODE } from "./errors.js";
import { resources } from "./resources.js";

export interface SupervisedClientOptions {
  /** The ways to the server, the preferred one first. */
  readonly transports: readonly { readonly name: string; readonly client: ApiClient }[];
  readonly server: string;
  readonly clock: Clock;
  readonly logger?: Logger;
  /** Called when a request other than a watch has finished. `code` is undefined if there was no response. */
  readonly onRequest?: ((request: { method: string; host: string; code: number | undefined; seconds: number }) => void) | undefined;
}

const reportEveryMs = 60_000;
/** An api-server that starts opens one port after the other, which is no reason to change; a leader has 10 s to renew its lease. */
const patienceMs = 3_000;
/** How often the preferred way is looked at while another one is in use. */
const lookEveryMs = 30_000;
const lookWithinMs = 5_000;

export class SupervisedApiClient implements ApiClient {
  readonly #options: SupervisedClientOptions;
  readonly #logger: Logger;
  readonly #closed = new AbortController();
  #chosen = 0;
  /** Since when the transport in use has not answered. */
  #silentSinceMs: number | undefined;
  #look: Promise<void> | undefined;
  #lookTimer: Timer | undefined;
  /** When the present outage was last told of; undefined while the server answers. */
  #reportedMs: number | undefined;

  constructor(options: SupervisedClientOptions) {
    this.#options = options;
    this.#logger = options.logger ?? silentLogger;
  }

  get<T extends KubeObject>(gvr: GroupVersionResource, key: ObjectKey, options?: GetOptions): Promise<T> {
    return this.#call("GET", (client) => client.get<T>(gvr, key, options), options);
  }
  list<T extends KubeObject>(gvr: GroupVersionResource, options?: ListOptions): Promise<ListResult<T>> {
    return this.#call("GET", (client) => client.list<T>(gvr, options), options);
  }
  create<T extends KubeObject, R extends KubeObject = T>(gvr: GroupVersionResource, object: T, options?: CreateOptions): Promise<R> {
    return this.#call("POST", (client) => client.create<T, R>(gvr, object, options), options);
  }
  update<T extends KubeObject>(gvr: GroupVersionResource, object: T, options?: WriteOptions): Promise<T> {
    return this.#call("PUT", (client) => client.update<T>(gvr, object, options), options);
  }
  patch<T extends KubeObject>(gvr: GroupVersionResource, key: ObjectKey, patch: Patch, options?: WriteOptions): Promise<T> {
    return this.#call("PATCH", (client) => client.patch<T>(gvr, key, patch, options), options);
  }
  delete(gvr: GroupVersionResource, key: ObjectKey, options?: DeleteOptions): Promise<void> {
    return this.#call("DELETE", (client) => client.delete(gvr, key, options), options);
  }
  deleteCollection(gvr: GroupVersionResource, select: SelectOptions, options?: DeleteOptions): Promise<void> {
    return this.#call("DELETE", (client) => client.deleteCollection(gvr, select, options), options);
  }

  async *watch<T extends KubeObject>(gvr: GroupVersionResource, options?: WatchOptions): AsyncGenerator<WatchEvent<T>, void> {
    const used = this.#chosen;
    let hasAnswered = false;
    try {
      for await (const event of this.#clientAt(used).watch<T>(gvr, options)) {
        if (!hasAnswered) this.#onAnswer();
        hasAnswered = true;
        yield event;
      }
    } catch (error) {
      if (isServedOverREST(error) && used < this.#last) {
        yield* this.#clientAt(this.#last).watch<T>(gvr, options);
        return;
      }
      // A watch that breaks later says only that a connection ended; the next one tells whether the server is gone.
      if (!hasAnswered) this.#onFailure(error, used, options?.signal);
      throw error;
    }
  }

  async close(): Promise<void> {
    this.#closed.abort();
    this.#lookTimer?.cancel();
    await Promise.all(this.#options.transports.map(({ client }) => client.close()));
    await this.#look;
  }

  #clientAt(position: number): ApiClient {
    return (this.#options.transports[position] as SupervisedClientOptions["transports"][number]).client;
  }

  #call<R>(method: string, run: (client: ApiClient) => Promise<R>, options: CallOptions | undefined): Promise<R> {
    const { onRequest, clock, server } = this.#options;
    const sent = this.#send(run, options);
    if (onRequest === undefined) return sent;
    const startMs = clock.monotonicMs();
    const count = (code: number | undefined): void =>
      onRequest({ method, host: server.replace(/^\w+:\/\/|\/.*/g, ""), code, seconds: (clock.monotonicMs() - startMs) / 1_000 });
    sent.then(
      () => count(method === "POST" ? 201 : 200),
      (error: unknown) => count(isApiError(error) && error.code !== NO_ANSWER_CODE ? error.code : undefined),
    );
    return sent;
  }

  async #send<R>(run: (client: ApiClient) => Promise<R>, options: CallOptions | undefined): Promise<R> {
    const used = this.#chosen;
    try {
      const result = await run(this.#clientAt(used));
      this.#onAnswer();
      return result;
    } catch (error) {
      this.#onFailure(error, used, options?.signal);
      if (isServedOverREST(error) && used < this.#last) return run(this.#clientAt(this.#last));
      throw error;
    }
  }

  /** That of REST, which every server speaks. */
  get #last(): number {
    return this.#options.transports.length - 1;
  }

  #onAnswer(): void {
    this.#silentSinceMs = undefined;
    if (this.#reportedMs === undefined) return;
    this.#reportedMs = undefined;
    this.#logger.info("The api-server answers again", { server: this.#options.server });
  }

  #onFailure(error: unknown, used: number, signal: AbortSignal | undefined): void {
    if (signal?.aborted || this.#closed.signal.aborted) return;
    const isRefused = isApiError(error) && error.code === 401;
    if (isApiError(error) && error.code !== NO_ANSWER_CODE && !isRefused) {
      this.#onAnswer();
      return;
    }
    const nowMs = this.#options.clock.monotonicMs();
    this.#silentSinceMs ??= nowMs;
    const isLost = !isRefused && used === this.#chosen && nowMs - this.#silentSinceMs >= patienceMs;
    if (isLost && used < this.#last) this.#lookFor(used + 1, error);
    if (this.#reportedMs !== undefined && nowMs - this.#reportedMs < reportEveryMs) return;
    this.#reportedMs = nowMs;
    const message = isRefused ? "The api-server refuses our credentials" : "Cannot reach the api-server";
    this.#logger.error(message, { server: this.#options.server, error: describeConnectionError(error) });
  }

  /** Changes to the transport at `position` if the server answers there. One look at a time. */
  #lookFor(position: number, because?: unknown): void {
    this.#look ??= this.#answers(position)
      .then((isThere) => {
        if (this.#closed.signal.aborted) return;
        if (isThere) {
          this.#chosen = position;
          this.#silentSinceMs = undefined;
          const { name } = this.#options.transports[position] as SupervisedClientOptions["transports"][number];
          const fields = because === undefined ? {} : { because: describeConnectionError(because) };
          this.#logger.warn(`The api-server is asked over ${name} from now on`, { server: this.#options.server, ...fields });
        }
        this.#lookTimer?.cancel();
        if (this.#chosen > 0) this.#lookTimer = this.#options.clock.after(lookEveryMs, () => this.#lookFor(0));
      })
      .finally(() => {
        this.#look = undefined;
      });
  }

  /** Any answer will do, a refusal, too. */
  async #answers(position: number): Promise<boolean> {
    const late = new AbortController();
    const timer = this.#options.clock.after(lookWithinMs, () => late.abort());
    try {
      const signal = AbortSignal.any([this.#closed.signal, late.signal]);
      await this.#clientAt(position).get(resources.namespaces, { name: "default" }, { signal });
      return true;
    } catch (error) {
      return isApiError(error) && error.code !== NO_ANSWER_CODE;
    } finally {
      timer.cancel();
    }
  }
}
