// A cluster in one process: the real api-server, controllers and scheduler, with fake nodes, under virtual or real time.
//
// Owns:  the clock and every part of the cluster; close() ends them.
// V1. Virtual time passes only in the methods of this class (see pace.ts).
// V2. Under virtual time, the same seed and the same calls give the same history, write by write.
import { parseAPIVersion } from "@lenj/apimachinery";
import { delay, parseDurationNs } from "@lenj/base";
import { type GroupVersionResource, isNotFound, isUnavailable, type KubeObject, resources, type TypedApiClient } from "@lenj/client";
import { type Manifests, readManifests } from "@lenj/client/manifests";
import { type ApiFault, type Fault, type FaultType, isApiFault, parseServiceAccountTarget, serviceAccountUser } from "@lenj/faults";
import type { apiextensionsv1, corev1 } from "@lenj/proto/k8s";
import type { ControlProcess, FaultyControlPlane } from "./control-plane.js";
import type { Decision, DecisionLog } from "./decisions.js";
import { type Endpoint, listen } from "./drivers/endpoint.js";
import { explain } from "./explain.js";
import type { ComponentStatus } from "./faults/component.js";
import { FaultInjector } from "./faults/injector.js";
import type { HistoryEntry, RecordedStorage } from "./history.js";
import type { Hook, HookOptions, RequestFilter, RequestHandler } from "./hook-types.js";
import { dropResponses, holdWatches, interceptRequests, Selection } from "./hooks.js";
import type { Nodes } from "./nodes.js";
import type { Pace } from "./pace.js";

/** "10m", "1h30m", or milliseconds. */
export type Duration = string | number;

export interface InjectOptions {
  /** Clears the fault after this much cluster time. A killed component stays down for this time. Default: until `clear`. */
  readonly for?: Duration;
  /** Only checks that the cluster would accept the fault. */
  readonly dryRun?: boolean;
}

const crdPollMs = 10;

interface Parts {
  readonly pace: Pace;
  readonly storage: RecordedStorage;
  readonly decisions: DecisionLog;
  readonly plane: FaultyControlPlane;
  readonly nodes: Nodes;
  readonly classProvider: ControlProcess | undefined;
}

/** A running cluster; `startCluster` creates one. */
export class Cluster implements AsyncDisposable {
  readonly #faults: FaultInjector;
  readonly #parts: Parts;
  readonly #startMs: number;
  /** A client with administrator permissions: `client.get(resources.deployments, { namespace: "default", name: "web" })`. */
  readonly client: TypedApiClient;
  #endpoint: ReturnType<typeof listen> | undefined;
  #failure: Error | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#startMs = parts.pace.clock.monotonicMs();
    this.client = parts.plane.clientOf("admin");
    const { network } = parts.plane;
    this.#faults = new FaultInjector({
      clock: parts.pace.clock,
      components: parts.plane.components,
      nodes: parts.nodes.hosts,
      partition: (partitions) => network.partition(partitions),
      countHits: (of) => ("fault" in of ? (network.server.running?.faults.hitsOf(of) ?? 0) : network.hitsOf(of)),
      setApiFaults: (rules) => parts.plane.setApiFaults(rules),
    });
    for (const part of [parts.plane, parts.classProvider])
      void part?.failed.then((error) => {
        this.#failure = error;
      });
  }

  /** Cluster time since the start, in milliseconds. */
  get nowMs(): number {
    return this.#parts.pace.clock.monotonicMs() - this.#startMs;
  }

  /** Every acknowledged write, in order. */
  get history(): readonly HistoryEntry[] {
    return this.#parts.storage.entries;
  }

  /** A hash of the history and all written values. Two identical runs have the same hash. */
  historyHash(): string {
    return this.#parts.storage.hash();
  }

  /** What controllers and the scheduler decided, and why, in order. */
  get decisions(): readonly Decision[] {
    return this.#parts.decisions.entries;
  }

  /** Advances time, and runs everything that falls due. Throws if a component has failed. */
  async advance(duration: Duration): Promise<void> {
    const { pace } = this.#parts;
    if (millis(duration) < 0) throw new RangeError(`Cannot advance by ${duration}: time does not go back`);
    const endMs = pace.clock.monotonicMs() + millis(duration);
    while (await this.#step(endMs));
    await pace.rest(endMs);
  }

  /**
   * Advances time until `probe` returns something other than undefined or false, and returns that. NotFound and an unavailable api-server
   * are retried; any other error ends the wait. After `within` (default 10 minutes) it throws an error that lists unready pods and warnings.
   */
  async until<T>(what: string, probe: () => Promise<T | undefined | false>, within: Duration = "10m"): Promise<T> {
    const { pace } = this.#parts;
    const endMs = pace.clock.monotonicMs() + millis(within);
    let missing: string | undefined;
    const attempt = async (): Promise<T | undefined | false> => {
      try {
        missing = undefined;
        return await probe();
      } catch (error) {
        if (!isNotFound(error) && !isUnavailable(error)) throw error;
        missing = error.message;
        return undefined;
      }
    };
    for (;;) {
      const found = await pace.finish(attempt());
      if (found !== undefined && found !== false) return found;
      if (!(await this.#step(endMs))) throw await this.#missed(`Waited ${within} of the cluster's time for ${what}`, missing);
    }
  }

  /**
   * Creates or updates objects, as `kubectl apply --server-side` does. Accepts YAML or JSON text, paths of files and directories, or objects.
   * Returns the stored objects.
   */
  async apply(manifests: Manifests): Promise<KubeObject[]> {
    const applied: KubeObject[] = [];
    for (const object of readManifests(manifests, { exactIntegers: true }))
      applied.push(await this.#parts.pace.finish(this.#applyOne(object)));
    return applied;
  }

  /** The pods of one namespace, or of all. */
  async pods(namespace?: string): Promise<corev1.Pod[]> {
    const selection = namespace === undefined ? {} : { namespace };
    return (await this.#parts.pace.finish(this.client.list(resources.pods, selection))).items;
  }

  /** Serves the API on 127.0.0.1, for clients in other processes. Later calls return the same endpoint. */
  listen({ port = 0 }: { readonly port?: number } = {}): Promise<Endpoint> {
    return this.#listen(port);
  }

  #listen(port: number): ReturnType<typeof listen> {
    const { network, outside } = this.#parts.plane;
    return (this.#endpoint ??= listen(() => network.call(outside, (server) => Promise.resolve(server.rest)), port));
  }

  /** A kubeconfig for kubectl and client libraries, as YAML text. Calls `listen`. `as` is as for `clientAs`. */
  async kubeconfig({ as }: { readonly as?: string } = {}): Promise<string> {
    const endpoint = await this.#listen(0);
    if (as === undefined) return endpoint.kubeconfig;
    const user = serviceAccountUser(as);
    return endpoint.kubeconfigOf(user, this.#parts.plane.groupsOf(user));
  }

  /** A client of "serviceaccount/[NAMESPACE/]NAME", with the permissions of its roles. The API faults of that target affect it. */
  clientAs(serviceAccount: string): TypedApiClient {
    return this.#parts.plane.clientOf(serviceAccountUser(serviceAccount));
  }

  /**
   * Injects a fault: `inject({ type: "partition", target: "node-2" }, { for: "2m" })`. It replaces an active fault of the same type on the
   * same target, unless they select different `verbs` or `resources`.
   * Rejects if the fault or its target is not supported; `faultTargets` lists those that are.
   */
  async inject(fault: Fault, options: InjectOptions = {}): Promise<void> {
    const durationMs = options.for === undefined ? undefined : millis(options.for);
    this.#faults.check(fault, durationMs);
    if (options.dryRun === true) return;
    const revision = isApiFault(fault) ? await this.#parts.pace.finish(this.#checkApiFault(fault)) : undefined;
    await this.#parts.pace.finish(Promise.resolve(this.#faults.inject(fault, durationMs, revision)));
  }

  /** Calls `handler` before each selected request takes effect. If the handler throws, so does the next `advance` or `until`. */
  intercept(filter: RequestFilter, handler: RequestHandler, { times }: HookOptions = {}): Hook {
    return interceptRequests(this.#parts.plane.intercept, new Selection(filter, times), handler, (error) => (this.#failure ??= error));
  }

  /** Lets the next selected request that succeeds take effect, but gives its client a connection reset instead of the response. */
  dropResponse(filter: RequestFilter, { times = 1 }: HookOptions = {}): Hook {
    return dropResponses(this.#parts.plane.intercept, new Selection(filter, times));
  }

  /** Holds back the events of the selected watches, both open and future ones, until the hook is removed. */
  holdWatch(filter: RequestFilter): Hook {
    return holdWatches(this.#parts.plane.intercept, new Selection(filter));
  }

  /** Lists the active faults, oldest first. */
  faults(): Fault[] {
    return this.#faults.list();
  }

  /**
   * A counter of the messages or requests that an active fault has affected: compare two readings. It begins again when the api-server
   * restarts. Undefined for a fault that is not active or has nothing to count, such as a pause.
   */
  countHits(fault: Fault): number | undefined {
    return this.#faults.countHits(fault);
  }

  /** Clears one fault, or all of them. Does nothing for a fault that is not active. */
  async clear(fault?: Fault): Promise<void> {
    const faults = fault === undefined ? this.faults() : [fault];
    await this.#parts.pace.finish(Promise.all(faults.map(async (one) => this.#faults.clear(one))));
  }

  /** The supported faults, each with the targets that it accepts now. API faults on service accounts are supported too. */
  faultTargets(): Partial<Record<FaultType, string[]>> {
    return this.#faults.targets();
  }

  /** The state of the api-server, the controller-manager and the scheduler. */
  components(): ComponentStatus[] {
    return this.#parts.plane.components.map(({ status }) => status);
  }

  /** Injects the power-off fault: the node and its pods stop at once. */
  powerOff(node: string): void {
    void this.#faults.inject(this.#powerFault(node));
  }

  /** Clears the power-off fault. */
  powerOn(node: string): void {
    void this.#faults.clear(this.#powerFault(node));
  }

  /** Stops the cluster and closes its endpoint. */
  async close(): Promise<void> {
    const { classProvider, nodes, pace, plane } = this.#parts;
    this.#faults.close();
    await (await this.#endpoint)?.close();
    for (const part of [classProvider, nodes, plane]) if (part !== undefined) await pace.finish(part.close());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Throws unless the service account and the resources exist. Returns the store's revision. */
  async #checkApiFault(fault: ApiFault): Promise<number> {
    await this.client.get(resources.serviceAccounts, { name: "", ...parseServiceAccountTarget(fault.target) });
    const { faults, handlerContext } = this.#parts.plane.server;
    const problem = faults.problemOf(fault);
    if (problem !== undefined) throw new Error(problem);
    return handlerContext.storage.currentRevision();
  }

  #powerFault(target: string): Fault {
    const names = this.#parts.nodes.hosts.map(({ name }) => name);
    if (!names.includes(target)) throw new Error(`No node ${target}: there are ${names.join(", ")}`);
    return { type: "power-off", target };
  }

  async #applyOne(object: KubeObject): Promise<KubeObject> {
    const served = this.#parts.plane.server.handlerContext.resources();
    const { group, version } = parseAPIVersion(object.apiVersion ?? "");
    const declaration = served.byKind({ group, version, kind: object.kind ?? "" })?.declaration;
    if (declaration === undefined)
      throw new Error(`no matches for kind ${JSON.stringify(object.kind)} in version ${JSON.stringify(object.apiVersion)}`);
    const gvr: GroupVersionResource = { group, version, resource: declaration.plural };
    const place = declaration.scope === "Namespaced" ? { namespace: object.metadata?.namespace ?? "default" } : {};
    // An object that was read from a server has managedFields, which an apply must not set.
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

  /** Waits until a CRD is established or cannot be: the next objects are usually of its kind. */
  async #established(gvr: GroupVersionResource, name: string): Promise<KubeObject> {
    for (;;) {
      const definition = await this.client.get<apiextensionsv1.CustomResourceDefinition>(gvr, { name });
      const conditions = definition.status?.conditions ?? [];
      if (conditions.some(({ type, reason }) => type === "Established" && reason !== "Installing")) return definition;
      await delay(this.#parts.pace.clock, crdPollMs);
    }
  }

  /** Advances to the next timer. False if none is due before `endMs`. */
  async #step(endMs: number): Promise<boolean> {
    if (this.#failure !== undefined) throw this.#failure;
    return this.#parts.pace.step(endMs);
  }

  async #missed(what: string, missing: string | undefined): Promise<Error> {
    const listed = Promise.all([this.client.list(resources.pods), this.client.list(resources.events)]).then(
      ([pods, events]) => explain(pods.items, events.items),
      (error: Error) => [`cannot list pods: ${error.message}`],
    );
    const reasons = [...(missing === undefined ? [] : [missing]), ...(await this.#parts.pace.finish(listed))];
    return new Error([what, ...reasons].join("\n  "));
  }
}

function millis(duration: Duration): number {
  const ms = typeof duration === "number" ? duration : Number(parseDurationNs(duration)) / 1e6;
  if (Number.isNaN(ms)) throw new RangeError("A duration must be a number of milliseconds, or text such as 5s, but is NaN");
  return ms;
}
