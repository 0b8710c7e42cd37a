// Ctrl-C and its like while a part runs: what the part started is in sessions of its own, and nobody else would end it.

const signals = ["SIGINT", "SIGTERM"] as const;

/** Calls `end` at an interruption, until the result is called. */
export function onInterrupt(end: () => void): () => void {
  for (const signal of signals) process.once(signal, end);
  return () => {
    for (const signal of signals) process.off(signal, end);
  };
}
