// What is healthy before an experiment, and whether it is healthy again afterwards.
import { setTimeout as sleep } from "node:timers/promises";
import { type ApiClient, type KubeObject, resources, type TypedResource } from "@lenj/client";
import { isHealthy, observeWorkloads, type WorkloadObjects } from "../workloads.js";

export const pollMs = 250;
/** Everything must stay healthy for this long to count as recovered. */
const calmMs = 2_000;
/** How long the workloads of the experiment's manifests may take to start. */
const startMsMax = 120_000;
const listTimeoutMs = 10_000;

export async function listWorkloads(client: ApiClient): Promise<WorkloadObjects> {
  const list = async <T extends KubeObject>(resource: TypedResource<T>): Promise<T[]> =>
    (await client.list<T>(resource, { signal: AbortSignal.timeout(listTimeoutMs) })).items;
  const [deployments, statefulSets, daemonSets, namespaces, pods] = await Promise.all([
    list(resources.deployments),
    list(resources.statefulSets),
    list(resources.daemonSets),
    list(resources.namespaces),
    list(resources.pods),
  ]);
  return { deployments, statefulSets, daemonSets, namespaces, pods };
}

/** All workloads, once those with the given UIDs are healthy or have had their time. */
export async function awaitWorkloads(client: ApiClient, uids: ReadonlySet<string>, signal: AbortSignal): Promise<WorkloadObjects> {
  const deadlineMs = performance.now() + startMsMax;
  for (;;) {
    const objects = await listWorkloads(client);
    const isStarted = observeWorkloads(objects).every((workload) => isHealthy(workload) || !uids.has(workload.uid));
    if (isStarted || performance.now() > deadlineMs) return objects;
    await sleep(pollMs, undefined, { signal });
  }
}

export interface RecoveryOptions {
  /** What is unhealthy now. A rejection counts as a problem. */
  readonly observeProblems: () => Promise<string[]>;
  readonly deadlineMs: number;
  readonly nowMs: () => number;
  readonly signal: AbortSignal;
}

/** `healedMs` is when everything became healthy and stayed so; undefined if problems remain after the deadline. */
export async function awaitRecovery(options: RecoveryOptions): Promise<{ healedMs: number | undefined; problems: string[] }> {
  const { observeProblems, deadlineMs, nowMs, signal } = options;
  let healedMs: number | undefined;
  for (;;) {
    const atMs = nowMs();
    const problems = await observeProblems().catch((error: Error) => [`cannot check health: ${error.message}`]);
    healedMs = problems.length > 0 ? undefined : (healedMs ?? atMs);
    if (healedMs === undefined ? nowMs() > deadlineMs : atMs - healedMs >= calmMs) return { healedMs, problems };
    await sleep(pollMs, undefined, { signal });
  }
}
