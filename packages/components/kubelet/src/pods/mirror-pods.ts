// Mirror pods: the api-server's copies of static pods.
//
// Owns:  the mirrors of this node.
// M1. A mirror shows the pod as the file has it; one that differs, or is being deleted, is replaced.
// M2. The mirror of a pod that has to end stays until it has ended; only then comes the one of its successor.
// M3. A mirror that is refused keeps no other from being made.
// M4. A mirror that a user has deleted stays away for one interval. kubectl may wait for good if it does not see the name vanish.
// Source: pkg/kubelet/pod/mirror_client.go, tryReconcileMirrorPods.
import { type Clock, ignoring, type Logger, Notifier, type TaskGroup } from "@lenj/base";
import { type ApiClient, isAlreadyExists, isNotFound, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { annotations, podKey, podUID } from "./core/identity.js";
import { isMirrorOf } from "./core/static-pod.js";

export interface MirrorPodsOptions {
  readonly client: ApiClient;
  readonly nodeName: string;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Undefined while the node is not registered. */
  readonly nodeUID: () => string | undefined;
  /** The static pods as their files have them; of one name the first counts. */
  readonly pods: () => readonly corev1.Pod[];
  /** A static pod of that "namespace/name" left its file and still stops. */
  readonly isEnding: (key: string) => boolean;
}

const intervalMs = 1_000;
/** A mirror that the api-server refused is tried again after this. */
const refusedRetryMs = 10_000;

export class MirrorPods {
  readonly #mirrors = new Map<string, corev1.Pod>();
  /** By pod UID: when to retry, and the last error logged. */
  readonly #refused = new Map<string, { readonly retryAtMs: number; readonly reason: string }>();

  readonly #changed = new Notifier();

  constructor(readonly options: MirrorPodsOptions) {}

  /** The mirror of this very pod as the api-server has it, not that of another generation. */
  of(pod: corev1.Pod): corev1.Pod | undefined {
    const mirror = this.#mirrors.get(podKey(pod));
    return mirror !== undefined && isMirrorOf(mirror, pod) ? mirror : undefined;
  }

  /** The static pods changed. */
  wake(): void {
    this.#changed.notify();
  }

  onMirror(mirror: corev1.Pod): void {
    if (!this.#mirrors.has(podKey(mirror))) this.wake();
    this.#mirrors.set(podKey(mirror), mirror);
  }

  onGone(mirror: corev1.Pod): void {
    if (this.#mirrors.get(podKey(mirror))?.metadata?.uid === mirror.metadata?.uid) this.#mirrors.delete(podKey(mirror));
  }

  start(tasks: TaskGroup): void {
    tasks.run("mirror pods", async (signal) => {
      while (!signal.aborted) {
        await this.#sync(signal);
        const isIdle = this.#mirrors.size === 0 && this.options.pods().length === 0;
        await this.#changed.wait(this.options.clock, isIdle ? undefined : intervalMs, signal);
      }
    });
  }

  async #sync(signal: AbortSignal): Promise<void> {
    const { pods, isEnding, clock } = this.options;
    const wanted = new Map<string, corev1.Pod>();
    for (const pod of pods()) if (!wanted.has(podKey(pod))) wanted.set(podKey(pod), pod);
    for (const [key, mirror] of this.#mirrors) {
      const pod = wanted.get(key);
      const isRight = pod !== undefined && isMirrorOf(mirror, pod) && mirror.metadata?.deletionTimestamp === undefined;
      if (isRight || isEnding(key)) continue;
      await this.#try(podUID(mirror), () => this.#delete(mirror, signal), signal);
      if (pod !== undefined && isMirrorOf(mirror, pod))
        this.#refused.set(podUID(pod), { reason: "", retryAtMs: clock.monotonicMs() + intervalMs });
    }
    for (const [key, pod] of wanted) {
      if (this.#mirrors.has(key) || isEnding(key)) continue;
      if (clock.monotonicMs() >= (this.#refused.get(podUID(pod))?.retryAtMs ?? Number.NEGATIVE_INFINITY))
        await this.#try(podUID(pod), () => this.#create(pod, signal), signal);
    }
    const known = new Set([...wanted.values(), ...this.#mirrors.values()].map(podUID));
    for (const uid of this.#refused.keys()) if (!known.has(uid)) this.#refused.delete(uid);
  }

  async #try(uid: string, act: () => Promise<void>, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.options;
    try {
      await act();
      this.#refused.delete(uid);
    } catch (error) {
      if (signal.aborted) return;
      const reason = (error as Error).message;
      if (this.#refused.get(uid)?.reason !== reason) logger.warn("Failed to sync the mirror pod of a static pod", { uid, error: reason });
      this.#refused.set(uid, { reason, retryAtMs: clock.monotonicMs() + refusedRetryMs });
    }
  }

  async #create(pod: corev1.Pod, signal: AbortSignal): Promise<void> {
    const { client, nodeName } = this.options;
    const nodeUID = this.options.nodeUID();
    if (nodeUID === undefined) return;
    const { uid: _, ...metadata } = pod.metadata ?? {};
    const mirror: corev1.Pod = {
      apiVersion: "v1",
      kind: "Pod",
      metadata: {
        ...metadata,
        annotations: { ...metadata.annotations, [annotations.configMirror]: metadata.annotations?.[annotations.configHash] ?? "" },
        ownerReferences: [{ apiVersion: "v1", kind: "Node", name: nodeName, uid: nodeUID, controller: true }],
      },
      spec: pod.spec as corev1.PodSpec,
    };
    await client.create<corev1.Pod>(resources.pods, mirror, { signal }).catch(ignoring(isAlreadyExists)); // The watch has not shown it yet.
  }

  async #delete(mirror: corev1.Pod, signal: AbortSignal): Promise<void> {
    const key = { namespace: mirror.metadata?.namespace ?? "default", name: mirror.metadata?.name ?? "" };
    const uid = mirror.metadata?.uid;
    await this.options.client
      .delete(resources.pods, key, { gracePeriodSeconds: 0, ...(uid === undefined ? {} : { preconditions: { uid } }), signal })
      .catch(ignoring(isNotFound));
    this.onGone(mirror);
  }
}
