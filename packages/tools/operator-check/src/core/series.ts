// Lets plans share a run, because most of a run's time goes into the steps before its fault.
//
// S1. A plan starts only after the operator has recovered from the previous one, so each fault meets the reference state.
// S2. The plans of a series are of one kind, so a restart never erases what another kind of fault has left in the operator's memory.
// S3. A plan that must be followed to the last step is the last of its series. So is one that may rightly end in an earlier state.
// S4. If the process survives the fault, the run goes on to the last step, because a dead worker or a held lock shows only then.
import type { Plan } from "./plan.js";

/** Longer series would leave workers idle at the end of a campaign. */
const lengthMax = 8;

/** A stale restart does nothing before its last step has settled. */
const isRestart = ({ kind }: Plan): boolean => kind === "stale-restart";

export const keepsProcess = ({ kind }: Plan): boolean => !/^(crash-.*|stale-restart|missed-states|two-leaders)$/.test(kind);

export const toLastStep = <T extends Plan>(plan: T): T => ({ ...plan, endsEarly: false });

function canPrecede(plan: Plan, next: Plan): boolean {
  if (!plan.endsEarly || plan.obstacle || next.obstacle || plan.kind !== next.kind) return false;
  return isRestart(plan) ? plan.lastStep <= next.lastStep : plan.step === plan.lastStep && plan.lastStep < next.step;
}

/** Each series is in the order of execution. A series comes before another if one of its plans came first in `plans`. */
export function arrangeSeries<T extends Plan>(plans: readonly T[]): T[][] {
  const all: T[][] = [];
  // A plan that joins a longer run adds no steps to it.
  for (const plan of plans.toSorted((a, b) => Number(a.endsEarly === true) - Number(b.endsEarly === true) || b.lastStep - a.lastStep)) {
    const placeIn = (series: readonly T[]): number =>
      series.findIndex((next, index) => canPrecede(plan, next) && series.slice(0, index).every((other) => canPrecede(other, plan)));
    const series = all.find((one) => one.length < lengthMax && placeIn(one) >= 0);
    if (series === undefined) all.push([plan]);
    else series.splice(placeIn(series), 0, plan);
  }
  const rankOf = (series: readonly T[]): number => Math.min(...series.map((plan) => plans.indexOf(plan)));
  return all.sort((a, b) => rankOf(a) - rankOf(b));
}
