// Writes decisions: what a pod needs on its node first, then the binding.
//
// BD1. A pod is bound after its volumes and devices: they are chosen or made for its node, and no other pod waits for that.
// BD2. At most BINDINGS_MAX bindings are under way: more would only wait at the api-server, until their time is up.
// BD3. What a binding that fails had taken is free again before `bind` returns.

import { type Clock, delay, type Logger, messageOf } from "@lenj/base";
import { type ApiClient, isConflict, isNotFound, objectName, resources } from "@lenj/client";
import type { WriteCause } from "@lenj/client/cause";
import { defaultEmulation, type Emulation, isGateOn } from "@lenj/component-base/emulation";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import type { NewClaim, Preparation, QueuedPod } from "@lenj/scheduler-framework";
import type { ClusterCache } from "@lenj/scheduler-framework/cache";
import { resourceClaims } from "@lenj/scheduler-framework/cache";
import { unreserveClaim, writeClaim } from "./claim-writer.js";
import type { RecordEvent } from "./event-writer.js";

const BINDINGS_MAX = 64;
/** How long a pod waits for its volumes and devices where nobody says otherwise, and how often it looks for them. */
const PREPARE_MAX_MS = 600_000;
const PREBIND_POLL_MS = 100;

export interface BinderPorts {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly cache: ClusterCache;
  readonly emulation?: Emulation | undefined;
  readonly recordEvent: RecordEvent;
  /** Called when a binding fails for a pod that still needs a node. */
  readonly onFailure: (queued: QueuedPod, message: string) => void;
}

export class Binder {
  readonly #ports: BinderPorts;
  #underWay = 0;
  /** UIDs of the pods that wait for volumes or devices, and have not been preempted. */
  readonly #waiting = new Set<string | undefined>();

  constructor(ports: BinderPorts) {
    this.#ports = ports;
  }

  /** BD2. */
  get isFull(): boolean {
    return this.#underWay >= BINDINGS_MAX;
  }

  /** Ends the binding of a pod that still waits for volumes or devices. False: it is too late for that. */
  cancel(pod: corev1.Pod): boolean {
    return this.#waiting.delete(pod.metadata?.uid);
  }

  /** `write` lets an extender bind the pod, and says whether one did. False: the pod has no node after all. */
  async bind(
    queued: QueuedPod,
    node: string,
    preparations: readonly Preparation[],
    stop: AbortSignal,
    write: (binding: corev1.Binding) => Promise<boolean>,
  ): Promise<boolean> {
    const { cache, client, logger } = this.#ports;
    const { pod, causes = [] } = queued;
    const { namespace = "", name = "", uid } = pod.metadata ?? {};
    let isBinding = false;
    try {
      if (preparations.length > 0) {
        this.#waiting.add(uid);
        if (isGateOn("NominatedNodeNameForExpectation", this.#ports.emulation ?? defaultEmulation)) await this.#announce(pod, node, stop);
        const cause = { revisions: causes, because: `pod ${name} needs it on ${node}` };
        for (const preparation of preparations)
          await this.#prepare(pod, node, preparation, stop, cause).catch((error: unknown) => {
            throw new Error(`running PreBind plugin "${preparation.plugin}": ${messageOf(error)}`, { cause: error });
          });
        if (!this.cancel(pod)) throw new Error("preempted by DefaultPreemption");
      }
      this.#underWay += 1;
      isBinding = true;
      try {
        const binding: corev1.Binding = {
          apiVersion: "v1",
          kind: "Binding",
          metadata: { name, namespace, ...(uid === undefined ? {} : { uid }) },
          target: { kind: "Node", name: node },
        };
        if (!(await write(binding))) await this.#create(binding, { revisions: causes, because: `assigned to ${node}` });
      } finally {
        this.#underWay -= 1;
      }
      return true;
    } catch (error) {
      this.cancel(pod);
      const { message, cause = error } = error as Error;
      for (const { claim } of stop.aborted || (isBinding && isConflict(cause))
        ? []
        : preparations.flatMap(({ claimWrites = [] }) => claimWrites))
        await unreserveClaim(client, claim, uid).catch((error: unknown) => logger.debug("Failed to unreserve claim", { error }));
      cache.forget(pod);
      for (const { volumes, devices } of preparations) {
        cache.volumes.giveBack(volumes);
        if (devices !== undefined) cache.devices.giveBack(devices);
      }
      const now = cache.pod(objectName(pod));
      const isSame = now?.metadata?.uid === uid;
      if (stop.aborted || (now !== undefined && !isSame && !now.spec?.nodeName)) return false;
      logger.warn("Failed to bind pod", { pod: objectName(pod), node, error: message });
      // Gone or already bound: its status is not ours to write, and the watch takes it out of the queue.
      if (!isSame || (isBinding && (isNotFound(cause) || isConflict(cause)))) this.#ports.recordEvent(pod, "FailedScheduling", message);
      else this.#ports.onFailure(queued, message);
      return false;
    }
  }

  async #create(binding: corev1.Binding, cause: WriteCause): Promise<void> {
    const { namespace = "", name = "" } = binding.metadata ?? {};
    await this.#ports.client.create(resources.pods, binding, { namespace, name, subresource: "binding", cause }).catch((error: unknown) => {
      throw new Error(`running Bind plugin "DefaultBinder": ${messageOf(error)}`, { cause: error });
    });
  }

  /** Tells node autoscalers where a pod will run while it waits for volumes or devices. The binding does not depend on it. */
  async #announce({ metadata }: corev1.Pod, nominatedNodeName: string, signal: AbortSignal): Promise<void> {
    const { client, logger } = this.#ports;
    const { namespace = "", name = "", uid } = metadata ?? {};
    const body = { metadata: { uid }, status: { nominatedNodeName } };
    await client
      .patch(resources.pods, { namespace, name }, { type: "merge", body }, { subresource: "status", signal })
      .catch((error: unknown) => logger.debug("Failed to nominate node", { pod: `${namespace}/${name}`, error: messageOf(error) }));
  }

  /** The kubelet finds the claim by the pod's status. What a failure leaves behind, the next try gives back. */
  async #makeClaim({ pod, claim, mappings, write }: NewClaim, signal: AbortSignal): Promise<void> {
    const { client } = this.#ports;
    const { namespace = "", name = "" } = pod.metadata ?? {};
    const made = await client.create<resourcev1.ResourceClaim>(resourceClaims, claim, { namespace, signal });
    await writeClaim(this.#ports, write(made), signal);
    const extendedResourceClaimStatus = { resourceClaimName: made.metadata?.name ?? "", requestMappings: mappings };
    const body = { status: { extendedResourceClaimStatus } };
    await client.patch(resources.pods, { namespace, name }, { type: "merge", body }, { subresource: "status", signal });
  }

  /** BD1. */
  async #prepare(
    pod: corev1.Pod,
    node: string,
    { writes, claimWrites, newClaim, isReady, awaitsConditions, timeoutMessage, waitMaxMs = PREPARE_MAX_MS }: Preparation,
    stop: AbortSignal,
    cause: WriteCause,
  ): Promise<void> {
    const { client, clock, cache, recordEvent } = this.#ports;
    if (newClaim !== undefined) await this.#makeClaim(newClaim, stop);
    for (const { resource, key, body } of writes) await client.patch(resource, key, { type: "merge", body }, { signal: stop, cause });
    for (const write of claimWrites ?? []) await writeClaim(this.#ports, write, stop);
    if (awaitsConditions) recordEvent(pod, "BindingConditionsPending", `waiting for binding conditions for device on node ${node}`);
    const deadlineMs = clock.monotonicMs() + waitMaxMs;
    while (this.#waiting.has(pod.metadata?.uid)) {
      const now = cache.pod(objectName(pod));
      if (isReady(cache.volumes, { hasNode: cache.hasNode(node), hasPod: now !== undefined })) return;
      // The API server will refuse its binding.
      if (now?.metadata?.uid !== pod.metadata?.uid) return;
      if (clock.monotonicMs() > deadlineMs) throw new Error(timeoutMessage);
      await delay(clock, PREBIND_POLL_MS, stop);
    }
  }
}
