/** A computation that yields between short steps, so that a server can handle other requests meanwhile. */
export type Steps<T> = Generator<void, T, void>;

/** Runs the remaining steps without a pause. */
export function finishSteps<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
