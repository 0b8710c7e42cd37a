// A host without spare CPU time can break a bound by itself. That excuses no inconsistency. Pure.
import { scopeOf } from "@lenj/faults";
import type { ExperimentRecord } from "../record.js";
import { type Findings, isConsistency } from "./findings.js";

const [busyPercentMin, saturatedPercentMin] = [85, 95];
const apiOutageMsMax = 10_000;

function apiOutageMsOf({ timeline, endedMs, healedMs, recoveryWaitMs = 0 }: ExperimentRecord): number {
  const changes = timeline.filter(({ subject }) => subject === "api");
  return changes.reduce(
    (sum, { atMs, code }, at) => sum + (code === "api-down" ? (changes[at + 1]?.atMs ?? healedMs ?? endedMs + recoveryWaitMs) - atMs : 0),
    0,
  );
}

export function doubtHost(record: ExperimentRecord, found: Findings): void {
  const { hostBusyPercent = 0, faults = [] } = record;
  if (hostBusyPercent < busyPercentMin) return;
  const load = `its CPUs were ${hostBusyPercent}% busy`;
  const sparesLab = faults.every(({ observed }) => observed?.every(({ fault }) => scopeOf(fault.target) !== "lab"));
  if (hostBusyPercent >= saturatedPercentMin && sparesLab && apiOutageMsOf(record) > apiOutageMsMax)
    found.withdraw(
      `the host was most likely overloaded: ${load}, and the API stopped responding although no fault of the file was on the cluster`,
    );
  if (found.measurements.some((one) => one.isMet === false && !isConsistency(one) && found.isViolated(one.subject, one.name)))
    found.notChecked.push(`whether the host caused timeouts and delays (${load})`);
}
