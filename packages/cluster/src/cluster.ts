// A whole cluster that a test holds in its hand: real api-server, controllers and scheduler, and nodes that pretend to run pods, under
// virtual time or the machine's.
//
// Owns:  the clock and every part of the cluster; close() ends them.
// V1. Virtual time passes only in advance() and until() (see pace.ts).
// V2. The same seed and the same calls give the same history, write by write, under virtual time.
import { parseAPIVersion } from "@lenj/apimachinery";
import { delay, type Logger, SeededRandom, SystemClock, silentLogger } from "@lenj/base";
import { type GroupVersionResource, isNotFound, type KubeObject, resources, type TypedApiClient } from "@lenj/client";
import { parseDuration } from "@lenj/component-base";
import { parseNodeGroup } from "@lenj/node-autoscaler";
import type { apiextensionsv1, corev1 } from "@lenj/proto/k8s";
import { startAutoscaler } from "./autoscaler.js";
import { type ControlPlane, type ControlProcess, startControlPlane } from "./control-plane.js";
import { type Decision, DecisionLog } from "./decisions.js";
import { type Endpoint, listen } from "./drivers/endpoint.js";
import { type Manifests, readManifests } from "./drivers/manifest-files.js";
import { explain } from "./explain.js";
import { type HistoryEntry, RecordedStorage } from "./history.js";
import { type Pace, RealPace, VirtualPace } from "./pace.js";
import { NodeWatch, type PodBehaviour, PretendNode } from "./pretend-node.js";
import { provideStandardClass, standardClass } from "./standard-class.js";

export interface NodeSettings {
  readonly name?: string;
  readonly labels?: Readonly<Record<string, string>>;
  /** Default: 4 CPUs, 8 GiB, 110 pods. */
  readonly capacity?: Readonly<Record<string, string>>;
  readonly taints?: readonly corev1.Taint[];
}

export interface ClusterOptions {
  /** How many, or each with its settings. Default 1. */
  readonly nodes?: number | readonly NodeSettings[];
  /** Groups of nodes that grow and shrink with their pods, as `lenj up --node-group` takes them: "big,max=5,cpu=8,memory=16Gi". */
  readonly nodeGroups?: readonly string[];
  /** Decides everything that is random. Default 1. */
  readonly seed?: number;
  /** Virtual time passes when the test says so; real time by itself, as clients of other processes need it. Default "virtual". */
  readonly clock?: "virtual" | "real";
  /** What the virtual clock shows when the cluster is made, for schedules and whatever else knows dates. Default "2026-01-01T00:00:00Z". */
  readonly startTime?: string | Date;
  /**
   * When the default StorageClass `standard` is created. "on-demand": once a PVC has waited two seconds for it, which leaves a test free to
   * bring its own classes and volumes. "at-start": before the test begins, as in a lab. Default "on-demand".
   */
  readonly standardStorageClass?: "on-demand" | "at-start" | "never";
  /**
   * What each pod does on its node. Default: it starts within two seconds and runs until it is deleted; init containers, Job pods and
   * Helm hook pods complete after one second.
   */
  readonly behaviourOf?: (pod: corev1.Pod) => PodBehaviour;
  readonly logger?: Logger;
}

/** "10m", "1h30m", or milliseconds. */
export type Duration = string | number;

const defaultCapacity = { cpu: "4", memory: "8Gi", pods: "110" } as const;
/** Time in which a new cluster has its namespaces, service accounts and ready nodes, many times over. */
const startTimeout = "1m";
/** Between two looks whether a definition is established. */
const definitionPollMs = 10;

/** Resolves when namespaces and service accounts are there and all nodes are ready. */
export async function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  const groups = (options.nodeGroups ?? []).map(parseNodeGroup);
  const real = groups.find(({ isReal }) => isReal);
  if (real !== undefined) throw new Error(`Node group ${real.name} has kind=real, which needs a lab: nodes of this cluster only pretend`);
  if (options.clock === "real" && options.startTime !== undefined)
    throw new Error('Cannot set startTime: with clock "real" the cluster has the machine\'s time');
  const { standardStorageClass = "on-demand" } = options;
  if (!["on-demand", "at-start", "never"].includes(standardStorageClass))
    throw new Error(`Invalid standardStorageClass ${JSON.stringify(standardStorageClass)}: must be "on-demand", "at-start" or "never"`);
  const pace = options.clock === "real" ? new RealPace(new SystemClock()) : new VirtualPace(startMsOf(options));
  const { clock } = pace;
  const random = new SeededRandom(options.seed ?? 1);
  const decisions = new DecisionLog(clock);
  const logger = decisions.listen(options.logger ?? silentLogger);
  const storage = new RecordedStorage(clock);
  const plane = await startControlPlane({ clock, random, logger, storage });
  const wanted = typeof options.nodes === "object" ? options.nodes : Array.from({ length: options.nodes ?? 1 }, () => ({}));
  const watch = new NodeWatch({ client: plane.clientOf("system:nodes"), clock, random, logger });
  const nodes: PretendNode[] = [];
  let number = 0;
  const addNode = ({ name = `node-${number + 1}`, labels = {}, capacity = defaultCapacity, taints = [] }: NodeSettings): PretendNode => {
    const node = new PretendNode(
      { name, number: ++number, labels, capacity, taints, behaviourOf: options.behaviourOf ?? (() => ({})) },
      {
        client: plane.clientOf(`system:node:${name}`),
        clock,
        random,
        logger,
        view: watch.viewOf(name),
        generatedSecrets: watch.generatedSecrets,
      },
    );
    nodes.push(node);
    return node;
  };
  for (const settings of wanted) addNode(settings);
  const autoscaler =
    groups.length === 0
      ? undefined
      : startAutoscaler({ client: plane.clientOf("cluster-autoscaler"), clock, random, logger }, { groups, nodes, addNode });
  const installer = plane.clientOf("cluster-installer");
  const classProvider =
    standardStorageClass === "on-demand" ? provideStandardClass({ client: installer, clock, random, logger }) : undefined;
  const cluster = new Cluster({ pace, storage, decisions, plane, watch, nodes, autoscaler, classProvider });
  const first = [...nodes];
  const started = Promise.all(first.map((node) => node.start()));
  await cluster.until("the cluster's start", () => isStarted(cluster, first), startTimeout);
  await started;
  if (standardStorageClass === "at-start") await pace.finish(installer.create(resources.storageClasses, standardClass(true)));
  return cluster;
}

function startMsOf({ startTime }: ClusterOptions): number | undefined {
  if (startTime === undefined) return undefined;
  const startMs = new Date(startTime).getTime();
  if (Number.isNaN(startMs))
    throw new Error(`Invalid startTime ${JSON.stringify(startTime)}: must be a date such as "2026-03-29T00:00:00Z"`);
  return startMs;
}

async function isStarted({ client }: Cluster, nodes: readonly PretendNode[]): Promise<boolean> {
  if (!nodes.every(({ isReady }) => isReady)) return false;
  await client.get(resources.serviceAccounts, { namespace: "default", name: "default" });
  return true;
}

interface Parts {
  readonly pace: Pace;
  readonly storage: RecordedStorage;
  readonly decisions: DecisionLog;
  readonly plane: ControlPlane;
  /** What the nodes see of the cluster. */
  readonly watch: NodeWatch;
  readonly nodes: readonly PretendNode[];
  readonly autoscaler: { close(): Promise<void> } | undefined;
  readonly classProvider?: ControlProcess | undefined;
}

export class Cluster implements AsyncDisposable {
  readonly #parts: Parts;
  readonly #startMs: number;
  /** An administrator's: `client.get(resources.deployments, { namespace: "default", name: "web" })`. */
  readonly client: TypedApiClient;
  #endpoint: Promise<Endpoint> | undefined;
  #failure: Error | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#startMs = parts.pace.clock.monotonicMs();
    this.client = parts.plane.clientOf("admin");
    for (const part of [parts.plane, parts.classProvider])
      void part?.failed.then((error) => {
        this.#failure = error;
      });
  }

  /** The cluster's time since its start. */
  get nowMs(): number {
    return this.#parts.pace.clock.monotonicMs() - this.#startMs;
  }

  /** Every acknowledged write, in order. */
  get history(): readonly HistoryEntry[] {
    return this.#parts.storage.entries;
  }

  /** Names the history with all its values: alike for two runs that did the same. */
  historyHash(): string {
    return this.#parts.storage.hash();
  }

  /** What controllers and the scheduler decided, and why, in order. */
  get decisions(): readonly Decision[] {
    return this.#parts.decisions.entries;
  }

  /** Lets time pass. Throws when a part of the cluster failed. */
  async advance(duration: Duration): Promise<void> {
    const { pace } = this.#parts;
    const endMs = pace.clock.monotonicMs() + millis(duration);
    while (await this.#step(endMs));
    await pace.rest(endMs);
  }

  /**
   * Lets time pass until `probe` gives something, and returns that. An object that `probe` does not find may still come; anything else
   * that it throws ends the wait. Throws with what pods and warnings say when it takes longer than `within` (default 10 minutes).
   */
  async until<T>(what: string, probe: () => Promise<T | undefined | false>, within: Duration = "10m"): Promise<T> {
    const { pace } = this.#parts;
    const endMs = pace.clock.monotonicMs() + millis(within);
    let missing: string | undefined;
    const look = async (): Promise<T | undefined | false> => {
      try {
        missing = undefined;
        return await probe();
      } catch (error) {
        if (!isNotFound(error)) throw error;
        missing = error.message;
        return undefined;
      }
    };
    for (;;) {
      const found = await pace.finish(look());
      if (found !== undefined && found !== false) return found;
      if (!(await this.#step(endMs))) throw await this.#missed(`Waited ${within} of the cluster's time for ${what}`, missing);
    }
  }

  /**
   * Makes the objects of manifests, or changes those that exist, as `kubectl apply --server-side` does: what a manifest no longer names goes.
   * YAML or JSON text, paths of files and folders, or objects. Returns them as the api-server has them.
   */
  async apply(manifests: Manifests): Promise<KubeObject[]> {
    const applied: KubeObject[] = [];
    for (const object of readManifests(manifests)) applied.push(await this.#parts.pace.finish(this.#applyOne(object)));
    return applied;
  }

  async pods(namespace?: string): Promise<corev1.Pod[]> {
    const selection = namespace === undefined ? {} : { namespace };
    return (await this.#parts.pace.finish(this.client.list(resources.pods, selection))).items;
  }

  /** Opens the api-server on 127.0.0.1, for clients of other processes. Once: further calls give the same endpoint. */
  listen({ port = 0 }: { readonly port?: number } = {}): Promise<Endpoint> {
    return (this.#endpoint ??= listen(this.#parts.plane.server, port));
  }

  /** What kubectl and client libraries of any language need to reach the cluster, as YAML text. */
  async kubeconfig(): Promise<string> {
    return (await this.listen()).kubeconfig;
  }

  /** Pulls a node's plug: it falls silent with all its pods. */
  powerOff(node: string): void {
    this.#node(node).powerOff();
  }

  powerOn(node: string): void {
    this.#node(node).powerOn();
  }

  async close(): Promise<void> {
    const { autoscaler, classProvider, nodes, pace, plane, watch } = this.#parts;
    await (await this.#endpoint)?.close();
    if (autoscaler !== undefined) await pace.finish(autoscaler.close());
    if (classProvider !== undefined) await pace.finish(classProvider.close());
    await pace.finish(Promise.all(nodes.map((node) => node.close())));
    await pace.finish(watch.close());
    await pace.finish(plane.close());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #node(name: string): PretendNode {
    const { nodes } = this.#parts;
    const found = nodes.find(({ options }) => options.name === name);
    if (found === undefined) throw new Error(`No node ${name}: there are ${nodes.map(({ options }) => options.name).join(", ")}`);
    return found;
  }

  async #applyOne(object: KubeObject): Promise<KubeObject> {
    const served = this.#parts.plane.server.machine.resources();
    const { group, version } = parseAPIVersion(object.apiVersion ?? "");
    const declaration = served.byKind({ group, version, kind: object.kind ?? "" })?.declaration;
    if (declaration === undefined)
      throw new Error(`no matches for kind ${JSON.stringify(object.kind)} in version ${JSON.stringify(object.apiVersion)}`);
    const gvr: GroupVersionResource = { group, version, resource: declaration.plural };
    const place = declaration.scope === "Namespaced" ? { namespace: object.metadata?.namespace ?? "default" } : {};
    // Objects that a server gave name owners, which nobody may claim.
    const { managedFields: _, ...metadata } = { ...object.metadata, ...place };
    const { name } = metadata;
    const wanted = { ...object, metadata };
    if (name === undefined) return this.client.create(gvr, wanted);
    const applied = await this.client.patch(
      gvr,
      { ...place, name },
      { type: "apply", force: true, body: wanted },
      { fieldManager: "test" },
    );
    return declaration.gvk.kind === "CustomResourceDefinition" ? this.#established(gvr, name) : applied;
  }

  /** What follows a definition in a manifest is mostly of its kind. */
  async #established(gvr: GroupVersionResource, name: string): Promise<KubeObject> {
    for (;;) {
      const definition = await this.client.get<apiextensionsv1.CustomResourceDefinition>(gvr, { name });
      const conditions = definition.status?.conditions ?? [];
      if (conditions.some(({ type, status }) => (type === "Established") === (status === "True"))) return definition;
      await delay(this.#parts.pace.clock, definitionPollMs);
    }
  }

  /** Lets the next moment happen. False: nothing is due before `endMs`. */
  async #step(endMs: number): Promise<boolean> {
    if (this.#failure !== undefined) throw this.#failure;
    return this.#parts.pace.step(endMs);
  }

  async #missed(what: string, missing: string | undefined): Promise<Error> {
    const { items: events } = await this.#parts.pace.finish(this.client.list(resources.events));
    const reasons = [...(missing === undefined ? [] : [missing]), ...explain(await this.pods(), events)];
    return new Error([what, ...reasons].join("\n  "));
  }
}

function millis(duration: Duration): number {
  return typeof duration === "number" ? duration : parseDuration(duration);
}
