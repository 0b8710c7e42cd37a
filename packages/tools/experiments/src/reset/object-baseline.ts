// Takes the API objects of a cluster that nobody else uses back to an earlier state, if deletions can do that.
//
// Owns:  a watch of pods and one of PersistentVolumes.
// B1. `restore` succeeds only after it has listed every resource and found no difference.
// B2. It fails for good once a pod or volume may have left something on a node, or once a watch has a gap that could hide one.
import { type Clock, delay, ignoring, pollUntil } from "@lenj/base";
import { allowListeners } from "@lenj/base/listeners";
import {
  type ApiClient,
  isConflict,
  isExpired,
  isNotFound,
  type KubeObject,
  resources,
  type ServedResource,
  type TypedResource,
} from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { pollMs } from "../run/waiting.js";
import { findPodObstacle, findResidentObstacle, findVolumeObstacle } from "./obstacles.js";
import { describeListed, graceSeconds, type Listed, planReset } from "./plan-reset.js";

const comparePollMs = 100;

export interface BaselinePorts {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly discover: () => Promise<readonly ServedResource[]>;
}

/** The group events.k8s.io is another view of the core Events. */
const isStored = ({ group, verbs }: ServedResource): boolean =>
  verbs.includes("list") && verbs.includes("delete") && group !== "events.k8s.io";

/** The next listing shows what has become of the object. */
const unlessOutdated = ignoring((error) => isNotFound(error) || isConflict(error));

export class ObjectBaseline {
  readonly #closed = new AbortController();
  readonly #watches: Promise<void>[] = [];
  #served: readonly ServedResource[] = [];
  #objects: readonly Listed[] = [];
  #obstacle: string | undefined;

  constructor(readonly ports: BaselinePorts) {}

  /** Why `restore` cannot succeed, as far as that is known already. */
  get obstacle(): string | undefined {
    return this.#obstacle;
  }

  /** Records the state that `restore` returns to. */
  async start(signal: AbortSignal): Promise<void> {
    const { client, discover } = this.ports;
    const pods = await client.list<corev1.Pod>(resources.pods, { signal });
    const volumes = await client.list<corev1.PersistentVolume>(resources.persistentVolumes, { signal });
    const [volume] = volumes.items;
    this.#obstacle = findResidentObstacle(pods.items) ?? (volume && `PersistentVolume ${volume.metadata?.name} is part of the snapshot`);
    if (this.#obstacle !== undefined) return;
    const idle = new Set(pods.items.map(({ metadata }) => metadata?.uid));
    this.#watches.push(
      this.#watch(resources.pods, pods.resourceVersion, (pod) => (idle.has(pod.metadata?.uid) ? undefined : findPodObstacle(pod))),
      this.#watch(resources.persistentVolumes, volumes.resourceVersion, findVolumeObstacle),
    );
    this.#served = (await discover()).filter(isStored);
    this.#objects = await this.#list(this.#served, signal);
  }

  /** Resolves with the reason if the objects are not as before within `timeoutMs`. */
  async restore(timeoutMs: number, signal: AbortSignal): Promise<string | undefined> {
    let unsettled = this.#served;
    let difference: string | undefined;
    const isDecided = async (): Promise<boolean> => {
      if (this.#obstacle !== undefined) return true;
      const isComplete = unsettled === this.#served;
      const { missing, differing, doomed, emptied } = planReset(this.#objects, await this.#list(unsettled, signal), unsettled);
      if (missing[0] !== undefined) this.#obstacle ??= `${describeListed(missing[0])} was deleted`;
      else await Promise.all([...doomed.map((one) => this.#delete(one, signal)), ...emptied.map((one) => this.#finalize(one, signal))]);
      if (differing[0] === undefined) {
        unsettled = this.#served;
        if (!isComplete) return await isDecided(); // B1
        difference = undefined;
        return true;
      }
      difference = `${describeListed(differing[0])} is not as it was`;
      unsettled = this.#served.filter((one) => differing.some(({ resource }) => resource === one));
      return false;
    };
    await pollUntil(isDecided, { clock: this.ports.clock, intervalMs: comparePollMs, timeoutMs, signal });
    if (this.#obstacle === undefined && difference === undefined) await this.#restoreImageLists(signal);
    return this.#obstacle ?? difference;
  }

  async close(): Promise<void> {
    this.#closed.abort();
    await Promise.all(this.#watches);
  }

  async #list(served: readonly ServedResource[], signal: AbortSignal): Promise<Listed[]> {
    allowListeners(signal);
    const list = async (resource: ServedResource): Promise<Listed[]> =>
      (await this.ports.client.list(resource, { signal })).items.map((object) => ({ resource, object }));
    return (await Promise.all(served.map(list))).flat();
  }

  async #delete({ resource, object }: Listed, signal: AbortSignal): Promise<void> {
    const { name = "", namespace, uid = "" } = object.metadata ?? {};
    const options = { preconditions: { uid }, gracePeriodSeconds: graceSeconds, propagationPolicy: "Background", signal } as const;
    await this.ports.client.delete(resource, { name, ...(namespace && { namespace }) }, options).catch(unlessOutdated);
  }

  async #finalize({ resource, object }: Listed, signal: AbortSignal): Promise<void> {
    const namespace: corev1.Namespace = { ...object, spec: { finalizers: [] } };
    await this.ports.client.update(resource, namespace, { subresource: "finalize", signal }).catch(unlessOutdated);
  }

  /** The scheduler prefers the nodes that list a pod's image, and a kubelet reports the removal of one only later. */
  async #restoreImageLists(signal: AbortSignal): Promise<void> {
    const restore = ({ resource, object }: Listed): Promise<unknown> => {
      const { metadata: { name = "" } = {}, status } = object as corev1.Node;
      const body = { status: { images: status?.images ?? null } };
      return this.ports.client.patch(resource, { name }, { type: "merge", body }, { subresource: "status", signal });
    };
    await Promise.all(this.#objects.filter(({ resource }) => resource.group === "" && resource.kind === "Node").map(restore));
  }

  /** B2. An informer would back off after a fault on the API, and hide a gap behind a new list. */
  async #watch<T extends KubeObject>(resource: TypedResource<T>, since: string, find: (object: T) => string | undefined): Promise<void> {
    const { client, clock } = this.ports;
    const { signal } = this.#closed;
    const gap = `the changes of ${resource.resource} could not be followed`;
    let resourceVersion = since;
    while (!signal.aborted && this.#obstacle === undefined) {
      try {
        for await (const event of client.watch<T>(resource, { resourceVersion, allowBookmarks: true, signal })) {
          if (event.type === "ERROR") {
            if (event.object.code === 410) this.#obstacle ??= gap;
            break;
          }
          if (event.type !== "BOOKMARK") this.#obstacle ??= find(event.object);
          resourceVersion = event.object.metadata?.resourceVersion ?? resourceVersion;
        }
      } catch (error) {
        if (isExpired(error)) this.#obstacle ??= gap;
      }
      await delay(clock, pollMs, signal).catch(() => {}); // Closed.
    }
  }
}
