// What is wrong with a lab now, in words, with the command that helps. Pure.
import type { LabStatus, ProcessStatus } from "../api/control.js";
import { reconcileProblems } from "./failing-reconciles.js";

/** One sentence a problem; empty when all is well. */
export function problemsOf({ processes, nodes, apiAnswers, isDiskFull, failedUndos = [], failingReconciles }: LabStatus): string[] {
  const off = new Set(nodes.filter(({ power }) => power === "off").map(({ name }) => name));
  const alarms = new Set(processes.flatMap(({ store }) => store?.alarms ?? []));
  return [
    ...(isDiskFull === true ? ["the disk that holds the state directory is full: free some space, and the lab recovers by itself"] : []),
    ...[...alarms].map((alarm) => `the store has raised the alarm ${alarm}`),
    ...processes.filter(({ name }) => !off.has(name.split("/")[0] ?? "")).flatMap((process) => problemOf(process) ?? []),
    ...(apiAnswers ? [] : ["the api-server is not responding"]),
    ...nodes.flatMap(({ name, power, ready }) =>
      power === "off" ? [`${name} is powered off: \`lenj power on ${name}\``] : ready || !apiAnswers ? [] : [`${name} is not Ready`],
    ),
    ...failedUndos,
    ...reconcileProblems(failingReconciles),
  ];
}

/** Whether it stays until somebody types the command that it names; the others pass by themselves. */
export function needsCommand(problem: string): boolean {
  return problem.includes("`lenj ");
}

function problemOf({ name, kind, state, lastExit, store }: ProcessStatus): string | undefined {
  const why = lastExit === undefined ? "" : ` (${lastExit})`;
  if (state === "paused") return `${name} is paused: \`lenj resume ${name}\``;
  if (state === "held" || state === "stopped") return `${name} is down${why}: \`lenj start ${name}\``;
  if (kind === "store" && lastExit !== undefined && store === undefined && isBeyondRestart(lastExit))
    return `${name} cannot rejoin as the same member${why}: \`lenj replace ${name}\` replaces it with a new one`;
  if (state === "backoff") return `${name} is down${why}; it is restarting`;
  if (kind === "store" && store === undefined) return `${name} is not responding`;
  return store?.hasLeader === false ? `${name} has no leader` : undefined;
}

/** Whether a replica ended for want of what it had promised to the others: its disk was lost, or its log is damaged. */
export function isBeyondRestart(lastExit: string): boolean {
  return /has already been bootstrapped|raft log is damaged/.test(lastExit);
}
