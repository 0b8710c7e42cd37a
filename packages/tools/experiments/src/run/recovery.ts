// What is healthy before an experiment, and whether it is healthy again afterwards.

import { type Clock, delay } from "@lenj/base";
import { type KubeObject, resources, type TypedResource } from "@lenj/client";
import { observeWorkloads, type WorkloadObjects, workloadProblems } from "../workloads.js";
import type { RunPorts } from "./ports.js";
import { pollMs, retry, withDeadline } from "./waiting.js";

/** Everything must stay healthy for this long to count as recovered. */
const calmMs = 2_000;
/** How long workloads, probes and clients may take to become ready before a run. */
export const startMsMax = 120_000;
export const listTimeoutMs = 10_000;

export async function listWorkloads({ client, clock }: RunPorts, namespace?: string): Promise<WorkloadObjects> {
  const list = async <T extends KubeObject>(resource: TypedResource<T>, scope = namespace ? { namespace } : {}): Promise<T[]> =>
    (await withDeadline(clock, listTimeoutMs, (signal) => client.list<T>(resource, { ...scope, signal }))).items;
  const [deployments, statefulSets, daemonSets, namespaces, pods] = await Promise.all([
    list(resources.deployments),
    list(resources.statefulSets),
    list(resources.daemonSets),
    list(resources.namespaces, {}),
    list(resources.pods),
  ]);
  return { deployments, statefulSets, daemonSets, namespaces, pods };
}

/** Waits until the workloads with the given UIDs are healthy or have had their time. The verdict names those that are not. */
export async function awaitWorkloads(
  ports: RunPorts,
  uids: ReadonlySet<string>,
  signal: AbortSignal,
  onWait: (reason: string) => void,
): Promise<void> {
  const check = async (): Promise<void> => {
    const workloads = observeWorkloads(await listWorkloads(ports)).filter(({ uid }) => uids.has(uid));
    const problems = workloadProblems(workloads, workloads);
    if (problems.length > 0) throw new Error(problems.join("; "));
  };
  await retry(ports.clock, startMsMax, signal, check, onWait).catch(() => signal.throwIfAborted());
}

export interface RecoveryOptions {
  /** What is unhealthy now. A rejection counts as a problem. */
  readonly observeProblems: () => Promise<string[]>;
  readonly clock: Clock;
  readonly deadlineMs: number;
  readonly nowMs: () => number;
  readonly signal: AbortSignal;
}

/** `healedMs` is when everything became healthy and stayed so; undefined if problems remain after the deadline. */
export async function awaitRecovery(options: RecoveryOptions): Promise<{ healedMs: number | undefined; problems: string[] }> {
  const { observeProblems, clock, deadlineMs, nowMs, signal } = options;
  let healedMs: number | undefined;
  for (;;) {
    const atMs = nowMs();
    const problems = await observeProblems().catch((error: Error) => [`cannot check health: ${error.message}`]);
    healedMs = problems.length > 0 ? undefined : (healedMs ?? atMs);
    if (healedMs === undefined ? nowMs() > deadlineMs : atMs - healedMs >= calmMs) return { healedMs, problems };
    await delay(clock, pollMs, signal);
  }
}
