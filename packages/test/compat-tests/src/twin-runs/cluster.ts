// The client side of one cluster: its watches, its webhook and its audit log. It needs only a kubeconfig, and does not know how
// the cluster was started.
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { getOrInsert, pollUntil, SystemClock } from "@lenj/base";
import { loadKubeconfig } from "@lenj/client";
import { AuditLog } from "./audit-log.js";
import { type APIObject, Connection } from "./connection.js";
import { isOfDistribution } from "./normalize.js";
import { get, type Mode, patch, post } from "./scenario.js";
import { customKind, sharedDefinitions } from "./scenarios/custom-resources.js";
import { collectionOf, type Kind, kinds, objectOf } from "./scenarios/objects.js";
import { placementKinds } from "./scenarios/placement.js";
import { certificateRequest } from "./scenarios/subresources.js";
import { startWebhook, type Webhook, webhookConfigurations } from "./webhook.js";
import { namespaceIn, type WatchEvent, Witness } from "./witness.js";

export interface ClusterAccess {
  readonly kubeconfig: string;
  /** Written with `auditPolicy`. Without it, audit entries are not compared. */
  readonly auditLog?: string;
}

const namespaces: Kind = { apiVersion: "v1", kind: "Namespace", plural: "namespaces", isClusterScoped: true, base: {}, changes: [] };
const customKinds = [customKind("Widget", "v1"), customKind("Gadget", "v2")];
const waitMsMax = 180_000;
const canaryPauseMs = 250;
const everywhere = (kind: Kind): string => collectionOf({ ...kind, isClusterScoped: true });

export async function until<T>(
  what: string,
  read: () => T | undefined | false | Promise<T | undefined | false>,
  intervalMs = 20,
): Promise<T> {
  const value = await pollUntil(read, { clock: new SystemClock(), intervalMs, timeoutMs: waitMsMax });
  if (value === undefined) throw new Error(`Waited ${waitMsMax / 1_000} seconds for ${what}.`);
  return value;
}

export class Cluster {
  readonly witnesses = new Map<string, Witness>();
  readonly watched: Kind[] = [...Object.values(kinds), namespaces, certificateRequest];
  readonly #closing = new AbortController();
  #webhook: Webhook | undefined;
  #canary: Promise<void> | undefined;
  #canaryRounds = 0;

  private constructor(
    readonly mode: Mode,
    readonly connection: Connection,
    readonly auditLog: AuditLog | undefined,
  ) {}

  static async open({ kubeconfig, auditLog }: ClusterAccess, mode: Mode): Promise<Cluster> {
    const connection = new Connection(await loadKubeconfig(kubeconfig));
    const cluster = new Cluster(mode, connection, auditLog === undefined ? undefined : new AuditLog(auditLog));
    try {
      await (mode === "api" ? cluster.#installWebhook() : cluster.#installCanary());
      for (const kind of cluster.watched) await cluster.#watch(kind);
      return cluster;
    } catch (error) {
      cluster.close();
      throw error;
    }
  }

  /**
   * Resolves when the controller manager has reacted to a write. On a busy host this takes as much longer as every other reaction,
   * so it measures quiescence better than a clock. Callers share a round.
   */
  canaryRound(): Promise<void> {
    return (this.#canary ??= this.#runCanary().finally(() => (this.#canary = undefined)));
  }

  close(): void {
    this.#closing.abort();
    this.#webhook?.close();
    this.auditLog?.close();
    this.connection.close();
  }

  async #installCanary(): Promise<void> {
    this.watched.push(...placementKinds);
    const body = objectOf(kinds.replicaSet, "twin-canary", { spec: { replicas: 0, template: { spec: { nodeSelector: null } } } });
    await this.connection.expect(post(collectionOf(kinds.replicaSet).replace("$ns", "default"), body));
    await this.canaryRound();
  }

  async #runCanary(): Promise<void> {
    const path = `${collectionOf(kinds.replicaSet).replace("$ns", "default")}/twin-canary`;
    const { metadata } = await this.connection.expect(patch(path, { spec: { minReadySeconds: ++this.#canaryRounds } }));
    await sleep(canaryPauseMs);
    const hasReacted = async (): Promise<boolean> =>
      (await this.connection.expect(get(path))).status?.["observedGeneration"] === metadata?.generation;
    await until("the controller manager", hasReacted, canaryPauseMs);
  }

  async #installWebhook(): Promise<void> {
    const { connection } = this;
    const webhook = (this.#webhook = await startWebhook(this.witnesses));
    for (const request of [...sharedDefinitions(webhook.clientConfig("convert")), ...webhookConfigurations(webhook)])
      await connection.expect(request);
    for (const kind of customKinds) await until(kind.plural, async () => (await connection.send(get(everywhere(kind)))).code === 200, 200);
    this.watched.push(...customKinds);
    const probe = post("/api/v1/namespaces/default/configmaps?dryRun=All", { metadata: { name: "a", labels: { webhook: "warn" } } });
    await until("the webhooks", async () => (await connection.send(probe)).warnings.length >= 3, 200);
  }

  async #watch(kind: Kind): Promise<void> {
    const { signal } = this.#closing;
    let version = (await this.connection.expect(get(`${everywhere(kind)}?limit=1`))).metadata?.resourceVersion;
    const follow = async (): Promise<void> => {
      const input = await this.connection.open(get(`${everywhere(kind)}?watch=true&allowWatchBookmarks=true&resourceVersion=${version}`));
      for await (const line of createInterface({ input })) {
        const event = JSON.parse(line) as WatchEvent;
        version = event.object.metadata?.resourceVersion ?? version;
        this.#onEvent(kind, event);
      }
    };
    // A watch that cannot resume shows as a time-out of the scenarios that wait for it.
    void (async () => {
      while (!signal.aborted)
        await follow()
          .catch(() => undefined)
          .then(() => sleep(200));
    })();
  }

  #onEvent(kind: Kind, event: WatchEvent): void {
    const { namespace = "", name = "" } = event.object.metadata ?? {};
    const involved = (event.object["involvedObject"] as APIObject["metadata"])?.name;
    const witness = this.witnesses.get(namespaceIn(`${namespace} ${name} ${involved} ${event.object.spec?.["nodeName"]}`));
    if (witness === undefined || isOfDistribution(name)) return;
    getOrInsert(witness.histories, `${collectionOf(kind).replace("$ns", namespace)}/${name}`, () => []).push(event);
    witness.eventCount++;
  }

  addWitness(namespace: string): Witness {
    return getOrInsert(this.witnesses, namespace, () => new Witness());
  }
}
