/** Returns a function that starts `work` unless an earlier run has yet to end. A run that fails is not reported. */
export function singleFlight(work: () => Promise<unknown>): () => void {
  let isRunning = false;
  return () => {
    if (isRunning) return;
    isRunning = true;
    void Promise.allSettled([work()]).then(() => (isRunning = false));
  };
}
