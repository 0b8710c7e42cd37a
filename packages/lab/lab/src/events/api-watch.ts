// Finds the times at which the Kubernetes API stops and resumes responding, with one small read after the other.
import { type Clock, pause } from "@lenj/base";
import { type ApiClient, resources } from "@lenj/client";
import type { NewEvent } from "../api/lab-client.js";
import { allowanceMsOf } from "../status/delay-allowance.js";
import { apiChange } from "./status-changes.js";

/** That of a status. */
const responseMsMax = 2_000;
const hostsOfAPI = /^(store|apiserver|balancer)-\d+$/;

/** The hosts with a network fault. */
export type ReadLinks = () => Promise<readonly { readonly host: string; readonly delayMs?: number | undefined }[]>;

export interface APIWatchOptions {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly pauseMs: number;
  /** The first of a series of responses that take this long is a change too. */
  readonly slowMs?: number;
  /** Called only when a response is overdue: behind an injected delay, it may take longer. */
  readonly readLinks?: ReadLinks | undefined;
  /** Whether something else shows that the API works, so that this read can be left out. */
  readonly isSeenWorking?: () => boolean;
  /** An outage or a delay is known only some time after its beginning. */
  readonly onChange: (change: NewEvent, agoMs: number) => void;
  readonly signal: AbortSignal;
}

export async function watchAPI(options: APIWatchOptions): Promise<void> {
  const { client, clock, pauseMs, slowMs = Infinity, readLinks, isSeenWorking, onChange, signal } = options;
  let last: "fast" | "slow" | "down" = "fast";
  let allowanceMs = 0;
  const abortWhenOverdue = async (request: AbortController): Promise<void> => {
    await pause(clock, responseMsMax, request.signal);
    if (request.signal.aborted) return;
    // A delay that has just ended may still hold this request.
    const earlierMs = allowanceMs;
    const links = (await readLinks?.().catch(() => undefined)) ?? [];
    allowanceMs = allowanceMsOf(links.filter(({ host }) => hostsOfAPI.test(host)));
    await pause(clock, Math.max(earlierMs, allowanceMs), request.signal);
    request.abort();
  };
  while (!signal.aborted) {
    const [sinceMs, request] = [clock.monotonicMs(), new AbortController()];
    const abort = (): void => request.abort();
    signal.addEventListener("abort", abort);
    void abortWhenOverdue(request);
    const responds = await client.get(resources.services, { namespace: "default", name: "kubernetes" }, { signal: request.signal }).then(
      () => true,
      (error: { code?: unknown }) => error.code === 403 || error.code === 404,
    );
    signal.removeEventListener("abort", abort);
    abort();
    if (signal.aborted) return;
    const tookMs = clock.monotonicMs() - sinceMs;
    if (tookMs < responseMsMax) allowanceMs = 0;
    const now = !responds ? "down" : tookMs < slowMs ? "fast" : "slow";
    if ((now === "down") !== (last === "down")) onChange(apiChange(responds), responds ? 0 : tookMs);
    else if (now === "slow" && last === "fast")
      onChange({ code: "api-slow", subject: "api", text: `took ${(tookMs / 1_000).toFixed(1)} s to respond` }, tookMs);
    last = now;
    do await pause(clock, pauseMs, signal);
    while (last === "fast" && !signal.aborted && isSeenWorking?.() === true);
  }
}
