import type { corev1 } from "@lenj/proto/k8s";
import { FaultSchedule } from "../../kernel/fault-schedule.js";
import { isActive } from "../checkers/facts.js";
import type { ClusterFault } from "../cluster-options.js";
import type { APIServerHost } from "../environment/api-server-host.js";
import { faultSource } from "../environment/chronicle.js";
import { noLinkFaults } from "../environment/client-link.js";
import type { ComponentHost } from "../environment/component-host.js";
import type { Environment } from "../environment/environment.js";
import type { Host } from "../environment/host.js";
import { viewAgeMs } from "../environment/ledger.js";
import type { Operator } from "../workload/operator.js";

/** After a fault the last late news arrives within this time. */
const lastNewsMs = 10_000;
/** A network that is slow delays news and what is decided on it, each by half a second a way. */
const slowNewsMs = 3_000;

/** The targets of faults, by role. */
export interface Components {
  readonly servers: readonly APIServerHost[];
  readonly controllerManagers: readonly ComponentHost[];
  readonly schedulers: readonly ComponentHost[];
  readonly kubelets: readonly ComponentHost[];
  /** They only watch. */
  readonly observers: readonly ComponentHost[];
  readonly operator: Operator;
}

/** Breaks things at random, one after the other, and repairs them all in the end. */
export class ClusterNemesis extends FaultSchedule<ClusterFault> {
  constructor(
    readonly env: Environment,
    readonly components: Components,
  ) {
    super(env.loop, env.options);
  }

  /** Ends all faults; who is down or stopped comes back at its time. */
  override stop(): void {
    const { storeFaults, networkFaults } = this.env;
    super.stop();
    Object.assign(storeFaults, { refusedPerMille: 0, lostPerMille: 0, slowMs: 0, watchLagMs: 0 });
    Object.assign(networkFaults, { lostCallPerMille: 0, lostAnswerPerMille: 0, slowMs: 0 });
    for (const { faults } of this.#clients()) Object.assign(faults, noLinkFaults());
    this.env.hungryNodes.clear();
    this.components.operator.stop(this.components.kubelets.map(({ name }) => name));
    this.env.chronicle.note(faultSource, "everything is repaired");
  }

  #clients(): ComponentHost[] {
    const { controllerManagers, schedulers, kubelets, observers } = this.components;
    return [...controllerManagers, ...schedulers, ...kubelets, ...observers];
  }

  protected override inject(fault: ClusterFault): void {
    const { env, components } = this;
    const { loop, storeFaults, networkFaults } = env;
    const { servers } = components;
    switch (fault) {
      case "kill:apiserver":
        this.#kill(loop.pick(servers), [500, 20_000]);
        break;
      case "pause:apiserver":
        this.#pause(loop.pick(servers), [100, 30_000]);
        break;
      case "kill:controller-manager":
        this.#kill(loop.pick(components.controllerManagers), [500, 20_000]);
        break;
      case "pause:controller-manager":
        this.#pause(loop.pick(components.controllerManagers), [100, 40_000]);
        break;
      case "kill:scheduler":
        this.#kill(loop.pick(components.schedulers), [500, 20_000]);
        break;
      case "pause:scheduler":
        this.#pause(loop.pick(components.schedulers), [100, 40_000]);
        break;
      case "kill:kubelet":
        this.#kill(loop.pick(components.kubelets), [500, 5_000]);
        break;
      case "pause:kubelet":
        this.#pause(loop.pick(components.kubelets), [100, 60_000]);
        break;
      case "power-off":
        this.#kill(loop.pick(components.kubelets), [20_000, 120_000]);
        break;
      case "drain-node":
        this.#toNode((node) => components.operator.drain(node), "is drained", this.#busyNode());
        break;
      case "taint-node":
        this.#toNode((node) => components.operator.taint(node, loop.between(1_000, 20_000)), "is tainted");
        break;
      case "delete-node": {
        const host = loop.pick(components.kubelets);
        const node = env.ledger.get<corev1.Node>(`Node ${host.name}`);
        this.#kill(host, [20_000, 90_000]);
        if (node === undefined) break;
        env.chronicle.note(faultSource, `${host.name} is taken out of the cluster`);
        components.operator.forget(node);
        break;
      }
      case "stress:memory":
        this.#toNode((node) => env.hungryNodes.add(node), "gets a pod that takes all memory");
        break;
      case "partition": {
        const { name, faults, link } = loop.pick(this.#clients());
        const ms = this.#tell(`${name} reaches no api-server`, [500, 60_000]);
        faults.isCut = true;
        link?.breakWatches();
        this.later(ms, () => (faults.isCut = false));
        break;
      }
      case "break-watches": {
        const { name, link } = loop.pick(this.#clients());
        env.chronicle.note(faultSource, `watches of ${name} break`);
        link?.breakWatches();
        break;
      }
      case "delay:watches": {
        const { name, faults } = loop.pick(this.#clients());
        faults.watchLagMs = loop.pick([200, 2_000, 10_000]);
        faults.lateResource = loop.pick([
          undefined,
          undefined,
          "pods",
          "nodes",
          "deployments",
          "replicasets",
          "jobs",
          "persistentvolumeclaims",
        ]);
        const ms = this.#tell(`${name} hears of ${faults.lateResource ?? "changes"} ${faults.watchLagMs} ms late`, [2_000, 30_000]);
        this.later(ms, () => (faults.watchLagMs = 0));
        break;
      }
      case "loss":
        networkFaults.lostCallPerMille = loop.pick([0, 50, 200]);
        networkFaults.lostAnswerPerMille = loop.pick([20, 100, 300]);
        this.later(this.#tell("requests and responses are lost", [1_000, 20_000]), () =>
          Object.assign(networkFaults, { lostCallPerMille: 0, lostAnswerPerMille: 0 }),
        );
        break;
      case "delay":
        networkFaults.slowMs = loop.pick([50, 500]);
        this.later(
          this.#tell(`each way takes ${networkFaults.slowMs} ms more`, [1_000, 20_000], slowNewsMs),
          () => (networkFaults.slowMs = 0),
        );
        break;
      case "delay:store":
        storeFaults.slowMs = loop.pick([100, 1_000, 5_000]);
        this.later(this.#tell(`the store takes ${storeFaults.slowMs} ms`, [1_000, 20_000]), () => (storeFaults.slowMs = 0));
        break;
      case "loss:store":
        storeFaults.refusedPerMille = loop.pick([0, 100, 1_000]);
        storeFaults.lostPerMille = loop.pick([20, 200]);
        this.later(this.#tell("the store rejects requests and drops responses", [1_000, 15_000]), () =>
          Object.assign(storeFaults, { refusedPerMille: 0, lostPerMille: 0 }),
        );
        break;
      case "delay:store-watches":
        storeFaults.watchLagMs = loop.pick([200, 2_000, 8_000]);
        this.later(
          this.#tell(`api-servers hear of changes ${storeFaults.watchLagMs} ms late`, [2_000, 20_000]),
          () => (storeFaults.watchLagMs = 0),
        );
        break;
      case "compact": {
        const server = loop.pick(servers);
        env.chronicle.note(faultSource, `the store is compacted, and ${server.name} has to list again`);
        env.store.compact(env.store.revision);
        server.link?.breakWatches();
        break;
      }
    }
  }

  /** One with something to lose, if there is any: the more pods, the likelier. */
  #busyNode(): string | undefined {
    const { ledger, loop } = this.env;
    const places = ledger.list<corev1.Pod>("Pod").flatMap((pod) => (isActive(pod) && pod.spec?.nodeName ? [pod.spec.nodeName] : []));
    return places.length === 0 ? undefined : loop.pick(places);
  }

  #toNode(act: (node: string) => void, what: string, name = this.env.loop.pick(this.components.kubelets).name): void {
    this.env.chronicle.note(faultSource, `${name} ${what}`);
    act(name);
  }

  #kill(host: Host, downMs: readonly [number, number]): void {
    if (!host.isUp) return;
    const ms = this.env.loop.between(...downMs);
    this.env.chronicle.note(faultSource, `${host.name} is killed, back after ${ms} ms`);
    host.crash(ms);
  }

  #pause(host: Host, forMs: readonly [number, number]): void {
    if (host.isUp && !host.process.isPaused) host.process.pause(this.#tell(`${host.name} is stopped`, forMs));
  }

  /** For how long. Meanwhile, and a little longer, news may be as old as `ageMs`. */
  #tell(what: string, forMs: readonly [number, number], ageMs = viewAgeMs): number {
    const { loop, chronicle, ledger } = this.env;
    const ms = loop.between(...forMs);
    chronicle.note(faultSource, `${what} for ${ms} ms`);
    ledger.expectLateNews(loop.nowMs + ms + lastNewsMs, ageMs);
    return ms;
  }
}
