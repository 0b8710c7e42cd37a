// A webhook that is overloaded or restarts is asked again, where nothing else decides in its place.
// Source: k8s.io/apiserver pkg/util/webhook (DefaultShouldRetry, WithExponentialBackoff).
import { isStatusError } from "@lenj/apimachinery";
import { type Clock, delay } from "@lenj/base";
import type { WebhookCaller, WebhookTarget } from "../../core/webhook.js";

const attemptsMax = 5;
const growth = 1.5;
export const webhookBackoffMs = 500;
const passing: ReadonlySet<string> = new Set(["InternalError", "Timeout", "TooManyRequests"]);

export interface RetryOptions {
  readonly clock: Clock;
  /** Of each attempt. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** Before the second attempt. */
  readonly backoffMs?: number;
}

/** As `caller.call`; rejects with the last reason when no attempt brings an answer. */
export async function callAgain(caller: WebhookCaller, target: WebhookTarget, body: object, options: RetryOptions): Promise<unknown> {
  const { clock, timeoutMs, signal, backoffMs = webhookBackoffMs } = options;
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await caller.call(target, body, { timeoutMs, signal });
    } catch (error) {
      if (signal.aborted || attempt >= attemptsMax || !mayPass(error)) throw error;
      await delay(clock, backoffMs * growth ** (attempt - 1), signal);
    }
  }
}

/** A connection that was kept for the next call may have ended meanwhile, too. */
function mayPass(error: unknown): boolean {
  if (isStatusError(error)) return passing.has(error.status.reason ?? "");
  return ((error as Error).cause as NodeJS.ErrnoException | undefined)?.code === "ECONNRESET";
}
