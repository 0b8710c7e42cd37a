// Tells a key that keeps failing from one that failed once, and logs it without flooding.
//
// F1. A key is failing after three consecutive failures that span 10 s. Conflicts and waits for a cache, which load alone causes, get 30 s.
// F2. A failing key is logged again every five minutes at most, and a controller logs five such lines a minute at most.
// F3. A key that was logged as failing is also logged when it recovers.

import type { Clock, Logger } from "@lenj/base";
import { messageOf } from "@lenj/base";
import type { FailingReconcile } from "@lenj/base/journal";
import { isApiError, isOutdatedWrite } from "@lenj/client";
import { PlanProblem } from "./errors.js";

const ATTEMPTS_MIN = 3;
const FAILING_AFTER_MS = 10_000;
export const LAGGING_AFTER_MS = 30_000;
const REMIND_AFTER_MS = 300_000;
const LINES_PER_MINUTE_MAX = 5;

/** Names the object of a key. */
export type ObjectOfKey = (key: string) => { readonly kind: string; readonly object: string };

interface Streak {
  readonly sinceMs: number;
  attempts: number;
  error: string;
  isClusterFault: boolean;
  isFailing: boolean;
  retryAtMs: number;
  waitingSinceMs: number | undefined;
  loggedMs: number | undefined;
}

export class Failures {
  readonly #streaks = new Map<string, Streak>();
  #minute = { startMs: Number.NEGATIVE_INFINITY, lines: 0 };

  constructor(
    private readonly controller: string,
    private readonly objectOf: ObjectOfKey,
    private readonly clock: Clock,
    private readonly logger: Logger,
  ) {}

  list(): FailingReconcile[] {
    const nowMs = this.clock.monotonicMs();
    return [...this.#streaks]
      .filter(([, { isFailing }]) => isFailing)
      .map(([key, { error, isClusterFault, attempts, sinceMs, retryAtMs }]) => ({
        controller: this.controller,
        ...this.objectOf(key),
        error,
        isClusterFault,
        attempts,
        failingForMs: Math.round(nowMs - sinceMs),
        retryInMs: Math.max(0, Math.round(retryAtMs - nowMs)),
      }));
  }

  onFailure(key: string, error: unknown, retryAtMs: number): void {
    const streak = this.#streakOf(key);
    streak.attempts += 1;
    streak.error = messageOf(error);
    streak.isClusterFault = isClusterFault(error);
    streak.retryAtMs = retryAtMs;
    streak.waitingSinceMs = undefined;
    const afterMs = isOutdatedWrite(error) ? LAGGING_AFTER_MS : FAILING_AFTER_MS;
    if (streak.attempts >= ATTEMPTS_MIN && this.clock.monotonicMs() - streak.sinceMs >= afterMs) this.#report(key, streak);
  }

  /** The key could not be reconciled yet, which is neither a success nor a failure. */
  onWait(key: string, what: string): void {
    const streak = this.#streakOf(key);
    streak.waitingSinceMs ??= this.clock.monotonicMs();
    if (this.clock.monotonicMs() - streak.waitingSinceMs < LAGGING_AFTER_MS) return;
    streak.error = `still waiting for ${what}`;
    streak.isClusterFault = true;
    this.#report(key, streak);
  }

  onSuccess(key: string): void {
    const streak = this.#streaks.get(key);
    if (streak?.loggedMs !== undefined) this.logger.info("Reconcile recovered", this.#fieldsOf(key, streak));
    this.forget(key);
  }

  forget(key: string): void {
    this.#streaks.delete(key);
  }

  #streakOf(key: string): Streak {
    const streak = this.#streaks.get(key) ?? {
      sinceMs: this.clock.monotonicMs(),
      attempts: 0,
      error: "",
      isClusterFault: false,
      isFailing: false,
      retryAtMs: 0,
      waitingSinceMs: undefined,
      loggedMs: undefined,
    };
    this.#streaks.set(key, streak);
    return streak;
  }

  #report(key: string, streak: Streak): void {
    const nowMs = this.clock.monotonicMs();
    streak.isFailing = true;
    if (streak.loggedMs !== undefined && nowMs - streak.loggedMs < REMIND_AFTER_MS) return;
    if (nowMs - this.#minute.startMs >= 60_000) this.#minute = { startMs: nowMs, lines: 0 };
    if (this.#minute.lines === LINES_PER_MINUTE_MAX) return;
    this.#minute.lines += 1;
    streak.loggedMs = nowMs;
    this.logger[streak.isClusterFault ? "error" : "warn"]("Reconcile keeps failing", {
      ...this.#fieldsOf(key, streak),
      error: streak.error,
    });
  }

  #fieldsOf(key: string, { attempts, sinceMs }: Streak): Record<string, string | number> {
    return { ...this.objectOf(key), attempts, seconds: Math.round((this.clock.monotonicMs() - sinceMs) / 1_000) };
  }
}

/** Admission and extension servers are the user's, whatever status they respond with. Only the message tells them from the api-server. */
const byExtension = /webhook|AdmissionPolicy|trying to reach service|for service "|"service unavailable"/;
/** Admission also responds with 403, for a quota or a missing ServiceAccount. */
const byAuthorization = /cannot \w+ resource|injected fault/;

function isClusterFault(error: unknown): boolean {
  if (!isApiError(error)) return !(error instanceof PlanProblem);
  const { code, message } = error;
  if (byExtension.test(message)) return false;
  return code === 403 ? byAuthorization.test(message) : isOutdatedWrite(error) || [0, 401, 429].includes(code) || code >= 500;
}
