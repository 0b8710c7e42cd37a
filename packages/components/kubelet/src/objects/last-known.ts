// A pod's sync must not wait for an API server that does not respond, or its containers would not be restarted in a partition.
import type { Clock } from "@lenj/base";
import { isNotFound } from "@lenj/client";

const patienceMs = 2_000;

/** The result of `request`, or `known` if the API server fails or is slow. NotFound rejects. */
export function orLastKnown<T>(clock: Clock, request: Promise<T>, known: T): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = clock.after(patienceMs, () => resolve(known));
    void request.then(resolve, (error: unknown) => (isNotFound(error) ? reject(error) : resolve(known))).finally(() => timer.cancel());
  });
}
