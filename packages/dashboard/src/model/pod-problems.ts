import type { PodView } from "./messages.js";

/** For the health summary: nothing if no pod has failed or is stuck. Pure. */
export function podProblemsOf(pods: Iterable<Pick<PodView, "state" | "trouble">>): string[] {
  const count = [...pods].filter(({ state, trouble }) => state === "failed" || (trouble !== "" && state !== "ending")).length;
  return count === 0 ? [] : [count === 1 ? "1 pod has failed or is stuck" : `${count} pods have failed or are stuck`];
}
