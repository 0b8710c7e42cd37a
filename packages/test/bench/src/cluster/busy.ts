// Many requests to an api-server that has enough to do already.

import { setTimeout as sleep } from "node:timers/promises";
import { isAlreadyExists, isApiError } from "@lenj/client";
import { inParallel } from "../store/load.js";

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

/** Asks until the answer is yes; less often where asking is work, which both sides would pay for. */
export async function until(what: string, limitMs: number, isSo: () => Promise<boolean>): Promise<void> {
  const deadlineMs = performance.now() + limitMs;
  for (let askedMs = performance.now(); !(await isSo().catch(() => false)); askedMs = performance.now()) {
    if (performance.now() > deadlineMs) throw new Error(`timed out after ${limitMs / 1_000} s waiting until ${what}`);
    await sleep(Math.min(2_000, Math.max(100, 5 * (performance.now() - askedMs))));
  }
}
