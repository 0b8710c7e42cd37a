// The reconciles that keep failing. They are read from the controller manager itself, because a failing controller may not get to write Events.
import { messageOf } from "@lenj/base";
import type { FailingReconcile } from "@lenj/base/journal";
import type { LabStatus } from "../api/control.js";
import type { LabClient } from "../api/lab-client.js";

const manager = "controller-manager-1";
const linesMax = 10;

/** The status with `failingReconciles`. It is a separate request, so that a controller manager that hangs does not delay other readers. */
export async function readStatusWithReconciles(lab: Pick<LabClient, "status" | "readJournal">): Promise<LabStatus> {
  const status = await lab.status();
  if (!status.processes.some(({ name, state }) => name === manager && state === "running")) return status;
  try {
    const { entries } = await lab.readJournal(manager, "");
    return { ...status, failingReconciles: entries.map(({ timeMs: _, ...entry }) => entry as FailingReconcile) };
  } catch (error) {
    return { ...status, failingReconcilesError: messageOf(error) };
  }
}

const formatSeconds = (ms: number): string => `${Math.ceil(ms / 1_000)}s`;

export function describeFailingReconcile({ controller, kind, object, error, failingForMs, retryInMs }: FailingReconcile): string {
  const subject = object === "" ? "" : ` to reconcile ${`${kind.toLowerCase()} ${object}`.trim()}`;
  const retry = retryInMs === 0 ? "" : ` (next attempt in ${formatSeconds(retryInMs)})`;
  return `the ${controller} controller has failed${subject} for ${formatSeconds(failingForMs)}${retry}: ${error}`;
}

/** The section of `lenj status`, if there is anything to say. The cluster's faults come first. */
export function formatFailingReconciles({ failingReconciles = [], failingReconcilesError }: LabStatus): string[] {
  if (failingReconcilesError !== undefined) return [`Failing reconciles are unknown: ${failingReconcilesError}\n`];
  const sorted = failingReconciles.toSorted((a, b) => Number(b.isClusterFault) - Number(a.isClusterFault));
  const lines = sorted.slice(0, linesMax).map(describeFailingReconcile);
  if (sorted.length > linesMax) lines.push(`and ${sorted.length - linesMax} more: see \`lenj status -o json\``);
  return lines.length === 0 ? [] : [`Failing reconciles:\n${lines.map((line) => `  ${line}\n`).join("")}`];
}
