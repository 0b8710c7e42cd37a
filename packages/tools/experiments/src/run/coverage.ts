// Extends the recovery check to what the faults targeted: other namespaces, workloads that were unhealthy before the run, and Jobs.
import { objectName, resources } from "@lenj/client";
import { type Fault, parsePodTarget } from "@lenj/faults";
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import type { Experiment } from "../experiment.js";
import { abridge } from "../judge/findings.js";
import { unhealthyBefore } from "../judge/outages.js";
import { isHealthy, observeWorkloads, ownerOf, type WorkloadObjects } from "../workloads.js";
import type { RunPorts } from "./ports.js";
import { listTimeoutMs, listWorkloads } from "./recovery.js";
import { withDeadline } from "./waiting.js";

/** By UID. */
const jobOf = (pod: corev1.Pod): string[] => (ownerOf(pod)?.kind === "Job" ? [ownerOf(pod)?.uid ?? ""] : []);
const hasEnded = ({ status }: corev1.Pod): boolean => status?.phase === "Succeeded" || status?.phase === "Failed";

export class Coverage {
  /** What must recover, as it was just before the load began. */
  readonly before: WorkloadObjects;
  readonly #targets: ReadonlySet<string>;
  /** Undefined: all. */
  readonly #namespaces: ReadonlySet<string | undefined> | undefined;

  /** `all` has the objects of every namespace. */
  constructor(
    readonly ports: RunPorts,
    readonly experiment: Pick<Experiment, "namespace" | "probes" | "steps">,
    faults: readonly Fault[],
    all: WorkloadObjects,
  ) {
    const keys = faults.flatMap(({ target }) => parsePodTarget(target) ?? []);
    this.#targets = new Set(keys.map((metadata) => objectName({ metadata })));
    const { namespace } = experiment;
    this.#namespaces = namespace === undefined ? undefined : new Set([namespace, ...keys.map((key) => key.namespace)]);
    this.before = this.#select(all);
  }

  async list(): Promise<WorkloadObjects> {
    return this.#select(await listWorkloads(this.ports, this.#namespaces?.size === 1 ? this.experiment.namespace : undefined));
  }

  /** A target that was unhealthy before the run must have as many Ready pods again, and at least one. */
  findUnrecoveredTargets(now: WorkloadObjects): string[] {
    const hit = observeWorkloads({ ...this.before, pods: this.#findHit(now) });
    const names = new Set(hit.flatMap(({ name, pods }) => (pods?.length === 0 ? [] : name)));
    const current = observeWorkloads(now);
    return observeWorkloads(this.before)
      .filter((workload) => !isHealthy(workload) && names.has(workload.name))
      .flatMap((earlier) => {
        const { ready = 0, desired = earlier.desired } = current.find(({ name }) => name === earlier.name) ?? {};
        const isBack = ready >= Math.min(desired, Math.max(1, earlier.ready));
        return isBack ? [] : `${earlier.name}, the target of a fault, has ${ready} of ${desired} pods Ready, ${unhealthyBefore}`;
      });
  }

  /** The Jobs that ran and have not completed. The target of a fault is `unproven`, unless the file may check it by itself. */
  async observeJobs(now: WorkloadObjects): Promise<{ unproven: string[]; notChecked: string[] }> {
    const { client, clock } = this.ports;
    const { probes, steps } = this.experiment;
    const earlier = new Set(this.before.pods.filter(hasEnded).map(({ metadata }) => metadata?.uid));
    const active = new Set([...this.before.pods, ...now.pods].filter(({ metadata }) => !earlier.has(metadata?.uid)).flatMap(jobOf));
    if (active.size === 0) return { unproven: [], notChecked: [] };
    const mayCheck = [...probes.map(({ check }) => check), ...steps].some(({ type }) => type === "cel" || type === "run");
    const required = new Set(mayCheck ? [] : this.#findHit(now).flatMap(jobOf));
    const jobs = await withDeadline(clock, listTimeoutMs, (signal) => client.list<batchv1.Job>(resources.jobs, { signal })).then(
      ({ items }) => items.filter(({ metadata, status }) => active.has(metadata?.uid ?? "") && status?.completionTime === undefined),
      (error: Error) => error,
    );
    if (jobs instanceof Error) {
      const texts = [`the Jobs, which could not be listed (${jobs.message})`];
      return { unproven: required.size > 0 ? texts : [], notChecked: texts };
    }
    const stateOf = ({ status }: batchv1.Job): string => {
      const failure = status?.conditions?.find(({ type = "", status }) => type.startsWith("Fail") && status === "True");
      return failure ? `failed (${failure.reason})` : "not completed";
    };
    const isRequired = ({ metadata }: batchv1.Job): boolean => required.has(metadata?.uid ?? "");
    const remedy = "Add a `cel` probe that says what you expect of it.";
    return {
      unproven: abridge(
        jobs.filter(isRequired).map((job) => `job ${objectName(job)}, the target of a fault, has ${stateOf(job)}. ${remedy}`),
      ),
      notChecked: abridge(jobs.filter((job) => !isRequired(job)).map((job) => `job ${objectName(job)}, which has ${stateOf(job)}`)),
    };
  }

  #findHit(now: WorkloadObjects): corev1.Pod[] {
    return [...this.before.pods, ...now.pods].filter((pod) => this.#targets.has(objectName(pod)));
  }

  #select(objects: WorkloadObjects): WorkloadObjects {
    const select = <T extends Pick<corev1.Pod, "metadata">>(items: readonly T[]): T[] =>
      items.filter(({ metadata }) => this.#namespaces?.has(metadata?.namespace) ?? true);
    const { deployments, statefulSets, daemonSets, namespaces, pods } = objects;
    return {
      deployments: select(deployments),
      statefulSets: select(statefulSets),
      daemonSets: select(daemonSets),
      namespaces,
      pods: select(pods),
    };
  }
}
