// Observes that a control plane has caught up, however busy the host is. A round has these phases:
//
// R1. An echo: a write goes through the controller manager's informers and a controller, and the result comes back on a watch.
//     The controllers have then seen what happened before the round.
// R2. A pause outlasts the second for which the Job controller collects changes, and for which several controllers wait after a conflict.
// R3. Each work queue of the controller manager processes as many items as had been added to it, and the scheduler empties its active queue.
// R4. Another echo follows their writes.
import { setTimeout as sleep } from "node:timers/promises";
import type { APIObject, Connection } from "./connection.js";
import { get, patch, post } from "./scenario.js";
import { collectionOf, kinds, objectOf } from "./scenarios/objects.js";
import { until } from "./until.js";

const pauseMs = 1_100;
export const canaryName = "twin-canary";
const canaries = collectionOf(kinds.replicaSet).replace("$ns", "default");
const scrapeIntervalMs = 250;

export interface Components {
  readonly apiserver: Connection;
  readonly controllerManager: Connection;
  readonly scheduler: Connection;
}

export class Rounds {
  readonly #components: Components;
  #round: Promise<void> | undefined;
  #count = 0;
  #observedGeneration = 0;

  constructor(components: Components) {
    this.#components = components;
  }

  /** The caller must already pass the canary's watch events to `onCanary`. */
  async start(): Promise<void> {
    const body = objectOf(kinds.replicaSet, canaryName, { spec: { replicas: 0, template: { spec: { nodeSelector: null } } } });
    await this.#components.apiserver.expect(post(canaries, body));
    await this.#echo();
    await until(
      "the scheduler",
      async () => (await this.#components.scheduler.send(get("/readyz")).catch(() => undefined))?.code === 200,
      200,
    );
  }

  onCanary({ status }: APIObject): void {
    this.#observedGeneration = Number(status?.["observedGeneration"] ?? 0);
  }

  /** Resolves at the end of the round that is under way, or of a new one. */
  next(): Promise<void> {
    return (this.#round ??= this.#run().finally(() => (this.#round = undefined)));
  }

  close(): void {
    this.#components.controllerManager.close();
    this.#components.scheduler.close();
  }

  async #run(): Promise<void> {
    await this.#echo();
    await sleep(pauseMs);
    await Promise.all([this.#drainControllers(), this.#drainScheduler()]);
    await this.#echo();
  }

  async #drainControllers(): Promise<void> {
    let added: ReadonlyMap<string, number> | undefined;
    const isDrained = async (): Promise<boolean> => {
      const text = await scrape(this.#components.controllerManager);
      const done = samplesOf(text, "workqueue_work_duration_seconds_count");
      added ??= samplesOf(text, "workqueue_adds_total");
      return [...added].every(([queue, count]) => (done.get(queue) ?? 0) >= count);
    };
    await until("the controllers' work queues", isDrained, scrapeIntervalMs);
  }

  async #drainScheduler(): Promise<void> {
    const isDrained = async (): Promise<boolean> =>
      !samplesOf(await scrape(this.#components.scheduler), "scheduler_pending_pods").get('queue="active"');
    await until("the scheduler's queue", isDrained, scrapeIntervalMs);
  }

  async #echo(): Promise<void> {
    const { metadata } = await this.#components.apiserver.expect(
      patch(`${canaries}/${canaryName}`, { spec: { minReadySeconds: ++this.#count } }),
    );
    await until("the controller manager", () => this.#observedGeneration === metadata?.generation);
  }
}

/** On a busy host, a component may close the idle connection just as it is reused. */
function scrape(component: Connection): Promise<string> {
  const read = async (): Promise<string | undefined> => (await component.expect(get("/metrics")))["text"] as string | undefined;
  return until("the metrics", () => read().catch(() => undefined), scrapeIntervalMs);
}

/** By the text of their labels. */
function samplesOf(text: string, metric: string): Map<string, number> {
  const samples = [...text.matchAll(new RegExp(`\\n${metric}\\{(.*)\\} (\\S+)`, "g"))];
  return new Map(samples.map(([, labels = "", value]) => [labels, Number(value)]));
}
