// The custom resources that own workloads. Only their operator knows how many pods one needs after its spec has changed.
import { parseAPIVersion } from "@lenj/apimachinery";
import type { KubeObject } from "@lenj/client";
import type { Experiment } from "../experiment.js";
import { describeProblem, type Problem } from "../problems.js";
import type { Workload } from "../workloads.js";
import type { RunPorts } from "./ports.js";
import { listTimeoutMs } from "./recovery.js";
import { isProbed, scalesOf } from "./shrunk-workloads.js";
import { withDeadline } from "./waiting.js";

const builtIn = /^(deploy|sts|rs|rc|(deployment|statefulset|replicaset|replicationcontroller)s?)(\.v1)?(\.apps)?\//i;

interface Owner {
  /** Such as "cluster shop/db". */
  readonly name: string;
  readonly hasChanged: () => Promise<boolean>;
}

export class Owners {
  /** Both by UID. */
  readonly #all = new Map<string | undefined, Owner>();
  readonly #changed = new Map<string | undefined, string>();

  constructor(
    readonly experiment: Pick<Experiment, "steps" | "probes">,
    readonly ports: Pick<RunPorts, "client" | "clock" | "discover">,
  ) {}

  /** An owner that cannot be read counts as unchanged. */
  async start(workloads: readonly Workload[]): Promise<void> {
    const { client, clock } = this.ports;
    const owned = workloads.filter(({ owner }) => owner?.apiVersion?.includes("."));
    const served = owned.length === 0 ? [] : await this.ports.discover();
    for (const { owner: { apiVersion = "", kind = "", name = "", uid } = {}, name: workload } of owned) {
      const resource = served.find((one) => one.kind === kind && one.group === parseAPIVersion(apiVersion).group);
      if (resource === undefined || this.#all.has(uid)) continue;
      const [, namespace = ""] = workload.split(/[ /]/);
      const key = { name, ...(resource.namespaced && { namespace }) };
      // Without the status subresource, the generation also rises with the status.
      const readSpec = (): Promise<string | undefined> =>
        withDeadline(clock, listTimeoutMs, (signal) => client.get<KubeObject & { spec?: unknown }>(resource, key, { signal })).then(
          ({ spec = {} }) => JSON.stringify(spec),
          () => undefined,
        );
      const spec = await readSpec();
      const hasChanged = async (): Promise<boolean> => spec !== undefined && ((await readSpec()) ?? spec) !== spec;
      this.#all.set(uid, { name: `${kind.toLowerCase()} ${namespace}/${name}`, hasChanged });
    }
  }

  /** Reads the owners of these workloads again. */
  async update(workloads: readonly Workload[]): Promise<void> {
    const read = async (uid: string | undefined): Promise<void> => {
      const owner = this.#all.get(uid);
      if (owner !== undefined && (await owner.hasChanged())) this.#changed.set(uid, owner.name);
      else this.#changed.delete(uid);
    };
    await Promise.all([...new Set(workloads.map(({ owner }) => owner?.uid))].map(read));
  }

  /** For `workloadProblems`. */
  readonly explain = ({ owner }: Workload, podsLeft: number, problem: Problem): Problem[] => {
    const name = this.#changed.get(owner?.uid);
    if (name === undefined) return [problem];
    const { steps, probes } = this.experiment;
    return scalesOf(name, steps).at(-1) === podsLeft || isProbed(name, probes)
      ? []
      : [{ code: "owner-changed", text: describeProblem(problem) }];
  };

  /** One problem for each custom resource that has fewer Ready pods than its last `scale` step asked for. It may never have had any. */
  findShortfalls(now: readonly Workload[]): Problem[] {
    const { steps, probes } = this.experiment;
    const texts = steps.flatMap((step) => {
      if (step.type !== "scale" || builtIn.test(step.workload)) return [];
      const [kind = "", own] = step.workload.split("/");
      const name = `${kind.toLowerCase()} ${step.namespace}/${own}`;
      const owned = now.filter((one) => one.owner?.name === own && one.name.includes(` ${step.namespace}/`));
      const ready = owned.reduce((sum, one) => sum + one.ready, 0);
      const replicas = scalesOf(name, steps).at(-1) ?? 0;
      return ready >= replicas || isProbed(name, probes) ? [] : `${name} has ${ready} of ${replicas} pods Ready`;
    });
    return Array.from(new Set(texts), (text) => ({ code: "owner-changed", text }));
  }
}
