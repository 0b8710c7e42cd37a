// Stopping commands.
import { allowListeners } from "@lenj/base/listeners";

/** Rejects as soon as `signal` aborts, even if `work` ignores it. */
export function untilAborted<T>(signal: AbortSignal, work: Promise<T> | T): Promise<T> {
  // Each nested command and each background job listens.
  allowListeners(signal);
  return new Promise((resolve, reject) => {
    const onAbort = (): void => reject(signal.reason);
    if (signal.aborted) onAbort();
    signal.addEventListener("abort", onAbort, { once: true });
    void Promise.resolve(work)
      .then(resolve, reject)
      .finally(() => signal.removeEventListener("abort", onAbort));
  });
}

/** A controller that also aborts with `parent`. Abort it when its work is done, to release the listener. */
export function childController(parent: AbortSignal): AbortController {
  const child = new AbortController();
  const onAbort = (): void => child.abort(parent.reason);
  if (parent.aborted) onAbort();
  parent.addEventListener("abort", onAbort, { once: true });
  child.signal.addEventListener("abort", () => parent.removeEventListener("abort", onAbort), { once: true });
  return child;
}
