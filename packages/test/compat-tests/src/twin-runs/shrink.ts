import type { Scenario } from "./scenario.js";

/** Returns the scenario up to the step that shows the difference, or nothing if none does. */
export type Attempt = (scenario: Scenario) => Promise<Scenario | undefined>;

/** Removes operations while the difference stays, with at most `attemptsMax` plays. */
export async function shrink(scenario: Scenario, attempt: Attempt, attemptsMax: number): Promise<Scenario> {
  let [best, attempts] = [scenario, 0];
  const tryWithout = async (start: number, end: number): Promise<boolean> => {
    if (start >= end || end - start === best.operations.length || attempts++ >= attemptsMax) return false;
    const smaller = await attempt({ ...best, operations: best.operations.toSpliced(start, end - start) });
    best = smaller ?? best;
    return smaller !== undefined;
  };
  // Most differences need only the first operation, which creates the object, and the last.
  await tryWithout(1, best.operations.length - 1);
  for (let size = Math.max(1, best.operations.length >> 1); size >= 1; size >>= 1) {
    for (let end = best.operations.length; end > 0; end = Math.min(end - size, best.operations.length))
      await tryWithout(Math.max(0, end - size), end);
  }
  return best;
}
