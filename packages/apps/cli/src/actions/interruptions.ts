const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
/** `timeout` and npm deliver one interruption twice: to the process, and to its group. */
const echoMsMax = 1_000;

/** Calls `listener` at the first signal. A later one terminates the process as usual. Returns the function that stops listening. */
export function onInterruption(listener: () => void): () => void {
  let isInterrupted = false;
  const remove = (): void => {
    for (const signal of signals) process.off(signal, onSignal);
  };
  const onSignal = (): void => {
    if (isInterrupted) return;
    isInterrupted = true;
    setTimeout(remove, echoMsMax).unref();
    listener();
  };
  for (const signal of signals) process.on(signal, onSignal);
  return () => (isInterrupted ? undefined : remove());
}
