import { startControllers, startScheduler } from "@lenj/cluster/control-plane";
import { NumberedNode, type PodBehaviour } from "@lenj/cluster/fake-node";
import type { corev1 } from "@lenj/proto/k8s";
import { Violation } from "../kernel/violation.js";
import { Convergence, type Lack } from "./checkers/convergence.js";
import { watchRules } from "./checkers/rules.js";
import { View } from "./checkers/view.js";
import type { ClusterSimulationOptions } from "./cluster-options.js";
import { APIServerHost } from "./environment/api-server-host.js";
import { authority } from "./environment/authority.js";
import { ComponentHost } from "./environment/component-host.js";
import { digestOf } from "./environment/digest.js";
import { Environment } from "./environment/environment.js";
import type { Host } from "./environment/host.js";
import { idOf, placeOf, storyOf } from "./environment/ledger.js";
import { behaviourOn, nodeMemoryBytes } from "./environment/pod-behaviour.js";
import { ClusterNemesis, type Components } from "./faults/cluster-nemesis.js";
import type { ClusterBug } from "./seeded-bugs/cluster-bug.js";
import { Competitors } from "./workload/competitors.js";
import { Operator } from "./workload/operator.js";
import { ScenarioRunner } from "./workload/scenario-runner.js";
import { Tenant } from "./workload/tenant.js";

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
 * Runs one seed of a whole cluster: first faults and load, then a time without faults in which everything has to come to what the tenants want.
 * Throws nothing that a component did; what went wrong is in `violation`. The same options give the same result, write by write (`traceHash`).
 */
export async function runClusterSimulation(
  options: ClusterSimulationOptions,
  settings: { readonly bug?: ClusterBug; readonly onLine?: (line: string) => void } = {},
): Promise<ClusterResult> {
  const { bug } = settings;
  // Scenarios and competitors would only take time, unless the seeded bug asks for them.
  const run = new ClusterRun({ ...options, ...(bug !== undefined && { hasScenarios: false, competitors: 0, ...bug.options }) }, bug);
  run.env.chronicle.onLine = settings.onLine;
  return run.finish();
}

class ClusterRun {
  readonly env: Environment;
  readonly components: Components;
  readonly nemesis: ClusterNemesis;
  readonly tenants: readonly Tenant[];
  readonly scenarios: ScenarioRunner | undefined;
  readonly competitors: Competitors;
  readonly #views = new Map<ComponentHost, View>();
  readonly #judged: Readonly<Record<string, number>>;
  #healedMs = 0;

  constructor(
    readonly options: ClusterSimulationOptions,
    bug: ClusterBug | undefined,
  ) {
    const env = new Environment(options, bug);
    this.env = env;
    const servers = Array.from({ length: options.apiServers }, (_, index) => new APIServerHost(env, index + 1));
    env.servers.push(...servers);
    const several = (count: number, make: (number: number) => ComponentHost): ComponentHost[] =>
      Array.from({ length: count }, (_, position) => make(position + 1));
    this.components = {
      servers,
      controllerManagers: several(
        options.controllerManagers,
        (number) =>
          new ComponentHost(env, `controllers-${number}`, "kube-controller-manager", (ports, identity) =>
            startControllers({ ...ports, ...(options.hasScenarios && authority) }, bug?.hasNoElection === true ? undefined : identity),
          ),
      ),
      schedulers: several(
        options.schedulers,
        (number) => new ComponentHost(env, `scheduler-${number}`, "kube-scheduler", (ports, identity) => startScheduler(ports, identity)),
      ),
      kubelets: several(options.nodes, (number) => this.#kubelet(number)),
      observers: several(1, (number) => {
        const host = new ComponentHost(env, `observer-${number}`, `observer-${number}`, (ports) => {
          const view = new View(ports, env);
          this.#views.set(host, view);
          return view;
        });
        return host;
      }),
      operator: new Operator(env),
    };
    const podsMax = Math.floor((options.nodes * options.podsPerNode - 2) / (options.tenants * options.appsPerTenant));
    this.tenants = Array.from({ length: options.tenants }, (_, number) => new Tenant(env, number + 1, podsMax));
    this.scenarios = options.hasScenarios ? new ScenarioRunner(env) : undefined;
    this.competitors = new Competitors(env);
    this.nemesis = new ClusterNemesis(env, this.components);
    this.#judged = watchRules(env);
  }

  async finish(): Promise<ClusterResult> {
    const { env, options } = this;
    try {
      await this.#run();
    } catch (error) {
      env.report(error instanceof Violation ? error : new Violation("Exception", (error as Error).stack ?? String(error)));
    }
    const { violation, loop, chronicle, ledger } = env;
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
      judged: { ...this.#judged, Scenarios: this.scenarios?.count ?? 0, Linearizability: this.competitors.judged },
    };
    for (const host of this.#hosts()) host.release();
    return result;
  }

  /** What is there of all that a story is about. */
  #ending(about: readonly string[]): string[] {
    const { ledger } = this.env;
    const lines = ["Pod", "Node", "ReplicaSet", "Deployment", "StatefulSet"]
      .flatMap((kind) => ledger.list(kind))
      .filter((object) => object.kind === "Node" || about.includes(storyOf(object)) || about.includes(placeOf(object)))
      .map((object) => `  ${idOf(object.kind ?? "", object)}: ${digestOf(object)}`);
    return ["In the end:", ...lines];
  }

  #hosts(): Host[] {
    const { servers, controllerManagers, schedulers, kubelets, observers } = this.components;
    return [...servers, ...controllerManagers, ...schedulers, ...kubelets, ...observers];
  }

  #kubelet(number: number): ComponentHost {
    const name = `node-${number}`;
    return new ComponentHost(this.env, name, `system:node:${name}`, async (ports) => {
      const capacity = { cpu: String(this.options.podsPerNode), memory: String(nodeMemoryBytes), pods: "110" };
      const behaviourOf = (pod: corev1.Pod): PodBehaviour => behaviourOn(name, pod, this.env);
      const node = new NumberedNode({ name, number, labels: {}, capacity, behaviourOf }, ports);
      await node.start();
      return { close: () => node.close() };
    });
  }

  async #run(): Promise<void> {
    const { env, options, components, nemesis } = this;
    for (const host of this.#hosts()) host.start();
    components.operator.start();
    for (const tenant of this.tenants) void tenant.run();
    void this.scenarios?.run();
    await this.#advance(calmMs);
    void this.competitors.run();
    nemesis.start();
    while (env.loop.nowMs < options.chaosMs) await this.#advance(checkEveryMs);
    nemesis.stop();
    for (const tenant of this.tenants) tenant.stop();
    this.scenarios?.stop();
    this.competitors.stop();
    await this.#comeTogether();
  }

  async #advance(ms: number): Promise<void> {
    const { env } = this;
    const { loop } = env;
    await loop.runSettledUntil(loop.nowMs + ms, () => env.violation !== undefined);
    if (env.violation !== undefined) throw env.violation;
  }

  async #comeTogether(): Promise<void> {
    const { loop } = this.env;
    const startedMs = loop.nowMs;
    const convergence = new Convergence(this.env, this.tenants, this.components.operator);
    const lacks = (): Lack | undefined => {
      for (const view of this.#views.values()) {
        const lack = view.lacks();
        if (lack !== undefined) return lack;
      }
      if (!this.competitors.isDone) return { text: "the competing writers have no response", about: [] };
      return convergence.lacks() ?? this.scenarios?.lacks();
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
