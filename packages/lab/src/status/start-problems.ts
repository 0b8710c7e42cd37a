// What `lenj up` concludes from the status of a lab that is starting or has started. Pure.
import type { LabStatus, ProcessStatus } from "../api/control.js";

/** With the supervisor's backoff, this many exits in a row take at least six seconds. */
const restartsMax = 6;

/** Why the start cannot succeed without help; undefined while it may. `before`: the status when the start last made progress. */
export function startBlocker(before: LabStatus, now: LabStatus): string | undefined {
  if (now.isDiskFull === true) return "the disk that holds the state directory is full";
  const restartsOf = (name: string): number => before.processes.find((process) => process.name === name)?.restarts ?? 0;
  const crashing = now.processes.filter(({ name, restarts }) => restarts - restartsOf(name) >= restartsMax);
  const isStore = ({ kind }: ProcessStatus): boolean => kind === "store";
  const hasQuorum = crashing.filter(isStore).length * 2 < now.processes.filter(isStore).length;
  const first = crashing.find((process) => !isStore(process) || !hasQuorum);
  return first === undefined ? undefined : `${first.name} keeps exiting (${first.lastExit})`;
}

/** Whether clients can read and write: the api-server responds, and the store has a leader. A joined node has neither of its own. */
export function isServing({ apiAnswers, processes }: LabStatus): boolean {
  const stores = processes.filter(({ kind }) => kind === "store");
  return apiAnswers && (stores.length === 0 || stores.some(({ role }) => role === "leader"));
}
