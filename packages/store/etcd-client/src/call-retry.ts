// Unary calls: deadline, cancellation, and repetition where that is safe.
//
// R1. A read that nobody answered is repeated, on the next endpoint, until its deadline.
// R2. A write is repeated only when it surely was not proposed.
// R3. What a server answered on purpose (any other code) is final.
// R4. A read whose member fell silent is asked of the next one too, and the first answer counts: it may only have been busy.
//     There is one such extra copy at a time: if its member falls silent too, it is cancelled before the next one is sent.
// Source: clientv3's retry interceptor (retryPolicy repeatable / nonRepeatable).
import { type Clock, delay } from "@lenj/base";
import { callOnce } from "./call-once.js";
import type { Method } from "./channel.js";
import type { ConnectionPool } from "./connection-pool.js";
import type { Endpoint } from "./endpoint.js";
import { EtcdError } from "./errors.js";
import type { CallOptions } from "./etcd-client.js";

const backoffFirstMs = 20;
const backoffMaxMs = 500;

export interface RetryContext {
  readonly pool: ConnectionPool;
  readonly clock: Clock;
  readonly defaultTimeoutMs: number;
}

/** `endpoint` pins the call to one member. */
type UnaryOptions = CallOptions & { readonly kind: "read" | "write"; readonly endpoint?: string; readonly isExtra?: boolean };

/** Calls until it succeeds, fails for good, or the deadline passes. */
export async function callUnary<Request, Response>(
  context: RetryContext,
  method: Method<Request, Response>,
  request: Request,
  options: UnaryOptions,
): Promise<Response> {
  const { pool, clock } = context;
  const linkMs = options.failsWhenSilent === true ? pool.roundTripMs : 0;
  const deadlineMs = clock.monotonicMs() + (options.timeoutMs ?? context.defaultTimeoutMs) + linkMs;
  for (let attempt = 0; ; attempt += 1) {
    options.signal?.throwIfAborted();
    const endpoint = options.endpoint === undefined ? pool.preferred() : pool.byURL(options.endpoint);
    const left = { ...options, timeoutMs: deadlineMs - clock.monotonicMs() };
    try {
      if (options.endpoint !== undefined) return await callOnce(endpoint.calls, method, request, left);
      return await callOrMoveOn(context, endpoint, method, request, left);
    } catch (error) {
      options.signal?.throwIfAborted();
      if (!(error instanceof EtcdError) || error.code !== "UNAVAILABLE") throw error;
      pool.reportFailure(endpoint);
      if (options.kind === "write" && !error.surelyNotSent) throw error;
      // The only member there is has turned it away: that is for the caller to hear.
      if (options.kind === "write" && pool.size === 1 && error.message.startsWith("etcdserver:")) throw error;
      const backoffMs = attempt < pool.size - 1 ? 0 : Math.min(backoffMaxMs, backoffFirstMs * 2 ** Math.min(10, attempt));
      if (clock.monotonicMs() + backoffMs >= deadlineMs) throw error;
      if (backoffMs > 0) await delay(clock, backoffMs, options.signal);
    }
  }
}

async function callOrMoveOn<Request, Response>(
  context: RetryContext,
  endpoint: Endpoint,
  method: Method<Request, Response>,
  request: Request,
  options: UnaryOptions & { readonly timeoutMs: number },
): Promise<Response> {
  const startedMs = context.clock.monotonicMs();
  const extra = options.isExtra === true ? cancellable(options.signal) : undefined;
  const first = callOnce(endpoint.calls, method, request, extra === undefined ? options : { ...options, signal: extra.signal });
  const isLost = await new Promise<boolean>((resolve) => {
    const onLost = (): void => resolve(true);
    endpoint.wait(onLost);
    const onEnd = (): void => {
      endpoint.stopWaiting(onLost);
      resolve(false);
    };
    first.then(() => {
      endpoint.onHeard(context.clock.monotonicMs() - startedMs);
      onEnd();
    }, onEnd);
  });
  if (isLost && (options.failsWhenSilent === true || extra !== undefined)) {
    const ended = first.catch(() => {}); // Nobody asks any more.
    extra?.cancel();
    if (extra !== undefined) await ended;
    throw new EtcdError("UNAVAILABLE", `etcdclient: ${endpoint.url} is not responding`);
  }
  if (!isLost || options.kind === "write") return await first;
  const timeoutMs = options.timeoutMs - (context.clock.monotonicMs() - startedMs);
  const { signal, cancel } = cancellable(options.signal);
  const second = callUnary(context, method, request, { ...options, timeoutMs, signal, isExtra: true });
  try {
    return await Promise.any([first, second]).catch(() => second);
  } finally {
    cancel();
  }
}

function cancellable(outer: AbortSignal | undefined): { signal: AbortSignal; cancel: () => void } {
  const own = new AbortController();
  return { signal: outer === undefined ? own.signal : AbortSignal.any([outer, own.signal]), cancel: () => own.abort() };
}
