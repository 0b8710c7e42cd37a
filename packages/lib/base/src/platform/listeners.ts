import { defaultMaxListeners, setMaxListeners } from "node:events";

/**
 * Node.js takes more than ten listeners on a signal for a leak, but every concurrent call adds one. This many are more than any bounded
 * concurrency here, and a real leak still reaches them.
 */
export const concurrentWaitsMax = 4_096;

/** Raises the limit for every signal that this process creates from now on. For entry points, not for libraries. */
export function allowConcurrentWaits(): void {
  setMaxListeners(concurrentWaitsMax);
}

/** Node.js warns of a leak when a signal has many listeners. This allows `count` more, or any number. */
export function allowListeners(signal: AbortSignal, count: number = Number.POSITIVE_INFINITY): void {
  setMaxListeners(defaultMaxListeners + count, signal);
}
