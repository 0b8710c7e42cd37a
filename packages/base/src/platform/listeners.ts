import { defaultMaxListeners, setMaxListeners } from "node:events";

/** Node.js warns of a leak when a signal has many listeners. This allows `count` more, or any number. */
export function allowListeners(signal: AbortSignal, count: number = Number.POSITIVE_INFINITY): void {
  setMaxListeners(defaultMaxListeners + count, signal);
}
