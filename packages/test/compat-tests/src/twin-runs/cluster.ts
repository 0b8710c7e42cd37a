// The client side of one cluster: its watches, its webhook and its audit log. It does not know how the cluster was started.
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { getOrInsert } from "@lenj/base";
import { loadKubeconfig } from "@lenj/client";
import { AuditLog } from "./audit-log.js";
import { type APIObject, Connection } from "./connection.js";
import { isOfDistribution } from "./normalize.js";
import { canaryName, Rounds } from "./rounds.js";
import { get, type Mode, post } from "./scenario.js";
import { customKind, sharedDefinitions } from "./scenarios/custom-resources.js";
import { collectionOf, type Kind, kinds } from "./scenarios/objects.js";
import { placementKinds } from "./scenarios/placement.js";
import { certificateRequest } from "./scenarios/subresources.js";
import { until } from "./until.js";
import { startWebhook, type Webhook, webhookConfigurations } from "./webhook.js";
import { namespaceIn, type WatchEvent, Witness } from "./witness.js";

export interface ClusterAccess {
  readonly kubeconfig: string;
  /** Written with `auditPolicy`. Without it, audit entries are not compared. */
  readonly auditLog?: string;
  /** In the mode `controllers`: the URLs of these components, which accept the kubeconfig's credentials. */
  readonly servers?: { readonly controllerManager: string; readonly scheduler: string };
}

const namespaces: Kind = { apiVersion: "v1", kind: "Namespace", plural: "namespaces", isClusterScoped: true, base: {}, changes: [] };
const customKinds = [customKind("Widget", "v1"), customKind("Gadget", "v2")];
const everywhere = (kind: Kind): string => collectionOf({ ...kind, isClusterScoped: true });

export class Cluster {
  readonly witnesses = new Map<string, Witness>();
  readonly watched: Kind[] = [...Object.values(kinds), namespaces, certificateRequest];
  readonly #closing = new AbortController();
  #webhook: Webhook | undefined;

  private constructor(
    readonly mode: Mode,
    readonly connection: Connection,
    readonly auditLog: AuditLog | undefined,
    readonly rounds: Rounds | undefined,
  ) {}

  static async open({ kubeconfig, auditLog, servers }: ClusterAccess, mode: Mode): Promise<Cluster> {
    const config = await loadKubeconfig(kubeconfig);
    const connect = (server: string): Connection => new Connection({ ...config, server });
    const apiserver = connect(config.server);
    const rounds =
      servers && new Rounds({ apiserver, controllerManager: connect(servers.controllerManager), scheduler: connect(servers.scheduler) });
    const cluster = new Cluster(mode, apiserver, auditLog === undefined ? undefined : new AuditLog(auditLog), rounds);
    try {
      if (mode === "api") await cluster.#installWebhook();
      else cluster.watched.push(...placementKinds);
      for (const kind of cluster.watched) await cluster.#watch(kind);
      await rounds?.start();
      return cluster;
    } catch (error) {
      cluster.close();
      throw error;
    }
  }

  close(): void {
    this.#closing.abort();
    this.#webhook?.close();
    this.auditLog?.close();
    this.rounds?.close();
    this.connection.close();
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
    if (name === canaryName) this.rounds?.onCanary(event.object);
    const involved = (event.object["involvedObject"] as APIObject["metadata"])?.name;
    const witness = this.witnesses.get(namespaceIn(`${namespace} ${name} ${involved} ${event.object.spec?.["nodeName"]}`));
    if (witness === undefined || isOfDistribution(name)) return;
    const history = getOrInsert(witness.histories, `${collectionOf(kind).replace("$ns", namespace)}/${name}`, () => []);
    if (!isRefusal(event, history.at(-1))) witness.eventCount++;
    history.push(event);
  }

  addWitness(namespace: string): Witness {
    return getOrInsert(this.witnesses, namespace, () => new Witness());
  }
}

/**
 * The scheduler tries an unschedulable pod again whenever another scenario changes its nodes or pods, so a scenario would never be
 * quiescent if these refusals counted as activity. A pod's first refusal does, because it adds a condition.
 */
function isRefusal({ type, object }: WatchEvent, previous: WatchEvent | undefined): boolean {
  if (object.kind === "Event") return object["reason"] === "FailedScheduling";
  if (object.kind !== "Pod" || type !== "MODIFIED" || previous === undefined) return false;
  const essence = (pod: APIObject): string =>
    JSON.stringify(pod, (key, value: unknown) =>
      key === "resourceVersion" || key === "managedFields" || (key === "message" && /^0\/\d+ nodes/.test(String(value)))
        ? undefined
        : value,
    );
  return essence(object) === essence(previous.object);
}
