// How long a request may wait for webhooks, and how long it has waited, which the latency objective leaves out.
// A request is identified by its signal.
import type { Clock } from "@lenj/base";
import type { WebhookCaller } from "../core/webhook.js";

interface Waiting {
  /** Calls in flight. Parallel calls count once. */
  calls: number;
  sinceMs: number;
  totalMs: number;
}

const waits = new WeakMap<AbortSignal, Waiting>();

/** On the monotonic clock. */
const deadlines = new WeakMap<AbortSignal, number>();

export const setDeadline = (signal: AbortSignal, atMs: number): void => void deadlines.set(signal, atMs);

export const deadlineMsOf = (signal: AbortSignal): number => deadlines.get(signal) ?? Number.POSITIVE_INFINITY;

export const webhookMsOf = (signal: AbortSignal): number => waits.get(signal)?.totalMs ?? 0;

export function timeWebhooks(caller: WebhookCaller, clock: Clock): WebhookCaller {
  return {
    call: async (target, body, options) => {
      if (options.signal === undefined) return caller.call(target, body, options);
      const waiting = waits.get(options.signal) ?? { calls: 0, sinceMs: 0, totalMs: 0 };
      waits.set(options.signal, waiting);
      if (waiting.calls++ === 0) waiting.sinceMs = clock.monotonicMs();
      try {
        return await caller.call(target, body, options);
      } finally {
        if (--waiting.calls === 0) waiting.totalMs += clock.monotonicMs() - waiting.sinceMs;
      }
    },
  };
}
