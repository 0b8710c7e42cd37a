// client-go's limit on a client's requests: a token bucket. Watches take no token.
import { type Clock, delay } from "@lenj/base";
import type { ApiClient } from "./api-client.js";
import { intercept } from "./interceptor.js";

export interface RequestRate {
  /** Requests a second, once `burst` is used up. */
  readonly qps: number;
  readonly burst: number;
}

/** The rate that a component's settings ask for. Undefined, for no limit, if both are zero or `qps` is negative. */
export function requestRateOf(qps: number, burst: number, defaults: RequestRate): RequestRate | undefined {
  return qps < 0 || (qps === 0 && burst === 0) ? undefined : { qps: qps || defaults.qps, burst: burst || defaults.burst };
}

/** A client with a bucket of its own, whose requests wait for their turn in order. Without a rate, it is `client` itself. */
export function limitRate(client: ApiClient, rate: RequestRate | undefined, clock: Clock): ApiClient {
  if (rate === undefined) return client;
  // Negative while requests wait.
  let tokens = rate.burst;
  let filledMs = clock.monotonicMs();
  return intercept(client, {
    unary: async (request) => {
      const nowMs = clock.monotonicMs();
      tokens = Math.min(rate.burst, tokens + ((nowMs - filledMs) * rate.qps) / 1_000) - 1;
      filledMs = nowMs;
      if (tokens < 0) await delay(clock, (-tokens * 1_000) / rate.qps, request.options?.signal);
      return request.send(client);
    },
  });
}
