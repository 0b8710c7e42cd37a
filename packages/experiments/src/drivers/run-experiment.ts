// Runs an experiment on a lab: manifests, load, faults, recovery, and the record for the judge.
//
// Owns:  the load, and two sessions with the lab: one for the faults and one for the objects that the run creates.
// X1. No fault and no object outlives its session, and a session does not outlive this process.
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "@lenj/base";
import { type ApiClient, resources } from "@lenj/client";
import type { LabStatus } from "@lenj/lab/api/control";
import type { LabClient, LabSession } from "@lenj/lab/api/lab-client";
import { isClusterObject } from "@lenj/lab/events/cluster-events";
import { changesBetween } from "@lenj/lab/events/status-changes";
import { lastingProblems } from "@lenj/lab/status/drivers/lasting-problems";
import { problemsOf } from "@lenj/lab/status/problems";
import type { corev1 } from "@lenj/proto/k8s";
import type { Experiment, WriteLoad } from "../experiment.js";
import type { ExperimentRecord, TimelineEntry } from "../record.js";
import { isHealthy, observeWorkloads, type WorkloadObjects, withoutDeadContainers, workloadProblems } from "../workloads.js";
import type { Environment } from "./environment.js";
import { injectFaults } from "./inject-faults.js";
import { deleteWithSession } from "./manifests.js";
import { awaitRecovery, awaitWorkloads, listWorkloads, pollMs } from "./recovery.js";
import { Requests } from "./request-load.js";
import { Writers } from "./write-load.js";

/** How long a lab may take to recover from what happened before the experiment. */
const recoveryMsMax = 60_000;

export interface RunOptions {
  /** The paths of its manifests are resolved. */
  readonly experiment: Experiment;
  readonly environment: Environment;
  readonly seed: number;
  /** Called for each entry of the timeline as it happens. */
  readonly onEntry: (entry: TimelineEntry) => void;
  readonly signal: AbortSignal;
}

/** Throws Error if the lab is unhealthy and does not recover by itself. */
export async function awaitHealthyLab(lab: LabClient, signal: AbortSignal): Promise<void> {
  const problems = await lastingProblems(lab, recoveryMsMax, signal).finally(() => signal.throwIfAborted());
  if (problems.length > 0) throw new Error(`An experiment needs a healthy lab:${problems.map((text) => `\n  ${text}`).join("")}`);
}

/** Resolves with what was seen on a lab that was healthy (see `awaitHealthyLab`). Throws the reason of `signal` when it aborts. */
export async function runExperiment(options: RunOptions): Promise<ExperimentRecord> {
  const run = new Run(options);
  try {
    return await run.execute();
  } catch (error) {
    options.signal.throwIfAborted();
    throw error;
  } finally {
    await run.close();
  }
}

class Run {
  readonly #timeline: TimelineEntry[] = [];
  readonly #closers: (() => Promise<unknown>)[] = [];
  readonly #killed = new Set<string>();
  readonly #ended = new AbortController();
  readonly #nowMs = (): number => performance.now() - this.#startMs;
  #startMs = performance.now();

  constructor(readonly options: RunOptions) {}

  async execute(): Promise<ExperimentRecord> {
    const { experiment, environment, signal, seed } = this.options;
    const { lab, limits } = environment;
    const nowMs = this.#nowMs;
    const subjects = await this.#prepare();
    const { requests, writers } = subjects;
    const workloads = observeWorkloads(subjects.before);
    const session = this.#own(await lab.openSession());
    const startedAt = new Date();
    this.#startMs = performance.now();
    writers?.start();
    for (const load of requests) load.start(nowMs);
    const watching = this.#watchLab();
    const faults = await injectFaults({
      experiment,
      lab,
      session,
      random: new SeededRandom(seed),
      nowMs,
      signal,
      onEntry: (entry) => this.#note(entry),
      onKilled: (target) => this.#killed.add(target),
    });
    await session.close();
    const endedMs = nowMs();
    const { healedMs, problems } = await awaitRecovery({
      observeProblems: () => this.#observeProblems(subjects, endedMs),
      deadlineMs: endedMs + experiment.expect.healedWithinMs,
      nowMs,
      signal,
    });
    this.#ended.abort();
    const [history, requested] = await Promise.all([
      writers?.finish(healedMs !== undefined),
      Promise.all(requests.map(async (load) => ({ name: load.name, calls: await load.finish() }))),
      watching,
    ]);
    return {
      seed,
      startedAt: startedAt.toISOString(),
      endedMs,
      healedMs,
      problems,
      requests: requested,
      ...faults,
      ...(history && { history }),
      workloadsChecked: workloads.filter(isHealthy).length,
      workloadsSkipped: workloads.filter((workload) => !isHealthy(workload)).map(({ name }) => name),
      limits,
      timeline: [...this.#timeline, ...(await labEntries(lab, startedAt.getTime()))].sort((a, b) => a.atMs - b.atMs),
    };
  }

  /** X1. Faults end first, and the objects go last. */
  async close(): Promise<void> {
    this.#ended.abort();
    // A closer fails only if the lab has stopped, which has ended its faults as well.
    for (const close of this.#closers.reverse()) await close().catch(() => {});
  }

  async #prepare(): Promise<Subjects> {
    const { experiment, environment, signal } = this.options;
    const { lab, client } = environment;
    const objects = this.#own(await lab.openSession());
    const applied = await environment.applyManifests(experiment.manifests, objects);
    const requests: Requests[] = [];
    if (experiment.requests.length > 0) {
      const proxy = this.#own(await lab.openServiceProxy());
      for (const load of experiment.requests) requests.push(await Requests.prepare(load, client, proxy, signal));
      this.#closers.push(() => Promise.all(requests.map((load) => load.finish())));
    }
    const writers = experiment.writes && (await this.#prepareWriters(experiment.writes, client, objects));
    return { client, requests, writers, before: await awaitWorkloads(client, applied, signal) };
  }

  /** The namespace gets a generated name, because that of an earlier run with the same seed may still be terminating. */
  async #prepareWriters(load: WriteLoad, client: ApiClient, objects: LabSession): Promise<Writers> {
    const metadata = { generateName: `lenj-experiment-${this.options.seed}-`, labels: { "lenj.dev/experiment": "" } };
    const namespace = await client.create<corev1.Namespace>(resources.namespaces, { apiVersion: "v1", kind: "Namespace", metadata });
    await deleteWithSession(objects, resources.namespaces, namespace);
    const writers = this.#own(new Writers({ load, client, namespace: namespace.metadata?.name ?? "", nowMs: this.#nowMs }));
    await writers.prepare();
    return writers;
  }

  #own<T extends { close(): Promise<void> }>(resource: T): T {
    this.#closers.push(() => resource.close());
    return resource;
  }

  /** A load that never succeeded is left to the judge. */
  async #observeProblems({ client, requests, writers, before }: Subjects, endedMs: number): Promise<string[]> {
    const isStalled = (succeededMs: number | undefined): boolean => succeededMs !== undefined && succeededMs < endedMs;
    const stalled = [
      ...(isStalled(writers?.acknowledgedMs) ? ["no write has been acknowledged since the end"] : []),
      ...requests.flatMap(({ name, succeededMs }) => (isStalled(succeededMs) ? [`no request to ${name} has succeeded since the end`] : [])),
    ];
    const ofLab = problemsOf(await this.options.environment.lab.status());
    const healthy = observeWorkloads(before).filter(isHealthy);
    const ofWorkloads = await listWorkloads(client).then(
      (now) => workloadProblems(healthy, observeWorkloads(withoutDeadContainers(now, before, this.#killed))),
      (error: Error) => [`cannot list the workloads: ${error.message}`],
    );
    return [...ofLab, ...ofWorkloads, ...stalled];
  }

  /** Notes changes of the store's leader and of the nodes' readiness. */
  async #watchLab(): Promise<void> {
    const { signal } = this.#ended;
    let last: LabStatus | undefined;
    while (!signal.aborted) {
      const sinceMs = performance.now();
      const status = await this.options.environment.lab.status().catch(() => undefined);
      if (status !== undefined && last !== undefined)
        for (const change of changesBetween(last, status)) this.#note({ atMs: this.#nowMs(), ...change, isFault: false });
      last = status ?? last;
      // On a busy host, polling takes at most half of the time.
      await sleep(Math.max(pollMs, performance.now() - sinceMs), undefined, { signal }).catch(() => {}); // The run has ended.
    }
  }

  #note(entry: TimelineEntry): void {
    this.#timeline.push(entry);
    this.options.onEntry(entry);
  }
}

interface Subjects {
  readonly client: ApiClient;
  readonly requests: readonly Requests[];
  readonly writers: Writers | undefined;
  /** As they were just before the load began. */
  readonly before: WorkloadObjects;
}

/** From the lab's events: the exits and starts of processes, and what happened to objects. */
async function labEntries(lab: LabClient, sinceMs: number): Promise<TimelineEntry[]> {
  const entries: TimelineEntry[] = [];
  try {
    for await (const { timeMs, subject, text } of lab.events({ sinceMs }))
      if (/^(started|ended)/.test(text) || isClusterObject(subject))
        entries.push({ atMs: timeMs - sinceMs, subject, text, isFault: false });
  } catch {
    // The lab has stopped, which the verdict reports.
  }
  return entries;
}
