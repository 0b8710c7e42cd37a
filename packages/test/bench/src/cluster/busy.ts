// Many requests to an api-server that has enough to do already.

import { setTimeout as sleep } from "node:timers/promises";
import { isAlreadyExists, isApiError } from "@lenj/client";
import { inParallel } from "../store/load.js";
import { until } from "../until.js";

const inFlight = 32;
const triesMax = 10;

/** Several at a time; what the server is too busy for is asked again. */
export const each = <T>(items: readonly T[], act: (item: T) => Promise<unknown>): Promise<void> =>
  inParallel(items.length, inFlight, (n) => retried(items[n] as T, act));

async function retried<T>(item: T, act: (item: T) => Promise<unknown>): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      await act(item);
      return;
    } catch (error) {
      // An answer that was lost may have been a yes.
      if (attempt > 1 && isAlreadyExists(error)) return;
      const isBusy = isApiError(error) && (error.code === 0 || error.code === 429 || error.code >= 500);
      if (!isBusy || attempt === triesMax) throw error;
      await sleep(200 * attempt);
    }
  }
}

/** Asks less often when the responses are slow. A request that fails counts as "not yet". */
export function untilBusy(what: string, timeoutMs: number, isSo: () => Promise<boolean>): Promise<void> {
  let askedMs = 0;
  const intervalMs = (): number => Math.min(2_000, Math.max(100, 5 * (performance.now() - askedMs)));
  return until(what, { timeoutMs, intervalMs }, () => {
    askedMs = performance.now();
    return isSo().catch(() => false);
  });
}
