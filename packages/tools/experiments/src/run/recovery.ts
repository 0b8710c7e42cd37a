// What is healthy before an experiment, and whether it is healthy again afterwards.

import { type Clock, delay } from "@lenj/base";
import { type KubeObject, resources, type TypedResource } from "@lenj/client";
import { endOf, isFailure } from "../judge/calls.js";
import { calmMs, waitMsMax } from "../judge/outages.js";
import { isUndecided, type Problem, unhealthy } from "../problems.js";
import { isHealthy, observeWorkloads, type Workload, type WorkloadObjects } from "../workloads.js";
import type { BaselineOptions } from "./baseline.js";
import type { ClientCalls, RunPorts } from "./ports.js";
import { pollMs, retry, withDeadline } from "./waiting.js";

/** How long everything must stay healthy at most, while its successes could be chance, or after a crash. */
const settleMsMax = 20_000;
/** How much blind time a run makes up for before it gives up. */
const extensionMsMax = 30_000;
const calmPollMs = 1_000;
/** The share by which a long recovery may be overestimated. */
const healedErrorMax = 0.05;
/** How long a client gets to try again a kind of operation whose last attempt failed. */
const retryMsMax = 10_000;
/** How long a run waits for what an earlier one has left. */
export const startMsMax = 120_000;
export const listTimeoutMs = 10_000;

export async function listWorkloads({ client, clock }: Pick<RunPorts, "client" | "clock">, namespace?: string): Promise<WorkloadObjects> {
  const list = async <T extends KubeObject>(resource: TypedResource<T>, scope = namespace ? { namespace } : {}): Promise<T[]> =>
    (await withDeadline(clock, listTimeoutMs, (signal) => client.list<T>(resource, { ...scope, signal }))).items;
  const [deployments, statefulSets, daemonSets, sets, controllers, namespaces, pods] = await Promise.all([
    list(resources.deployments),
    list(resources.statefulSets),
    list(resources.daemonSets),
    list(resources.replicaSets),
    list(resources.replicationControllers),
    list(resources.namespaces, {}),
    list(resources.pods),
  ]);
  const converted = controllers.map(({ metadata = {}, spec }) => ({
    kind: "ReplicationController",
    metadata,
    spec: { ...spec, selector: { matchLabels: spec?.selector ?? {} } },
  }));
  const replicaSets = [...sets, ...converted].filter(
    ({ metadata }) => !metadata?.ownerReferences?.some(({ kind }) => kind === "Deployment"),
  );
  return { deployments, statefulSets, daemonSets, replicaSets, namespaces, pods };
}

/** Whether the newest revision of a workload has not run yet. A DaemonSet that matches no node has nothing to run. */
const isStarting = (workload: Workload): boolean =>
  !isHealthy(workload) || workload.isRollingOut === true || (workload.name.startsWith("daemonset ") && workload.desired === 0);

export function describeStarting({ name, ready, desired, pods = [], isRollingOut, refusal }: Workload): string {
  const reasons = pods.flatMap(({ status }) => [
    ...(status?.conditions ?? []).flatMap(({ type, reason }) => (type === "PodScheduled" && reason ? [reason] : [])),
    ...[...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].flatMap(
      ({ state }) => (state?.waiting ?? state?.terminated)?.reason ?? [],
    ),
  ]);
  if (refusal) reasons.push(refusal);
  if (desired === 0 && !isRollingOut && name.startsWith("daemonset "))
    return `${name} matches no node. If that is intended, leave it out of the experiment.`;
  const state = isRollingOut && ready >= desired ? "has not finished its rollout" : `has ${ready} of ${desired} pods Ready`;
  return `${name} ${state}${reasons.length === 0 ? "" : ` (${[...new Set(reasons)].join(", ")})`}`;
}

/** The state of a workload ("deploy/web") after a colon, or nothing if it cannot be read. */
export async function describeRollout(ports: RunPorts, namespace: string, reference: string): Promise<string> {
  const workloads = await listWorkloads(ports, namespace).then(observeWorkloads, () => []);
  const named = workloads.filter(({ name, hasSpec }) => hasSpec && name.endsWith(` ${namespace}/${reference.split("/").at(-1)}`));
  return named.map((workload) => `: ${describeStarting(workload)}`).join("");
}

/** Waits until the selected workloads are healthy or have had their time. Returns those that are not. */
export async function awaitWorkloads(
  ports: RunPorts,
  isOwn: (workload: Workload) => boolean,
  { withinMs, signal, onWait }: BaselineOptions,
): Promise<Workload[]> {
  let starting: Workload[] = [];
  const check = async (): Promise<void> => {
    starting = observeWorkloads(await listWorkloads(ports)).filter((workload) => isOwn(workload) && isStarting(workload));
    if (starting.length > 0) throw new Error(starting.map(describeStarting).join("; "));
  };
  await retry(ports.clock, withinMs, signal, check, onWait).catch(() => signal.throwIfAborted());
  return starting;
}

/** What keeps a client from counting as recovered. A kind of operation that has never succeeded is left to the judge. */
export function problemsOfClient(client: string, kinds: readonly ClientCalls[], endedMs: number, nowMs: number): Problem[] {
  const hasTried = ({ calls, openSinceMs, conflictMs = -1 }: ClientCalls): boolean =>
    openSinceMs !== undefined || conflictMs >= endedMs || calls.some((call) => endOf(call) >= endedMs);
  const behind = kinds.filter(({ calls }) => !calls.some((call) => !isFailure(call) && endOf(call) >= endedMs));
  if (kinds.length > 0 && !kinds.some(hasTried)) return [{ code: "client-silent", name: client }];
  const problems = behind.flatMap(({ name: kind, calls, openSinceMs = nowMs, conflictMs = -1 }): Problem[] => {
    const [last, name] = [calls.at(-1), `${kind} operation of client ${client}`];
    if (last === undefined || calls.every(isFailure)) return [];
    const isFailing = isFailure(last) && (last.atMs >= endedMs || nowMs < endedMs + retryMsMax);
    if (isFailing || nowMs - openSinceMs > waitMsMax) return [unhealthy(`no ${name} has succeeded since the end`)];
    return conflictMs >= endedMs ? [{ code: "only-conflicts", name }] : [];
  });
  const isDown = kinds.length > 0 && behind.length === kinds.length && !problems.some(isUndecided);
  return isDown ? [unhealthy(`no operation of client ${client} has succeeded since the end`)] : problems;
}

export interface RecoveryOptions {
  /** What is unhealthy now. A rejection counts as a problem. */
  readonly observeProblems: () => Promise<Problem[]>;
  /** False asks for a longer calm. */
  readonly hasSettled?: () => boolean;
  /** Whether evidence about that time is still to come. An endpoint that hangs shows only when its calls time out. */
  readonly isWaiting?: (fromMs: number, untilMs: number) => boolean;
  readonly clock: Clock;
  readonly deadlineMs: number;
  /** Whether problems that are seen now are too late even in the best case. Blind time postpones the deadline. */
  readonly isTooLate?: () => boolean;
  readonly nowMs: () => number;
  readonly signal: AbortSignal;
}

/** `healedMs` is when everything became healthy and stayed so; undefined if problems remain after the deadline. */
export async function awaitRecovery(
  options: RecoveryOptions,
): Promise<{ healedMs: number | undefined; problems: Problem[]; unhealthyMs: number[] }> {
  const { observeProblems, clock, deadlineMs, nowMs, signal } = options;
  const sinceMs = nowMs();
  const unhealthyMs: number[] = [];
  let healedMs: number | undefined;
  for (;;) {
    const atMs = nowMs();
    const isWaiting = (): boolean => healedMs !== undefined && options.isWaiting?.(healedMs, healedMs + calmMs) === true;
    const wasWaiting = isWaiting();
    const problems = await observeProblems().catch((error: Error) => [unhealthy(`cannot check health: ${error.message}`)]);
    healedMs = problems.length > 0 ? undefined : (healedMs ?? atMs);
    const neededMs = options.hasSettled?.() === false ? settleMsMax : calmMs;
    if (!problems.every(isUndecided)) unhealthyMs.push(nowMs());
    const isOverdue = nowMs() > deadlineMs && (options.isTooLate?.() !== false || nowMs() > deadlineMs + extensionMsMax);
    if (healedMs === undefined ? isOverdue : atMs - healedMs >= neededMs && !wasWaiting && !isWaiting())
      return { healedMs, problems, unhealthyMs };
    // Each round makes dozens of requests to the lab under test, and so takes CPU time from what is recovering.
    const patientMs = Math.min(calmPollMs, (atMs - sinceMs) * healedErrorMax, (deadlineMs - nowMs()) / 2);
    const pauseMs = healedMs === undefined ? patientMs : atMs - healedMs > calmMs ? calmPollMs : 0;
    await delay(clock, Math.max(pollMs, pauseMs), signal);
  }
}
