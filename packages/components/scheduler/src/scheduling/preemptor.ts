// Carries a preemption out: keeps the room for the pod, tells the victims why, and ends them.
//
// PE1. A pod is told once that its victims are gone, or that they will not go; until then nobody else is evicted for it.
import { type Clock, defined, type Logger, TaskGroup } from "@lenj/base";
import { type ApiClient, isNotFound, isOutdatedWrite, objectName, resources } from "@lenj/client";
import type { WriteCause } from "@lenj/client/cause";
import type { corev1 } from "@lenj/proto/k8s";
import type { PreemptionPlan, QueuedPod, Rejection } from "@lenj/scheduler-framework";
import type { ClusterCache } from "@lenj/scheduler-framework/cache";
import type { RecordEvent } from "./event-writer.js";

export interface PreemptorPorts {
  readonly client: ApiClient;
  readonly cache: ClusterCache;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly recordEvent: RecordEvent;
  /** Takes the node from a pod that is not bound yet. False: the pod has to be deleted. */
  readonly cancelBinding: (pod: corev1.Pod) => boolean;
  /** The pod is worth another try: its victims are gone, one of them stays, or its room went to another. */
  readonly onSettled: (key: string, hasFailed: boolean) => void;
}

interface Eviction {
  /** Uids by name, of those that the cache still has. */
  readonly victims: Map<string, string | undefined>;
  isBeingWritten: boolean;
}

const PREEMPTED = "PreemptionByScheduler";

export const timestamp = (wallMs: number): string => new Date(wallMs).toISOString().replace(/\.\d+Z$/, "Z");

export class Preemptor {
  readonly #ports: PreemptorPorts;
  readonly #tasks = new TaskGroup();
  /** By the name of the pod that gets the room. */
  readonly #evictions = new Map<string, Eviction>();

  constructor(ports: PreemptorPorts) {
    this.#ports = ports;
  }

  /** Victims of an earlier try may still be on their way out, or have yet to hear of it. */
  isUnderWay(pod: corev1.Pod, rejections: ReadonlyMap<string, Rejection>): boolean {
    const eviction = this.#evictions.get(objectName(pod));
    if (eviction?.isBeingWritten === true) return true;
    const nominated = this.#ports.cache.nominatedNode(objectName(pod));
    // A node that changed so that it would not take the pod any more is not worth the wait.
    if (nominated === undefined || rejections.get(nominated)?.isResolvable === false) return false;
    if (eviction !== undefined) return true;
    return this.#ports.cache
      .podsOfNode(nominated)
      .some((other) => isBeingPreempted(other) && (other.spec?.priority ?? 0) < (pod.spec?.priority ?? 0));
  }

  isEvictingFor(key: string): boolean {
    return this.#evictions.has(key);
  }

  /** The room is the pod's at once; nobody waits for the rest. */
  preempt({ pod, causes = [] }: QueuedPod, plan: PreemptionPlan): void {
    const key = objectName(pod);
    const cause = { revisions: causes, because: `preempted by pod ${key}` };
    this.#ports.cache.nominate(pod, plan.node);
    const eviction = { victims: new Map(plan.victims.map((victim) => [objectName(victim), victim.metadata?.uid])), isBeingWritten: true };
    this.#evictions.set(key, eviction);
    this.#tasks.run(`preempt for ${key}`, async () => {
      // As upstream, a pod that evicts nobody takes no nomination away.
      if (plan.victims.some(({ metadata }) => metadata?.deletionTimestamp === undefined)) await this.#releaseLesser(pod, plan.node);
      const areGoing = await Promise.all(plan.victims.map((victim) => this.#evict(pod, plan.node, victim, cause)));
      eviction.isBeingWritten = false;
      if (eviction.victims.size === 0 || areGoing.includes(false)) this.#settle(key, eviction, areGoing.includes(false));
    });
  }

  /** A pod is gone: that may have been the last one that somebody waits for. */
  onPodGone(gone: corev1.Pod): void {
    const name = objectName(gone);
    for (const [key, eviction] of this.#evictions) {
      if (!eviction.victims.has(name) || eviction.victims.get(name) !== gone.metadata?.uid) continue;
      eviction.victims.delete(name);
      if (eviction.victims.size === 0 && !eviction.isBeingWritten) this.#settle(key, eviction);
    }
  }

  close(): Promise<void> {
    return this.#tasks.close();
  }

  #settle(key: string, eviction: Eviction | undefined = this.#evictions.get(key), hasFailed = false): void {
    if (eviction !== undefined && this.#evictions.get(key) === eviction) this.#evictions.delete(key);
    this.#ports.onSettled(key, hasFailed);
  }

  /** False: the victim stays, for now at least. */
  async #evict(pod: corev1.Pod, node: string, victim: corev1.Pod, cause: WriteCause): Promise<boolean> {
    const { client, recordEvent, logger } = this.#ports;
    const { namespace = "", name = "", uid, deletionTimestamp } = victim.metadata ?? {};
    if (deletionTimestamp !== undefined) return true;
    const schedulerName = pod.spec?.schedulerName ?? "default-scheduler";
    const note = `Preempted by pod ${pod.metadata?.uid} on node ${node}`;
    if (this.#ports.cancelBinding(victim)) {
      recordEvent(victim, "Preempted", `${note} (in kube-scheduler memory).`, pod);
      return true;
    }
    try {
      await this.#markPreempted(victim, schedulerName, cause);
      await client.delete(resources.pods, { namespace, name }, { cause, ...(uid !== undefined && { preconditions: { uid } }) });
    } catch (error) {
      // Gone, or another of its name by now.
      if (isNotFound(error) || isOutdatedWrite(error)) return true;
      logger.warn("Failed to preempt pod", { victim: objectName(victim), error: (error as Error).message });
      return false;
    }
    recordEvent(victim, "Preempted", note, pod);
    logger.info("Preempted pod", { pod: objectName(pod), victim: objectName(victim), node });
    return true;
  }

  /** Says in the pod's status why it goes, for its owner. */
  async #markPreempted(victim: corev1.Pod, schedulerName: string, cause: WriteCause): Promise<void> {
    const { client, clock } = this.#ports;
    const { namespace = "", name = "", uid } = victim.metadata ?? {};
    const condition: corev1.PodCondition = {
      type: "DisruptionTarget",
      status: "True",
      reason: PREEMPTED,
      ...defined({ observedGeneration: victim.metadata?.generation }),
      message: `${schedulerName}: preempting to accommodate a higher priority pod`,
      lastTransitionTime: timestamp(clock.wallMs()),
    };
    const body = { metadata: { uid }, status: { conditions: [condition] } };
    await client.patch(resources.pods, { namespace, name }, { type: "strategic", body }, { subresource: "status", cause });
  }

  /** Less important pods that waited for this node look for another. */
  async #releaseLesser(pod: corev1.Pod, node: string): Promise<void> {
    const { client, logger } = this.#ports;
    for (const lesser of this.#ports.cache.dropNominations(node, pod.spec?.priority ?? 0)) {
      this.#settle(objectName(lesser));
      const { namespace = "", name = "" } = lesser.metadata ?? {};
      const body = { status: { nominatedNodeName: null } };
      try {
        await client.patch(resources.pods, { namespace, name }, { type: "merge", body }, { subresource: "status" });
      } catch (error) {
        if (!isNotFound(error)) logger.warn("Failed to clear nominated node", { pod: objectName(lesser), error: (error as Error).message });
      }
    }
  }
}

function isBeingPreempted({ metadata, status }: corev1.Pod): boolean {
  const condition = status?.conditions?.find(({ type }) => type === "DisruptionTarget");
  return metadata?.deletionTimestamp !== undefined && condition?.status === "True" && condition.reason === PREEMPTED;
}
