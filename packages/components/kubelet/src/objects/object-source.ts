// Fetches the API objects that pods refer to, and caches them briefly.
//
// Many containers of many pods ask for the same ConfigMaps when they start together; a refresh asks again. Upstream
// watches each object instead, which costs a stream an object; a pod's regular sync brings changes here within its period.
// Like upstream's cache, it keeps serving a pod while the API server is unreachable.

import type { Clock } from "@lenj/base";
import { type ApiClient, type GroupVersionResource, isNotFound, type KubeObject } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { parseTime } from "../pods/core/parse-time.js";
import type { APIObjects } from "../pods/pod-ports.js";
import { orLastKnown } from "./last-known.js";

const freshMs = 3_000;
const entriesMax = 1024;

interface Request {
  readonly atMs: number;
  readonly object: Promise<KubeObject | undefined>;
  /** The UIDs of the pods that asked before the response came. Any other pod may be newer than a change of the object. */
  readonly pods: Set<string | undefined>;
  isPending: boolean;
}

interface Entry {
  request?: Request | undefined;
  /** The last response, and the wall-clock time at which it last counted as current. */
  known?: { readonly object: KubeObject | undefined; readonly currentAtMs: number };
}

export class ObjectSource implements APIObjects {
  readonly #entries = new Map<string, Entry>();

  constructor(
    readonly client: ApiClient,
    readonly clock: Clock,
  ) {}

  /**
   * The object, or undefined when there is none. If `pod` has read it before, it may be three seconds old. Other failures reject, unless
   * a version is known that was current during the life of `pod`.
   */
  async get<T extends KubeObject>(
    gvr: GroupVersionResource,
    namespace: string | undefined,
    name: string,
    signal?: AbortSignal,
    pod?: corev1.Pod,
  ): Promise<T | undefined> {
    signal?.throwIfAborted();
    const key = `${gvr.resource}.${gvr.group}/${namespace ?? ""}/${name}`;
    const atMs = this.clock.monotonicMs();
    const entry = this.#entries.get(key) ?? {};
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    if (this.#entries.size > entriesMax) this.#entries.delete(this.#entries.keys().next().value as string);
    const uid = pod?.metadata?.uid;
    if (entry.request === undefined || atMs - entry.request.atMs >= freshMs || !(entry.request.isPending || entry.request.pods.has(uid))) {
      // Not bound to the caller's signal: others may wait for the same response.
      const object = this.client.get<T>(gvr, namespace === undefined ? { name } : { namespace, name }).catch((error: unknown) => {
        if (isNotFound(error)) return undefined;
        entry.request = undefined;
        throw error;
      });
      entry.request = { atMs, object, pods: new Set(), isPending: true };
    }
    const { request, known } = entry;
    request.pods.add(uid);
    const current = request.object.then((object) => {
      request.isPending = false;
      if (entry.request === request) entry.known = { object, currentAtMs: this.clock.wallMs() };
      return object;
    });
    const createdAtMs = parseTime(pod?.metadata?.creationTimestamp ?? "") ?? Infinity;
    const mayBeStale = known !== undefined && known.currentAtMs >= createdAtMs;
    return (await (mayBeStale ? orLastKnown(this.clock, current, known.object) : current)) as T | undefined;
  }

  async getAll<T extends KubeObject>(
    gvr: GroupVersionResource,
    namespace: string,
    names: Iterable<string>,
    signal?: AbortSignal,
    pod?: corev1.Pod,
  ): Promise<Map<string, T>> {
    const found = new Map<string, T>();
    await Promise.all(
      [...names].map(async (name) => {
        const object = await this.get<T>(gvr, namespace, name, signal, pod);
        if (object !== undefined) found.set(name, object);
      }),
    );
    return found;
  }
}
