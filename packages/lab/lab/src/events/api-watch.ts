// Finds the times at which the Kubernetes API stops and resumes responding, with one small read after the other.
import { type Clock, pause, startDeadline } from "@lenj/base";
import { type ApiClient, resources } from "@lenj/client";
import { apiChange, type Change } from "./status-changes.js";

/** That of a status. */
const responseMsMax = 2_000;

export interface APIWatchOptions {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly pauseMs: number;
  /** The first of a series of responses that take this long is a change too. */
  readonly slowMs?: number;
  /** Whether something else shows that the API works, so that this read can be left out. */
  readonly isSeenWorking?: () => boolean;
  /** An outage or a delay is known only some time after its beginning. */
  readonly onChange: (change: Change, agoMs: number) => void;
  readonly signal: AbortSignal;
}

export async function watchAPI(options: APIWatchOptions): Promise<void> {
  const { client, clock, pauseMs, slowMs = Infinity, isSeenWorking, onChange, signal } = options;
  let last: "fast" | "slow" | "down" = "fast";
  while (!signal.aborted) {
    const sinceMs = clock.monotonicMs();
    const deadline = startDeadline(clock, responseMsMax, signal);
    const responds = await client.get(resources.services, { namespace: "default", name: "kubernetes" }, { signal: deadline.signal }).then(
      () => true,
      (error: { code?: unknown }) => error.code === 403 || error.code === 404,
    );
    deadline.cancel();
    if (signal.aborted) return;
    const tookMs = clock.monotonicMs() - sinceMs;
    const now = !responds ? "down" : tookMs < slowMs ? "fast" : "slow";
    if ((now === "down") !== (last === "down")) onChange(apiChange(responds), responds ? 0 : tookMs);
    else if (now === "slow" && last === "fast")
      onChange({ subject: "api", text: `took ${(tookMs / 1_000).toFixed(1)} s to respond` }, tookMs);
    last = now;
    do await pause(clock, pauseMs, signal);
    while (last === "fast" && !signal.aborted && isSeenWorking?.() === true);
  }
}
