// More or fewer nodes for a lab that runs. Those that go are emptied first, as `kubectl drain` does.

import { type Clock, delay } from "@lenj/base";
import { type ApiClient, isApiError, isNotFound, type KubeObject, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { updateLab } from "../../../../state/drivers/lab-state.js";
import { ensureCredentials } from "../../../../state/drivers/pki.js";
import { plural } from "../../../../text/plural.js";
import { nodeAddress, ordinals, podCIDROf } from "../../../../topology/addresses.js";
import { nodeName } from "../../../../topology/nodes.js";
import type { LabSupervisor } from "../../../supervision/drivers/lab-supervisor.js";
import { isNodeReady } from "../../drivers/bring-up.js";

const pollMs = 250;
/** A node that is not empty after so long stays. */
const drainMsMax = 5 * 60_000;
const readyMsMax = 5 * 60_000;
export const nodesMax = 250;

export interface ScaleOptions {
  readonly supervisor: LabSupervisor;
  readonly client: ApiClient;
  readonly clock: Clock;
}

/** Resolves when the lab has `count` nodes, all Ready. Throws Error when a pod cannot leave; its node is usable again then. */
export async function scaleNodes({ supervisor, client, clock }: ScaleOptions, count: number): Promise<string> {
  const { config, paths } = supervisor;
  if (!Number.isInteger(count) || count < 1 || count > nodesMax)
    throw new Error(`Cannot have ${count} nodes: must be from 1 to ${nodesMax}`);
  const next = { ...config, nodes: count };
  if (podCIDROf(next) !== podCIDROf(config)) throw new Error(`Cannot have ${count} nodes while the lab runs: its pods need more addresses`);
  const changed = ordinals(Math.max(count, config.nodes)).slice(Math.min(count, config.nodes));
  if (count < config.nodes) {
    for (const n of changed.reverse()) await drain(client, clock, nodeName(n));
    await supervisor.setNodes({ nodes: count });
    updateLab(paths, { nodes: count });
    for (const n of changed) await client.delete(resources.nodes, { name: nodeName(n) }).catch(unlessGone);
  } else {
    await ensureCredentials(next, paths, clock.wallMs());
    updateLab(paths, { nodes: count });
    await supervisor.setNodes({ nodes: count });
    for (const n of changed) {
      await supervisor.routePods(await untilReady(client, clock, nodeName(n)), nodeAddress(n));
    }
  }
  return `has ${plural(count, "node")}`;
}

/** Resolves with the ranges of its pods. */
async function untilReady(client: ApiClient, clock: Clock, name: string): Promise<readonly string[]> {
  const deadlineMs = clock.monotonicMs() + readyMsMax;
  for (;;) {
    const node = await client.get<corev1.Node>(resources.nodes, { name }).catch(() => undefined);
    if (node !== undefined && isNodeReady(node) && node.spec?.podCIDRs !== undefined) return node.spec.podCIDRs;
    if (clock.monotonicMs() > deadlineMs) throw new Error(`${name} started, but is not Ready: \`lenj logs ${name}/kubelet\` says why`);
    await delay(clock, pollMs);
  }
}

async function drain(client: ApiClient, clock: Clock, name: string): Promise<void> {
  const cordon = (unschedulable: boolean): Promise<unknown> =>
    client.patch(resources.nodes, { name }, { type: "merge", body: { spec: { unschedulable } } }).catch(unlessGone);
  await cordon(true);
  const deadlineMs = clock.monotonicMs() + drainMsMax;
  for (;;) {
    const { items } = await client.list<corev1.Pod>(resources.pods, { fieldSelector: `spec.nodeName=${name}` });
    const staying = items.filter(mustLeave);
    if (staying.length === 0) return;
    if (clock.monotonicMs() > deadlineMs) {
      await cordon(false);
      throw new Error(
        `${name} stays: ${staying.map(({ metadata }) => `${metadata?.namespace}/${metadata?.name}`).join(", ")} could not leave it`,
      );
    }
    for (const pod of staying.filter(({ metadata }) => metadata?.deletionTimestamp === undefined)) await evict(client, pod);
    await delay(clock, pollMs);
  }
}

/** What a DaemonSet or the node itself makes is bound to the node and goes with it. */
const mustLeave = ({ metadata, status }: corev1.Pod): boolean =>
  !["Succeeded", "Failed"].includes(status?.phase ?? "") &&
  metadata?.annotations?.["kubernetes.io/config.mirror"] === undefined &&
  metadata?.ownerReferences?.some(({ kind, controller }) => controller === true && kind === "DaemonSet") !== true;

async function evict(client: ApiClient, { metadata }: corev1.Pod): Promise<void> {
  const [namespace, name] = [metadata?.namespace ?? "", metadata?.name ?? ""];
  const eviction: KubeObject = { apiVersion: "policy/v1", kind: "Eviction", metadata: { namespace, name } };
  try {
    await client.create(resources.pods, eviction, { namespace, name, subresource: "eviction" });
  } catch (error) {
    // A budget that allows none now may do so in a moment.
    if (!isApiError(error) || ![404, 429].includes(error.code)) throw error;
  }
}

function unlessGone(error: unknown): void {
  if (!isNotFound(error)) throw error;
}
