import { type Clock, pollUntil } from "@lenj/base";
import type { Problem } from "../api/control.js";
import type { LabClient } from "../api/lab-client.js";
import { findProblems, formatProblem, needsUser } from "./problems.js";

/** A lab's problems, after those that pass by themselves had `timeoutMs` to do so. Rejects when `signal` aborts. */
export async function lastingProblems(
  lab: Pick<LabClient, "status">,
  clock: Clock,
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<string[]> {
  let problems: Problem[] = [];
  const isSettled = async (): Promise<boolean> => {
    problems = findProblems(await lab.status());
    return problems.length === 0 || problems.some(needsUser);
  };
  await pollUntil(isSettled, { clock, signal, timeoutMs, intervalMs: 250 });
  return problems.map(formatProblem);
}
