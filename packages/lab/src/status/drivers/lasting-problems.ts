import { setTimeout } from "node:timers/promises";
import type { LabClient } from "../../api/lab-client.js";
import { needsCommand, problemsOf } from "../problems.js";

const lookMs = 250;

/** What is not well with a lab after what passes by itself had `patienceMs` to pass. Rejects when `signal` aborts. */
export async function lastingProblems(control: Pick<LabClient, "status">, patienceMs: number, signal?: AbortSignal): Promise<string[]> {
  const deadlineMs = performance.now() + patienceMs;
  for (;;) {
    const problems = problemsOf(await control.status());
    if (problems.length === 0 || problems.some(needsCommand) || performance.now() > deadlineMs) return problems;
    await setTimeout(lookMs, undefined, { signal });
  }
}
