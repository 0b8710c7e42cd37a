// Registers the Node object, updates its status and renews its Lease.
//
// Owns:  node registration, node status, the node's Lease.
// Y1. The Lease is renewed every quarter of its duration whatever the node's state: it says the kubelet lives.
// Y2. The status is computed every --node-status-update-frequency, and written if it changed or five minutes have passed.
// Source: pkg/kubelet/kubelet_node_status.go, k8s.io/component-helpers/apimachinery/lease.

import { formatMicroTime, formatTime } from "@lenj/apimachinery";
import { type Clock, ignoring, type Logger, Notifier, pause, type TaskGroup } from "@lenj/base";
import { type ApiClient, type EventRecorder, isAlreadyExists, isConflict, isNotFound, resources } from "@lenj/client";
import type { coordinationv1, corev1 } from "@lenj/proto/k8s";
import { isDefaultLabel } from "./core/default-labels.js";
import {
  conditionEvents,
  hasNewResources,
  isSameStatus,
  type NodeFacts,
  type NodeHealth,
  nodeLabels,
  nodeStatus,
  statusPatch,
} from "./core/node-status.js";

export interface NodeReporterOptions {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly recorder: EventRecorder;
  readonly nodeName: string;
  readonly facts: () => NodeFacts;
  readonly health: () => NodeHealth;
  /** Until then, a node that an earlier kubelet left Ready keeps its status. */
  readonly isHealthKnown: () => boolean;
  readonly labels: Readonly<Record<string, string>>;
  readonly taints: readonly corev1.Taint[];
  readonly unschedulable: boolean;
  readonly registerNode: boolean;
  readonly statusIntervalMs: number;
  readonly statusReportMs: number;
  readonly leaseSeconds: number;
}

const attachAnnotation = "volumes.kubernetes.io/controller-managed-attach-detach";
const leaseNamespace = "kube-node-lease";
const readinessOf = ({ status }: corev1.Node): string | undefined => status?.conditions?.find(({ type }) => type === "Ready")?.status;
const registerRetryMs = 1_000;
const registerRetryMaxMs = 7_000;

export class NodeReporter {
  #node: corev1.Node | undefined;
  #reportedAtMs = Number.NEGATIVE_INFINITY;
  /** From finding or registering the node until its labels are written, so that a failed write is retried. */
  #areLabelsDue = false;
  #isUnschedulable = false;
  readonly #changed = new Notifier();

  constructor(readonly options: NodeReporterOptions) {}

  start(tasks: TaskGroup): void {
    this.#record("Normal", "Starting", "Starting kubelet.");
    tasks.run("node status", (signal) => this.#statusLoop(signal));
    tasks.run("node lease", (signal) => this.#leaseLoop(signal));
  }

  get reference(): corev1.ObjectReference {
    const { nodeName } = this.options;
    // Upstream's kubelet uses the name as the UID of node references, and `kubectl describe node` looks for that.
    return { kind: "Node", apiVersion: "v1", name: nodeName, uid: nodeName };
  }

  get node(): corev1.Node | undefined {
    return this.#node;
  }

  /** The node as the api-server shows it now. */
  onNode(node: corev1.Node | undefined): void {
    this.#node = node;
    // Deleted under a living kubelet: it registers again. Taken for dead by the node controller, which alone says Unknown: it says that it lives.
    if (node === undefined || readinessOf(node) === "Unknown" || hasNewResources(node.status ?? {})) this.wake();
    else if ((node.spec?.unschedulable === true) !== this.#isUnschedulable) this.wake();
  }

  /** Syncs the status now. */
  wake(): void {
    this.#changed.notify();
  }

  async #statusLoop(signal: AbortSignal): Promise<void> {
    const { clock, logger, statusIntervalMs } = this.options;
    let retryMs = registerRetryMs;
    while (!signal.aborted) {
      let waitMs = statusIntervalMs;
      try {
        await this.#sync(signal);
        retryMs = registerRetryMs;
      } catch (error) {
        if (signal.aborted) return;
        logger.warn("Updating the node failed, will retry", { node: this.options.nodeName, error: (error as Error).message });
        waitMs = Math.min(retryMs, statusIntervalMs);
        retryMs = Math.min(retryMs * 2, registerRetryMaxMs);
      }
      await this.#changed.wait(clock, waitMs, signal);
    }
  }

  async #sync(signal: AbortSignal): Promise<void> {
    const { client, nodeName, registerNode } = this.options;
    if (this.#node === undefined) {
      this.#node = await client.get<corev1.Node>(resources.nodes, { name: nodeName }, { signal }).catch(ignoring(isNotFound));
      if (this.#node === undefined && registerNode) this.#node = await this.#register(signal);
      if (this.#node === undefined) throw new Error(`node ${JSON.stringify(nodeName)} not found`);
      this.#areLabelsDue = true;
    }
    const isUnschedulable = this.#node.spec?.unschedulable === true;
    if (isUnschedulable !== this.#isUnschedulable) this.#recordChanges([isUnschedulable ? "NodeNotSchedulable" : "NodeSchedulable"]);
    this.#isUnschedulable = isUnschedulable;
    await this.#reportStatus(this.#node, signal);
    if (this.#node !== undefined) await this.#reconcileLabels(this.#node, signal);
    this.#areLabelsDue = false;
  }

  async #register(signal: AbortSignal): Promise<corev1.Node> {
    const { client, clock, logger, nodeName, labels, taints, unschedulable } = this.options;
    const facts = this.options.facts();
    const status = nodeStatus(facts, this.options.health(), {}, formatTime(clock.wallMs()));
    const node: corev1.Node = {
      apiVersion: "v1",
      kind: "Node",
      metadata: {
        name: nodeName,
        labels: { ...nodeLabels(facts), ...labels },
        annotations: { [attachAnnotation]: "true" },
      },
      spec: {
        ...(taints.length > 0 || unschedulable
          ? { taints: [...taints, ...(unschedulable ? [{ key: "node.kubernetes.io/unschedulable", effect: "NoSchedule" as const }] : [])] }
          : {}),
        ...(unschedulable ? { unschedulable: true } : {}),
      },
      status,
    };
    try {
      const created = await client.create<corev1.Node>(resources.nodes, node, { signal });
      if (created.status?.conditions !== undefined) this.#reportedAtMs = clock.monotonicMs();
      logger.info("Registered node", { node: nodeName });
      this.#recordChanges(conditionEvents([], created.status?.conditions ?? []).filter((reason) => reason !== "NodeNotReady"));
      return created;
    } catch (error) {
      if (!isAlreadyExists(error)) throw error;
      return client.get<corev1.Node>(resources.nodes, { name: nodeName }, { signal });
    }
  }

  // Only the labels of the operating system and the architecture are restored at any time.
  async #reconcileLabels(node: corev1.Node, signal: AbortSignal): Promise<void> {
    const wanted = Object.entries({ ...nodeLabels(this.options.facts()), ...this.options.labels }).filter(
      ([key]) => (this.#areLabelsDue && isDefaultLabel(key)) || key === "kubernetes.io/os" || key === "kubernetes.io/arch",
    );
    const missing = Object.fromEntries(wanted.filter(([key, value]) => node.metadata?.labels?.[key] !== value));
    const lacksAnnotation = this.#areLabelsDue && node.metadata?.annotations?.[attachAnnotation] !== "true";
    if (Object.keys(missing).length === 0 && !lacksAnnotation) return;
    this.#node = await this.options.client.patch<corev1.Node>(
      resources.nodes,
      { name: this.options.nodeName },
      {
        type: "strategic",
        body: { metadata: { labels: missing, ...(lacksAnnotation && { annotations: { [attachAnnotation]: "true" } }) } },
      },
      { signal },
    );
  }

  async #reportStatus(node: corev1.Node, signal: AbortSignal): Promise<void> {
    const { client, clock, nodeName, statusReportMs } = this.options;
    if (readinessOf(node) === "True" && !this.options.isHealthKnown()) return;
    const before = node.status ?? {};
    const status = nodeStatus(this.options.facts(), this.options.health(), before, formatTime(clock.wallMs()));
    const ownConditions = (before.conditions ?? []).filter((condition) =>
      (status.conditions ?? []).some((own) => own.type === condition.type),
    );
    const due = clock.monotonicMs() - this.#reportedAtMs >= statusReportMs;
    if (!due && isSameStatus({ ...before, conditions: ownConditions }, status)) return;
    try {
      this.#node = await client.patch<corev1.Node>(
        resources.nodes,
        { name: nodeName },
        { type: "strategic", body: { status: statusPatch(this.options.facts(), status, before) } },
        { subresource: "status", signal },
      );
    } catch (error) {
      if (isNotFound(error)) this.#node = undefined;
      throw error;
    }
    this.#reportedAtMs = clock.monotonicMs();
    const bootID = status.nodeInfo?.bootID;
    if ((before.nodeInfo?.bootID || bootID) !== bootID)
      this.#record("Warning", "Rebooted", `Node ${nodeName} has been rebooted, boot id: ${bootID}`);
    this.#recordChanges(conditionEvents(before.conditions ?? [], status.conditions ?? []));
  }

  #recordChanges(reasons: readonly string[]): void {
    for (const reason of reasons) this.#record("Normal", reason, `Node ${this.options.nodeName} status is now: ${reason}`);
  }

  async #leaseLoop(signal: AbortSignal): Promise<void> {
    const { clock, logger, leaseSeconds } = this.options;
    let lease: coordinationv1.Lease | undefined;
    while (!signal.aborted) {
      let waitMs = (leaseSeconds * 1000) / 4;
      try {
        lease = await this.#renew(lease, signal);
      } catch (error) {
        if (signal.aborted) return;
        lease = undefined;
        logger.debug("Renewing the node lease failed, will retry", { error: (error as Error).message });
        waitMs = 1_000;
      }
      await pause(clock, waitMs, signal);
    }
  }

  async #renew(known: coordinationv1.Lease | undefined, signal: AbortSignal): Promise<coordinationv1.Lease> {
    const { client, clock, nodeName, leaseSeconds } = this.options;
    const spec = { holderIdentity: nodeName, leaseDurationSeconds: leaseSeconds, renewTime: formatMicroTime(clock.wallMs()) };
    const uid = this.#node?.metadata?.uid;
    const owner = uid === undefined ? {} : { ownerReferences: [{ apiVersion: "v1", kind: "Node", name: nodeName, uid }] };
    const current =
      known ??
      (await client
        .get<coordinationv1.Lease>(resources.leases, { namespace: leaseNamespace, name: nodeName }, { signal })
        .catch(ignoring(isNotFound)));
    if (current === undefined) {
      const lease = {
        apiVersion: "coordination.k8s.io/v1",
        kind: "Lease",
        metadata: { name: nodeName, namespace: leaseNamespace, ...owner },
        spec,
      };
      return client.create<coordinationv1.Lease>(resources.leases, lease, { signal });
    }
    const renewed = {
      ...current,
      metadata: { ...current.metadata, ...((current.metadata?.ownerReferences ?? []).length === 0 ? owner : {}) },
      spec: { ...current.spec, ...spec },
    };
    try {
      return await client.update<coordinationv1.Lease>(resources.leases, renewed, { signal });
    } catch (error) {
      if (!isConflict(error) || known === undefined) throw error;
      return this.#renew(undefined, signal);
    }
  }

  #record(type: "Normal" | "Warning", reason: string, message: string): void {
    this.options.recorder.event(this.reference, type, reason, message);
  }
}
