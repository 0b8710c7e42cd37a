// The one place where tests and faults interfere with resource requests, over REST and gRPC alike.
//
// Owns:  the interceptors, and the set of open watches.
// I1. A request is intercepted after it is authorized and before its body is read.
// I2. Without an interceptor, nothing waits: a request and a watch event each cost one comparison.
// I3. An interceptor also sees the watches that were open before it was added.
import type { UserInfo } from "../auth/ports.js";
import type { RequestInfo } from "../core/request-info.js";
import type { WatchItem } from "../core/watch-cache.js";

export interface InterceptedRequest {
  readonly info: RequestInfo;
  /** The impersonated user, if there is one. */
  readonly user: UserInfo;
  /** Aborted when the client disconnects, and at the request's deadline. */
  readonly signal: AbortSignal;
  /** Set it to serve a get, a list or the initial events of a watch as of this revision, unless the client demands a newer one. */
  readRevision?: number;
  /**
   * Called with the HTTP status after the request has taken effect, before the first byte of the response. If one returns "drop", the
   * client gets a reset instead. Not called for watches, logs and connections.
   */
  readonly beforeResponse: ((code: number) => "drop" | "send")[];
}

export interface InterceptedWatch {
  readonly request: InterceptedRequest;
  /** Aborted when the watch has ended. */
  readonly ended: AbortSignal;
  /** Holds back the first event for which `isHeld` is true, and all later ones, until the returned function is called. */
  hold(isHeld: (item: WatchItem) => boolean): () => void;
  /** Discards the undelivered events. A StatusError reaches the client as an ERROR event. */
  end(error?: Error): void;
}

export interface Interceptor {
  /** The request waits for the promise. Throw a StatusError to reject it. */
  onRequest?(request: InterceptedRequest): void | Promise<void>;
  /** `isNew` is false for a watch that was open before the interceptor was added. */
  onWatch?(watch: InterceptedWatch, isNew: boolean): void;
}

export class Interceptors {
  readonly #all = new Set<Interceptor>();
  readonly #watches = new Set<InterceptedWatch>();

  get isEmpty(): boolean {
    return this.#all.size === 0;
  }

  /** Returns the function that removes the interceptor. It does not release the watches that the interceptor holds. */
  add(interceptor: Interceptor): () => void {
    this.#all.add(interceptor);
    for (const watch of [...this.#watches]) interceptor.onWatch?.(watch, false);
    return () => void this.#all.delete(interceptor);
  }

  async onRequest(request: InterceptedRequest): Promise<void> {
    for (const interceptor of this.#all) await interceptor.onRequest?.(request);
  }

  onWatch(watch: InterceptedWatch): void {
    this.#watches.add(watch);
    watch.ended.addEventListener("abort", () => this.#watches.delete(watch));
    for (const interceptor of this.#all) if (!watch.ended.aborted) interceptor.onWatch?.(watch, true);
  }

  /** A held watch would not notice that the server is shutting down. */
  endHeldWatches(): void {
    if (!this.isEmpty) for (const watch of [...this.#watches]) watch.end();
  }
}

/** The watch handler's side of an InterceptedWatch. */
export class WatchGate implements Omit<InterceptedWatch, "request"> {
  /** True while events need not go through `pass`. */
  isClear = true;
  readonly #ended = new AbortController();
  readonly ended: AbortSignal = this.#ended.signal;
  readonly #holds = new Set<{ readonly isHeld: (item: WatchItem) => boolean }>();
  #error: Error | undefined;
  #wake = (): void => {};

  readonly hold: InterceptedWatch["hold"] = (isHeld) => {
    const hold = { isHeld };
    this.#holds.add(hold);
    this.isClear = false;
    return () => {
      this.#holds.delete(hold);
      this.#wake();
    };
  };

  readonly end: InterceptedWatch["end"] = (error) => {
    this.#error ??= error;
    this.isClear = false;
    this.#ended.abort("ended");
    this.#wake();
  };

  /** Waits while the event is held. False if the watch has ended. */
  async pass(item: WatchItem): Promise<boolean> {
    while (!this.ended.aborted && [...this.#holds].some(({ isHeld }) => isHeld(item)))
      await new Promise<void>((resolve) => (this.#wake = resolve));
    return !this.ended.aborted;
  }

  throwIfFailed(): void {
    if (this.#error !== undefined) throw this.#error;
  }
}
