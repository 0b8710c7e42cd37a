// What a watcher sees of the cluster, held against what is true.
//
// V1. Each state that it is shown was one, and no object ever goes back to an earlier one.
// V2. In the end its copy is equal to a list.
import { InformerFactory, type KubeObject, resources } from "@lenj/client";
import type { ControllerPorts } from "@lenj/cluster/control-plane";
import { Violation } from "../../kernel/violation.js";
import type { Environment } from "../environment/environment.js";
import { idOf, storyOf } from "../environment/ledger.js";
import type { Lack } from "./convergence.js";

const watched = {
  Deployment: resources.deployments,
  EndpointSlice: resources.endpointSlices,
  Node: resources.nodes,
  Pod: resources.pods,
  ReplicaSet: resources.replicaSets,
  Service: resources.services,
} as const;

export class View {
  readonly #informers: InformerFactory;
  readonly #last = new Map<string, number>();

  constructor(
    ports: ControllerPorts,
    readonly env: Environment,
  ) {
    this.#informers = new InformerFactory(ports);
    for (const [kind, resource] of Object.entries(watched)) {
      const onState = (object: KubeObject): void => this.#check(kind, object);
      this.#informers.informer(resource).addHandler({ onAdd: onState, onUpdate: (_, object) => onState(object) });
    }
    this.#informers.start();
  }

  close(): Promise<void> {
    return this.#informers.close();
  }

  /** V2. */
  lacks(): Lack | undefined {
    for (const [kind, resource] of Object.entries(watched)) {
      const seen = namesOf(kind, this.#informers.informer(resource).lister.list());
      const real = namesOf(kind, this.env.ledger.list(kind));
      const different = [...seen, ...real].find((name) => !seen.has(name) || !real.has(name));
      if (different !== undefined)
        return { text: `a watcher ${seen.has(different) ? "sees" : "does not see"} ${different}`, about: [kind] };
    }
    return undefined;
  }

  /** V1. */
  #check(kind: string, object: KubeObject): void {
    const id = idOf(kind, object);
    const revision = Number(object.metadata?.resourceVersion);
    const known = this.#last.get(id) ?? 0;
    this.#last.set(id, revision);
    const wrong =
      revision < known
        ? `goes back from ${known} to ${revision}`
        : this.env.ledger.versions(id).some((version) => version.revision === revision && version.after !== undefined)
          ? undefined
          : `is shown at ${revision}, where it did not change`;
    if (wrong !== undefined) this.env.report(new Violation("Watch", `${id} ${wrong}`, [storyOf(object)]));
  }
}

const namesOf = (kind: string, objects: readonly KubeObject[]): Set<string> =>
  new Set(objects.map((object) => `${idOf(kind, object)} at ${object.metadata?.resourceVersion}`));
