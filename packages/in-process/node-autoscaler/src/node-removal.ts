// Empties a node as `kubectl drain` does, so that it can go: budgets are kept, and a node that cannot be emptied stays.
import type { Clock, Logger } from "@lenj/base";
import { type ApiClient, type EventRecorder, isConflict, isNotFound, isTooManyRequests, referenceTo, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { isExpendable, isNodeLocal, mustMove } from "./core/pod-rules.js";

/** Its value is when the removal began, in seconds since 1970. */
const leavingTaint = "ToBeDeletedByClusterAutoscaler";
/** A node whose pods have not left by then is open again. */
const drainSecondsMax = 600;

export interface NodeRemovalOptions {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly recorder: EventRecorder;
}

const leavingSince = ({ spec }: corev1.Node): string | undefined => spec?.taints?.find(({ key }) => key === leavingTaint)?.value;
export const isLeaving = (node: corev1.Node): boolean => leavingSince(node) !== undefined;

export class NodeRemoval {
  constructor(readonly options: NodeRemovalOptions) {}

  async begin(node: corev1.Node, signal: AbortSignal): Promise<void> {
    const value = String(Math.floor(this.options.clock.wallMs() / 1_000));
    if (await this.#setTaints(node, [...(node.spec?.taints ?? []), { key: leavingTaint, value, effect: "NoSchedule" }], signal))
      this.#say(node, "ScaleDown", "marked the node as toBeDeleted/unschedulable");
  }

  /** True when the node is empty. */
  async goOn(node: corev1.Node, pods: readonly corev1.Pod[], signal: AbortSignal): Promise<boolean> {
    const left = pods.filter((pod) => mustMove(pod, this.options.clock.wallMs()));
    if (left.length === 0) {
      // Expendable pods are not waited for. Their eviction only lets their controllers replace them sooner.
      for (const pod of pods) if (isExpendable(pod) && !isNodeLocal(pod)) await this.#evict(pod, signal);
      return true;
    }
    if (this.options.clock.wallMs() / 1_000 - Number(leavingSince(node)) > drainSecondsMax) {
      const others = (node.spec?.taints ?? []).filter(({ key }) => key !== leavingTaint);
      await this.#setTaints(node, others, signal);
      this.#say(node, "ScaleDownFailed", `failed to drain the node, aborting ScaleDown: ${left.length} pods are left`);
      return false;
    }
    for (const pod of left) if (pod.metadata?.deletionTimestamp === undefined) await this.#evict(pod, signal);
    return false;
  }

  /** Of a node that does not run any more. */
  async forget(name: string, signal: AbortSignal): Promise<void> {
    await this.options.client.delete(resources.nodes, { name }, { signal }).catch(unless(isNotFound));
  }

  async #evict(pod: corev1.Pod, signal: AbortSignal): Promise<void> {
    const { namespace = "", name = "" } = pod.metadata ?? {};
    const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { namespace, name } };
    try {
      await this.options.client.create(resources.pods, eviction, { namespace, name, subresource: "eviction", signal });
      const about = referenceTo(pod, { apiVersion: "v1", kind: "Pod" });
      this.options.recorder.event(about, "Normal", "ScaleDown", "deleting pod for node scale down");
    } catch (error) {
      // A budget has no room now: it is asked again.
      if (!isTooManyRequests(error) && !isNotFound(error)) throw error;
    }
  }

  /** False: the node changed meanwhile; the next look sees it. */
  async #setTaints({ metadata }: corev1.Node, taints: readonly corev1.Taint[], signal: AbortSignal): Promise<boolean> {
    const body = { metadata: { resourceVersion: metadata?.resourceVersion }, spec: { taints } };
    try {
      await this.options.client.patch(resources.nodes, { name: metadata?.name ?? "" }, { type: "merge", body }, { signal });
      return true;
    } catch (error) {
      if (!isConflict(error) && !isNotFound(error)) throw error;
      return false;
    }
  }

  #say(node: corev1.Node, reason: string, message: string): void {
    this.options.recorder.event(referenceTo(node, { apiVersion: "v1", kind: "Node" }), "Normal", reason, message);
  }
}

const unless =
  (isExpected: (error: unknown) => boolean) =>
  (error: unknown): void => {
    if (!isExpected(error)) throw error;
  };
