// Extends the recovery check to what the faults targeted: other namespaces, and workloads that were unhealthy before the run.
import { type KubeObject, objectName } from "@lenj/client";
import { type Fault, parsePodTarget } from "@lenj/faults";
import type { Experiment } from "../experiment.js";
import type { Problem } from "../problems.js";
import { isHealthy, observeWorkloads, type WorkloadObjects } from "../workloads.js";
import { temporaryAnnotation } from "./manifests.js";
import type { RunPorts } from "./ports.js";
import { listWorkloads } from "./recovery.js";

export class Coverage {
  /** What must recover, as it was just before the load began. */
  readonly before: WorkloadObjects;
  /** The pods that faults targeted, as NAMESPACE/NAME. */
  readonly targets: ReadonlySet<string>;
  /** Undefined: all. */
  readonly #namespaces: ReadonlySet<string | undefined> | undefined;
  /** Those of other runs, unless a fault targeted them. */
  readonly #foreign: ReadonlySet<string | undefined>;

  /** `all` has the objects of every namespace. */
  constructor(
    readonly ports: RunPorts,
    readonly experiment: Pick<Experiment, "namespace" | "probes" | "steps">,
    faults: readonly Fault[],
    all: WorkloadObjects,
  ) {
    const keys = faults.flatMap(({ target }) => parsePodTarget(target) ?? []);
    this.targets = new Set(keys.map((metadata) => objectName({ metadata })));
    const { namespace } = experiment;
    this.#namespaces = namespace === undefined ? undefined : new Set([namespace, ...keys.map((key) => key.namespace)]);
    const temporary = all.namespaces.flatMap(({ metadata }) => (metadata?.annotations?.[temporaryAnnotation] ? metadata.name : []));
    this.#foreign = new Set(temporary.filter((name) => !keys.some((key) => key.namespace === name)));
    this.before = this.#select(all);
  }

  covers({ metadata }: KubeObject): boolean {
    return this.#namespaces?.has(metadata?.namespace) ?? !this.#foreign.has(metadata?.namespace);
  }

  async list(): Promise<WorkloadObjects> {
    return this.#select(await listWorkloads(this.ports, this.#namespaces?.size === 1 ? this.experiment.namespace : undefined));
  }

  /** A target that was unhealthy before the run must have as many Ready pods again, and at least one. */
  findUnrecoveredTargets(now: WorkloadObjects): Problem[] {
    const pods = [...this.before.pods, ...now.pods].filter((pod) => this.targets.has(objectName(pod)));
    const hit = observeWorkloads({ ...this.before, pods });
    const names = new Set(hit.flatMap(({ name, pods }) => (pods?.length === 0 ? [] : name)));
    const current = observeWorkloads(now);
    return observeWorkloads(this.before)
      .filter((workload) => !isHealthy(workload) && names.has(workload.name))
      .flatMap((earlier): Problem[] => {
        const { ready = 0, desired = earlier.desired } = current.find(({ name }) => name === earlier.name) ?? {};
        const isBack = ready >= Math.min(desired, Math.max(1, earlier.ready));
        return isBack
          ? []
          : [{ code: "unhealthy-before", text: `${earlier.name}, the target of a fault, has ${ready} of ${desired} pods Ready` }];
      });
  }

  /** Marks the workloads that are gone because the run that created them has ended. The objects in `applied` cannot be. */
  async explainLosses(problems: readonly Problem[], applied: ReadonlySet<string>, sinceMs: number): Promise<Problem[]> {
    const gone = problems.flatMap((one) => (one.code === "workload-gone" ? one.name : []));
    const lost = observeWorkloads(this.before).filter(({ name, uid }) => !applied.has(uid) && gone.includes(name));
    const cleaned = new Set<string>();
    if (lost.length > 0)
      for await (const event of this.ports.lab.events({ sinceMs }))
        for (const { name, uid } of lost) if (event.code === "object-cleaned-up" && event.uid === uid) cleaned.add(name);
    return problems.map((one) => (one.code === "workload-gone" && cleaned.has(one.name) ? { ...one, code: "workload-cleaned-up" } : one));
  }

  #select(objects: WorkloadObjects): WorkloadObjects {
    const select = <T extends KubeObject>(items: readonly T[]): T[] => items.filter((item) => this.covers(item));
    const { deployments, statefulSets, daemonSets, replicaSets = [], namespaces, pods } = objects;
    return {
      deployments: select(deployments),
      statefulSets: select(statefulSets),
      daemonSets: select(daemonSets),
      replicaSets: select(replicaSets),
      namespaces,
      pods: select(pods),
    };
  }
}
