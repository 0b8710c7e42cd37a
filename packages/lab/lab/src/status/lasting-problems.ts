import { type Clock, delay } from "@lenj/base";
import type { LabClient } from "../api/lab-client.js";
import { needsCommand, problemsOf } from "./problems.js";

const lookMs = 250;

/** What is not well with a lab after what passes by itself had `patienceMs` to pass. Rejects when `signal` aborts. */
export async function lastingProblems(
  control: Pick<LabClient, "status">,
  clock: Clock,
  patienceMs: number,
  signal?: AbortSignal,
): Promise<string[]> {
  const deadlineMs = clock.monotonicMs() + patienceMs;
  for (;;) {
    const problems = problemsOf(await control.status());
    if (problems.length === 0 || problems.some(needsCommand) || clock.monotonicMs() > deadlineMs) return problems;
    await delay(clock, lookMs, signal);
  }
}
