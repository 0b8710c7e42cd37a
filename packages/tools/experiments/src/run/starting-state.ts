// Repeated runs begin from a lab that is as healthy as it was before the first: a run does not judge a workload that was unhealthy before it.
import { explainStartFailure } from "../journal/start-failure.js";
import { abridge, seconds } from "../judge/findings.js";
import { isHealthy, observeWorkloads, type Workload } from "../workloads.js";
import type { BaselineOptions } from "./baseline.js";
import type { RunPorts } from "./ports.js";
import { describeStarting, listWorkloads } from "./recovery.js";
import { retry } from "./waiting.js";

type Ports = Pick<RunPorts, "client" | "clock">;

/** Their names, which a rewind keeps and a replacement by an operator does too. */
export async function listHealthy(ports: Ports): Promise<ReadonlySet<string>> {
  return new Set(observeWorkloads(await listWorkloads(ports)).flatMap((one) => (isHealthy(one) ? one.name : [])));
}

/** Throws Error, with the warnings and last output of its pods, if one of `names` exists and is not healthy in time. */
export async function awaitHealthy(
  names: ReadonlySet<string>,
  ports: Ports & Pick<RunPorts, "kubectl">,
  { withinMs, signal, onWait }: Omit<BaselineOptions, "clock">,
): Promise<void> {
  const sinceWallMs = ports.clock.wallMs();
  let late: Workload[] = [];
  const check = async (): Promise<void> => {
    late = observeWorkloads(await listWorkloads(ports)).filter((one) => names.has(one.name) && !isHealthy(one));
    if (late.length > 0) throw new Error(abridge(late.map(describeStarting)).join("; "));
  };
  await retry(ports.clock, withinMs, signal, check, onWait).catch(async (cause: Error) => {
    signal.throwIfAborted();
    const namespaces = new Set(late.flatMap(({ pods = [] }) => pods.flatMap(({ metadata }) => metadata?.namespace ?? [])));
    const details = await Promise.all([...namespaces].map((one) => explainStartFailure(one, sinceWallMs, ports).catch(() => "")));
    const remedy =
      "On a fork, every container restarts first. Raise `readyWithin`, let `manifests` install the workload, or run a suite with --in-place";
    const text = `The lab is not as healthy as before the first run: after ${seconds(withinMs)}, ${cause.message}. ${remedy}.`;
    throw new Error(text + details.join(""), { cause });
  });
}
