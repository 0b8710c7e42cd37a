import { LeaderElector, type LeaderElectorOptions } from "./leader-elector.js";

/**
 * Waits until this candidate is elected, calls `start`, and renews the Lease until `signal` is aborted, which releases it.
 * Rejects if leadership is lost. Another process may be working by then, so the caller must exit.
 */
export async function runAsLeader(options: LeaderElectorOptions, start: () => void, signal: AbortSignal): Promise<void> {
  const elector = new LeaderElector(options);
  await elector.acquire(signal);
  start();
  await elector.hold(signal);
  if (!signal.aborted) throw new Error("leader election lost");
}
