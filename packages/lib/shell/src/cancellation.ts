// Stopping commands.
import { unlessAborted } from "@lenj/base";
import { allowListeners } from "@lenj/base/listeners";

/** Rejects as soon as `signal` aborts, even if `work` ignores it. */
export function untilAborted<T>(signal: AbortSignal, work: Promise<T> | T): Promise<T> {
  // Each nested command and each background job listens.
  allowListeners(signal);
  return unlessAborted(Promise.resolve(work), signal);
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
