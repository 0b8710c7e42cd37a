// Plays one scenario on one cluster.
import { setTimeout as sleep } from "node:timers/promises";
import { canonicalJSON, compareStrings } from "@lenj/base";
import type { Cluster } from "./cluster.js";
import type { APIObject, Response } from "./connection.js";
import { kubeletRequests } from "./kubelet.js";
import { merge } from "./merge.js";
import { Normalizer } from "./normalize.js";
import * as observe from "./observe.js";
import { type Fields, get, type KubeletAction, type Operation, patch, post, type Request, remove, type Scenario } from "./scenario.js";
import { create, kinds } from "./scenarios/objects.js";
import { release } from "./scenarios/verbs.js";
import { until } from "./until.js";
import type { Witness } from "./witness.js";

const absentUID = "00000000-0000-4000-8000-000000000001";
/** A controller that keeps writing is compared as it is after this many rounds. */
const roundsMax = 20;
/** Controllers keep working on these kinds: periodically, for retries, or whenever another scenario adds a node. Owners come first. */
const busyKinds = [
  ...["HorizontalPodAutoscaler", "CronJob", "Deployment", "DaemonSet", "StatefulSet", "Job", "ReplicaSet", "ReplicationController"],
  ...["Pod", "PersistentVolumeClaim", "PersistentVolume", "Node"],
];

export async function play(scenario: Scenario, cluster: Cluster, namespace: string): Promise<observe.Observation> {
  try {
    return await new Player(cluster, namespace).play(scenario);
  } finally {
    cluster.witnesses.delete(namespace);
  }
}

class Player {
  readonly #cluster: Cluster;
  readonly #namespace: string;
  readonly #witness: Witness;
  readonly #createdUIDs: string[] = [];
  readonly #reported = new Map<string, number>();
  #continue = "";
  #addresses = 0;
  #sentMs = 0;

  constructor(cluster: Cluster, namespace: string) {
    this.#cluster = cluster;
    this.#namespace = namespace;
    this.#witness = cluster.addWitness(namespace);
  }

  async play({ setup, operations }: Scenario): Promise<observe.Observation> {
    const isAPI = this.#cluster.mode === "api";
    await this.#prepare(post("/api/v1/namespaces", { metadata: { name: "$ns" } }));
    if (isAPI) await this.#prepare(create(kinds.serviceAccount, "default"));
    else
      await until("the default ServiceAccount", () =>
        [...this.#witness.histories.keys()].some((path) => path.endsWith("/serviceaccounts/default")),
      );
    for (const request of setup) await this.#prepare(request);
    await (isAPI ? this.#catchUp() : this.#settle());
    const steps: observe.Entry[][] = [];
    for (const operation of operations) steps.push(await (isAPI ? this.#stepOfAPI(operation) : this.#stepOfControllers(operation)));
    if (isAPI) {
      const objects = await this.#catchUp();
      steps.push([...[...this.#witness.histories.values()].map(observe.historyEntry), ...objects.map(observe.objectEntry)]);
    }
    const normalizer = new Normalizer(this.#namespace, this.#witness);
    const observation = steps.map((entries) => observe.stepOf(entries, normalizer));
    if (!isAPI) await this.#clear();
    return observation;
  }

  /** Deletes what would cost CPU time for the rest of the run. Deleting the namespace would cost several times as much. */
  async #clear(): Promise<void> {
    const { connection } = this.#cluster;
    for (const [path, object] of this.#witness.objects())
      if (JSON.stringify(object.metadata).includes("example.com/hold")) await connection.send(patch(path, release));
    for (const kind of busyKinds)
      for (const [path, object] of this.#witness.objects())
        if (object.kind === kind) await connection.send(remove(path, { gracePeriodSeconds: 0, propagationPolicy: "Background" }));
  }

  async #prepare(request: Request): Promise<void> {
    const { code, body } = await this.#send(request);
    if (code >= 300) throw new Error(`The setup failed at ${request.method} ${request.path}: ${JSON.stringify(body)}`);
  }

  async #stepOfAPI(operation: Operation): Promise<observe.Entry[]> {
    this.#witness.reviews.length = 0;
    const response = await this.#execute(operation);
    if (response === undefined) return [];
    const { auditLog } = this.#cluster;
    const audit = auditLog === undefined ? [] : await until("an audit entry", () => auditLog.take(String(response.headers["audit-id"])), 5);
    return [observe.responseEntry(response), ...observe.reviewEntries(this.#witness.reviews), ...observe.auditEntries(audit)];
  }

  async #stepOfControllers(operation: Operation): Promise<observe.Entry[]> {
    const response = await this.#execute(operation);
    await this.#settle();
    const outcome = response === undefined ? [] : [observe.outcomeEntry(response)];
    return [...outcome, ...observe.stateEntries(this.#witness), ...observe.lifeEntries(this.#witness, this.#reported)];
  }

  async #execute(operation: Operation): Promise<Response | undefined> {
    if ("method" in operation) return this.#send(operation);
    // The time since the last request counts, so that a slow step does not move the observation past a controller's next period.
    if ("waitMs" in operation) await sleep(Math.max(0, this.#sentMs + operation.waitMs - performance.now()));
    if ("kubelet" in operation) await this.#actAsKubelet(operation);
    return undefined;
  }

  async #actAsKubelet({ kubelet, pod }: KubeletAction): Promise<void> {
    const pods = this.#pods();
    for (const [path, object] of pods.filter((_, index) => pod === undefined || index === pod % pods.length)) {
      for (const request of kubeletRequests(kubelet, path, object, `10.244.0.${++this.#addresses}`)) await this.#send(request);
      // Several changes at once would race with the controllers' reactions to the first.
      if (pod === undefined && pods.length > 1) await this.#settle();
    }
  }

  #pods(): [string, APIObject][] {
    const normalizer = new Normalizer(this.#namespace, this.#witness);
    const keyOf = ({ metadata, status }: APIObject): string =>
      canonicalJSON(
        normalizer.value([metadata?.name, metadata?.deletionTimestamp, metadata?.labels, status?.["phase"], status?.["containerStatuses"]]),
      );
    return [...this.#witness.objects()].filter(([, { kind }]) => kind === "Pod").sort(([, a], [, b]) => compareStrings(keyOf(a), keyOf(b)));
  }

  async #send(template: Request): Promise<Response> {
    const { connection, watched } = this.#cluster;
    let request = await this.#resolve(template);
    if (request.method === "EDIT") {
      const current = await connection.send(get(request.path.replace(/\?.*/, "")));
      if (current.code !== 200) return current;
      request = { ...request, method: "PUT", body: merge(current.body, request.body as Fields) };
    }
    // Upstream refuses requests while it fills the watch cache of a changed CRD, and clients retry them.
    const response = await until("a watch cache", async () => {
      const one = await connection.send(request);
      return one.body["message"] !== "storage is (re)initializing" && one;
    });
    this.#sentMs = performance.now();
    const { apiVersion = "", kind, metadata } = response.body;
    this.#continue = metadata?.continue ?? "";
    const groupOf = (version: string): string => version.replace(/[^/]+$/, "");
    const isWatched = watched.some((one) => one.kind === kind && groupOf(one.apiVersion) === groupOf(apiVersion));
    if (response.code === 201 && isWatched && !request.path.includes("dryRun")) this.#createdUIDs.push(metadata?.uid ?? "");
    return response;
  }

  async #resolve(request: Request): Promise<Request> {
    let text = JSON.stringify(request)
      .replaceAll("$ns", this.#namespace)
      .replace("$continue", this.#continue)
      .replace(/\$pod\((\d+)\)/g, (_, index: string) => {
        const pods = this.#pods();
        return pods[Number(index) % pods.length]?.[1].metadata?.name ?? "absent";
      });
    for (const [placeholder, field, path = ""] of text.matchAll(/\$(uid|rv)\(([^)]+)\)/g)) {
      const { metadata } = (await this.#cluster.connection.send(get(path))).body;
      text = text.replace(placeholder, field === "uid" ? (metadata?.uid ?? absentUID) : (metadata?.resourceVersion ?? "1"));
    }
    return JSON.parse(text) as Request;
  }

  /** Waits until the watches have delivered every write, and returns the objects as the server has them. */
  async #catchUp(): Promise<APIObject[]> {
    const { histories } = this.#witness;
    const hasSeen = (uid: string): boolean => [...histories.values()].flat().some(({ object }) => object.metadata?.uid === uid);
    await until("the watch events of the created objects", () => this.#createdUIDs.every(hasSeen));
    const objects: APIObject[] = [];
    for (const path of histories.keys()) {
      const { code, body } = await this.#cluster.connection.send(get(path));
      const version = code === 200 ? body.metadata?.resourceVersion : undefined;
      await until(`the last watch event of ${path}`, () => this.#witness.objects().get(path)?.metadata?.resourceVersion === version);
      if (code === 200) objects.push(body);
    }
    return objects;
  }

  /** Waits for a whole round in which nothing happens. */
  async #settle(): Promise<void> {
    // This round may have begun before the operation.
    await this.#cluster.rounds?.next();
    for (let round = 0, count = -1; round < roundsMax && count !== this.#witness.eventCount; round++) {
      count = this.#witness.eventCount;
      await this.#cluster.rounds?.next();
    }
  }
}
