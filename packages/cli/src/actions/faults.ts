// Injects and lists faults.
import { setTimeout } from "node:timers/promises";
import { describeFault, type Fault, withDuration } from "@lenj/faults";
import { withLab } from "@lenj/lab/api/drivers/connect";
import type { Change, LabClient } from "@lenj/lab/api/lab-client";
import { readLab } from "@lenj/lab/state/drivers/lab-state";
import type { ProgramContext } from "../commands/context.js";
import { formatTable } from "../table.js";

/** Kubernetes' default toleration for a node that is unreachable. */
const evictionAfterSecondsDefault = 300;

export async function injectFault(context: ProgramContext, fault: Fault, forMs: number | undefined): Promise<void> {
  await context.change((lab) => injectAll(lab, [forMs === undefined ? fault : withDuration(fault)], forMs));
  if (fault.type !== "power-off" || forMs !== undefined) return;
  const { formatDistance } = await import("@lenj/dashboard/model/story");
  const { evictionAfterSeconds = evictionAfterSecondsDefault } = readLab(context.state()).config;
  process.stdout.write(
    `Its pods are evicted after ${formatDistance(evictionAfterSeconds * 1_000)}. To change that, use \`lenj up --eviction-after\`.\n`,
  );
}

/** In a Compose lab this waits for the duration, and the faults end at once if the command dies. A duration of 0 is none. */
export async function injectAll(lab: LabClient, faults: readonly Fault[], durationMs = 0): Promise<Change[]> {
  const options = durationMs > 0 ? { durationMs } : {};
  const session = durationMs > 0 && (await lab.capabilities()).backend === "compose" ? await lab.openSession() : undefined;
  const changes: Change[] = [];
  for (const fault of faults) changes.push(await (session ?? lab).inject(fault, options));
  if (session === undefined) return changes;
  await setTimeout(durationMs);
  await session.close();
  const { failedUndos = [] } = await lab.status();
  return [...changes, ...failedUndos.map((text) => ({ subject: "lab", text }))];
}

export async function listFaults(context: ProgramContext): Promise<void> {
  const faults = await withLab(readLab(context.state()), (lab) => lab.faults());
  const rows = faults.map(({ id, fault, injectedAtMs, durationMs, session, clearError }) => {
    const untimed = session === undefined ? "when cleared" : "with its session";
    const end = durationMs === undefined ? untimed : new Date(injectedAtMs + durationMs).toISOString();
    return [id, fault.type, fault.target, clearError === undefined ? end : `retrying: ${clearError}`, describeFault(fault)];
  });
  process.stdout.write(rows.length === 0 ? "No faults\n" : formatTable(["ID", "TYPE", "TARGET", "ENDS", "EFFECT"], rows));
}
