// Follows Jobs for the whole experiment, because a TTL or a CronJob's history limit may delete one as soon as it has finished.
import { SeededRandom } from "@lenj/base";
import { InformerFactory, type KubeObject, objectName, resources } from "@lenj/client";
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import { abridge } from "../judge/findings.js";
import { ownerOf } from "../workloads.js";
import type { Coverage } from "./coverage.js";
import type { RunPorts } from "./ports.js";
import { listTimeoutMs } from "./recovery.js";
import { withDeadline } from "./waiting.js";

const uidOf = ({ metadata }: KubeObject): string => metadata?.uid ?? "";
const hasCompleted = ({ status }: batchv1.Job): boolean => status?.completionTime !== undefined;
const failureOf = ({ status }: batchv1.Job): batchv1.JobCondition | undefined =>
  status?.conditions?.find(({ type = "", status }) => type.startsWith("Fail") && status === "True");

export class JobWatch {
  readonly #informers: InformerFactory;
  /** By UID: the last state of each Job that had not finished before the experiment. */
  readonly #jobs = new Map<string, batchv1.Job>();
  /** By the name of a pod: the UID of its Job. */
  readonly #owners = new Map<string, string | undefined>();

  constructor(readonly ports: Pick<RunPorts, "client" | "clock">) {
    this.#informers = new InformerFactory({ client: ports.client, clock: ports.clock, random: new SeededRandom(1) });
  }

  async start(): Promise<void> {
    const jobs = this.#informers.informer<batchv1.Job>(resources.jobs);
    const pods = this.#informers.informer<corev1.Pod>(resources.pods, { labelSelector: "batch.kubernetes.io/job-name" });
    const update = (job: batchv1.Job): void => void (this.#jobs.has(uidOf(job)) && this.#jobs.set(uidOf(job), job));
    jobs.addHandler({
      onAdd: (job, isEarlier) => void (!(isEarlier && (hasCompleted(job) || failureOf(job))) && this.#jobs.set(uidOf(job), job)),
      onUpdate: (_, job) => update(job),
      onDelete: update,
    });
    pods.addHandler({ onAdd: (pod) => this.#onPod(pod) });
    this.#informers.start();
    await withDeadline(this.ports.clock, listTimeoutMs, (signal) => Promise.all([jobs.whenSynced(signal), pods.whenSynced(signal)]));
  }

  /** The Jobs that have not completed. Targets and failed `applied` ones are `unproven`, unless the file checks them itself. */
  async observe(
    coverage: Coverage,
    applied: ReadonlySet<string>,
    probed: ReadonlySet<string | undefined>,
  ): Promise<{ unproven: string[]; notChecked: string[] }> {
    const { client, clock } = this.ports;
    // The watch may lag after an outage of the API. A Job with its own selector does not label its pods.
    const live = await withDeadline(clock, listTimeoutMs, (signal) => client.list<batchv1.Job>(resources.jobs, { signal })).then(
      ({ items }) => new Map(items.map((job) => [uidOf(job), job])),
      () => this.#jobs,
    );
    for (const pod of coverage.before.pods) this.#onPod(pod);
    const { probes, steps } = coverage.experiment;
    const mayCheckJobs = [...probes.map(({ check }) => check), ...steps].some(({ type }) => type === "cel" || type === "run");
    const targets = new Set([...coverage.targets].map((pod) => this.#owners.get(pod)));
    const isRequired = (job: batchv1.Job): boolean =>
      failureOf(job) === undefined
        ? !mayCheckJobs && targets.has(uidOf(job))
        : !probed.has(uidOf(job)) && (targets.has(uidOf(job)) || applied.has(uidOf(job)));
    const open = [...this.#jobs].map(([uid, job]) => live.get(uid) ?? job).filter((job) => coverage.covers(job) && !hasCompleted(job));
    const stateOf = (job: batchv1.Job): string => {
      const reason = failureOf(job)?.reason;
      if (!reason && live === this.#jobs) return "had not completed when the API last responded";
      return reason ? `has failed (${reason})` : live.has(uidOf(job)) ? "has not completed" : "was deleted before it was seen to complete";
    };
    const roleOf = (job: batchv1.Job): string => (targets.has(uidOf(job)) ? "the target of a fault" : "which the run applied");
    const remedy = "If that is expected, add a `cel` probe that checks it.";
    return {
      unproven: abridge(open.filter(isRequired).map((job) => `job ${objectName(job)}, ${roleOf(job)}, ${stateOf(job)}. ${remedy}`)),
      notChecked: abridge(open.filter((job) => !isRequired(job)).map((job) => `job ${objectName(job)}, which ${stateOf(job)}`)),
    };
  }

  close(): Promise<void> {
    return this.#informers.close();
  }

  #onPod(pod: corev1.Pod): void {
    this.#owners.set(objectName(pod), ownerOf(pod)?.uid);
  }
}
