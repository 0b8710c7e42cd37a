import { startControllers, startScheduler } from "@lenj/cluster/control-plane";
import { type PodBehaviour, PretendNode } from "@lenj/cluster/pretend-node";
import type { corev1 } from "@lenj/proto/k8s";
import { Violation } from "../world/violation.js";
import { Convergence, type Lack } from "./checkers/convergence.js";
import { watchRules } from "./checkers/rules.js";
import { View } from "./checkers/view.js";
import type { ClusterSimulationOptions } from "./cluster-options.js";
import { ClusterNemesis, type Crew } from "./faults/cluster-nemesis.js";
import type { ClusterPlant } from "./plants/cluster-plant.js";
import { Clerk } from "./workload/clerk.js";
import { Competitors } from "./workload/competitors.js";
import { Operator } from "./workload/operator.js";
import { Tenant } from "./workload/tenant.js";
import { APIServerHost } from "./world/api-server-host.js";
import { authority } from "./world/authority.js";
import { ComponentHost } from "./world/component-host.js";
import { digestOf } from "./world/digest.js";
import type { Host } from "./world/host.js";
import { idOf, placeOf, storyOf } from "./world/ledger.js";
import { behaviourOn, nodeMemoryBytes } from "./world/pod-behaviour.js";
import { World } from "./world/world.js";

export interface ClusterResult {
  readonly seed: number;
  /** Undefined when every guarantee held. */
  readonly violation: string | undefined;
  /** What led to it. */
  readonly story: readonly string[];
  readonly traceHash: string;
  readonly events: number;
  readonly virtualMs: number;
  /** From the last fault until everything was as it should be. */
  readonly healedMs: number;
  readonly writes: number;
  readonly faults: Readonly<Record<string, number>>;
  /** How often each rule had something to judge. */
  readonly judged: Readonly<Record<string, number>>;
}

const checkEveryMs = 1_000;
/** Every tenant's namespace is made, and every node is there, before the first fault. */
const calmMs = 5_000;
const storyLinesMax = 300;

/**
 * Runs one seed of a whole cluster: first faults and load, then a repaired world in which everything has to come to what the tenants want.
 * Throws nothing that a component did; what went wrong is in `violation`. The same options give the same result, write by write (`traceHash`).
 */
export async function runClusterSimulation(
  options: ClusterSimulationOptions,
  settings: { readonly plant?: ClusterPlant; readonly onLine?: (line: string) => void } = {},
): Promise<ClusterResult> {
  const { plant } = settings;
  // Errands and competitors would only take time, unless the planted bug asks for them.
  const run = new ClusterRun({ ...options, ...(plant !== undefined && { hasErrands: false, competitors: 0, ...plant.corner }) }, plant);
  run.world.chronicle.onLine = settings.onLine;
  return run.finish();
}

class ClusterRun {
  readonly world: World;
  readonly crew: Crew;
  readonly nemesis: ClusterNemesis;
  readonly tenants: readonly Tenant[];
  readonly clerk: Clerk | undefined;
  readonly competitors: Competitors;
  readonly #views = new Map<ComponentHost, View>();
  readonly #judged: Readonly<Record<string, number>>;
  #healedMs = 0;

  constructor(
    readonly options: ClusterSimulationOptions,
    plant: ClusterPlant | undefined,
  ) {
    const world = new World(options, plant);
    this.world = world;
    for (let number = 1; number <= options.apiServers; number += 1) world.servers.push(new APIServerHost(world, number));
    const several = (count: number, make: (number: number) => ComponentHost): ComponentHost[] =>
      Array.from({ length: count }, (_, position) => make(position + 1));
    this.crew = {
      controllerManagers: several(
        options.controllerManagers,
        (number) =>
          new ComponentHost(world, `controllers-${number}`, "kube-controller-manager", (ports, identity) =>
            startControllers({ ...ports, ...(options.hasErrands && authority) }, plant?.hasNoElection === true ? undefined : identity),
          ),
      ),
      schedulers: several(
        options.schedulers,
        (number) => new ComponentHost(world, `scheduler-${number}`, "kube-scheduler", (ports, identity) => startScheduler(ports, identity)),
      ),
      kubelets: several(options.nodes, (number) => this.#kubelet(number)),
      observers: several(1, (number) => {
        const host = new ComponentHost(world, `observer-${number}`, `observer-${number}`, (ports) => {
          const view = new View(ports, world);
          this.#views.set(host, view);
          return view;
        });
        return host;
      }),
      operator: new Operator(world),
    };
    const podsMax = Math.floor((options.nodes * options.podsPerNode - 2) / (options.tenants * options.appsPerTenant));
    this.tenants = Array.from({ length: options.tenants }, (_, number) => new Tenant(world, number + 1, podsMax));
    this.clerk = options.hasErrands ? new Clerk(world) : undefined;
    this.competitors = new Competitors(world);
    this.nemesis = new ClusterNemesis(world, this.crew);
    this.#judged = watchRules(world);
  }

  async finish(): Promise<ClusterResult> {
    const { world, options } = this;
    try {
      await this.#run();
    } catch (error) {
      world.report(error instanceof Violation ? error : new Violation("Exception", (error as Error).stack ?? String(error)));
    }
    const { violation, loop, chronicle, ledger } = world;
    const result = {
      seed: options.seed,
      violation: violation?.message,
      story: violation === undefined ? [] : [...chronicle.tell(violation.about, storyLinesMax), ...this.#ending(violation.about)],
      traceHash: loop.traceHash(),
      events: loop.eventsRun,
      virtualMs: loop.nowMs,
      healedMs: this.#healedMs,
      writes: ledger.length,
      faults: Object.fromEntries(this.nemesis.counts),
      judged: { ...this.#judged, Errands: this.clerk?.count ?? 0, Linearizability: this.competitors.judged },
    };
    for (const host of this.#hosts()) host.release();
    return result;
  }

  /** What is there of all that a story is about. */
  #ending(about: readonly string[]): string[] {
    const { ledger } = this.world;
    const lines = ["Pod", "Node", "ReplicaSet", "Deployment", "StatefulSet"]
      .flatMap((kind) => ledger.list(kind))
      .filter((object) => object.kind === "Node" || about.includes(storyOf(object)) || about.includes(placeOf(object)))
      .map((object) => `  ${idOf(object.kind ?? "", object)}: ${digestOf(object)}`);
    return ["In the end:", ...lines];
  }

  #hosts(): Host[] {
    const { controllerManagers, schedulers, kubelets, observers } = this.crew;
    return [...this.world.servers, ...controllerManagers, ...schedulers, ...kubelets, ...observers];
  }

  #kubelet(number: number): ComponentHost {
    const name = `node-${number}`;
    return new ComponentHost(this.world, name, `system:node:${name}`, async (ports) => {
      const capacity = { cpu: String(this.options.podsPerNode), memory: String(nodeMemoryBytes), pods: "110" };
      const behaviourOf = (pod: corev1.Pod): PodBehaviour => behaviourOn(name, pod, this.world);
      const node = new PretendNode({ name, number, labels: {}, capacity, behaviourOf }, ports);
      await node.start();
      return { close: () => node.close() };
    });
  }

  async #run(): Promise<void> {
    const { world, options, crew, nemesis } = this;
    for (const host of this.#hosts()) host.start();
    crew.operator.start();
    for (const tenant of this.tenants) void tenant.run();
    void this.clerk?.run();
    await this.#advance(calmMs);
    void this.competitors.run();
    nemesis.start();
    while (world.loop.nowMs < options.chaosMs) await this.#advance(checkEveryMs);
    nemesis.stop();
    for (const tenant of this.tenants) tenant.stop();
    this.clerk?.stop();
    this.competitors.stop();
    await this.#comeTogether();
  }

  async #advance(ms: number): Promise<void> {
    const { world } = this;
    const { loop } = world;
    await loop.runSettledUntil(loop.nowMs + ms, () => world.violation !== undefined);
    if (world.violation !== undefined) throw world.violation;
  }

  async #comeTogether(): Promise<void> {
    const { loop } = this.world;
    const startedMs = loop.nowMs;
    const convergence = new Convergence(this.world, this.tenants, this.crew.operator);
    const lacks = (): Lack | undefined => {
      for (const view of this.#views.values()) {
        const lack = view.lacks();
        if (lack !== undefined) return lack;
      }
      if (!this.competitors.isDone) return { text: "the competing writers have no response", about: [] };
      return convergence.lacks() ?? this.clerk?.lacks();
    };
    while (loop.nowMs < startedMs + this.options.healMs) {
      await this.#advance(checkEveryMs);
      this.#healedMs = loop.nowMs - startedMs;
      if (lacks() === undefined) return;
    }
    const { text, about } = lacks() ?? { text: "", about: [] };
    throw new Violation("Progress", `${this.options.healMs / 1_000} s after the last fault ${text}`, about);
  }
}
