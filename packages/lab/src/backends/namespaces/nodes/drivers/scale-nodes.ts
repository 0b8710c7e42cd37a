// More or fewer nodes for a lab that runs. Those that go are emptied first, as `kubectl drain` does.

import { type Clock, delay } from "@lenj/base";
import { type ApiClient, isApiError, isNotFound, type KubeObject, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { LabStatus } from "../../../../api/control.js";
import { updateLab } from "../../../../state/drivers/lab-state.js";
import { ensureCredentials } from "../../../../state/drivers/pki.js";
import { isReady } from "../../../../status/problems.js";
import { StartWatch } from "../../../../status/start-problems.js";
import { plural } from "../../../../text/plural.js";
import { nodeAddress, ordinals, podCIDROf } from "../../../../topology/addresses.js";
import { nodeName, nodesMax } from "../../../../topology/nodes.js";
import type { LabSupervisor } from "../../../supervision/drivers/lab-supervisor.js";
import { checkMountSource } from "./node-mounts.js";

const pollMs = 250;
/** A node that is not empty after so long stays. */
const drainMsMax = 5 * 60_000;
const readyPollMs = 500;

export interface ScaleOptions {
  readonly supervisor: LabSupervisor;
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly status: () => Promise<LabStatus>;
}

/** Resolves when the lab has `count` nodes, all Ready. Throws Error when a pod cannot leave; its node is usable again then. */
export async function scaleNodes({ supervisor, client, clock, status }: ScaleOptions, count: number): Promise<string> {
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
    for (const mount of config.mounts ?? []) checkMountSource(mount);
    await ensureCredentials(next, paths, clock.wallMs());
    updateLab(paths, { nodes: count });
    await supervisor.setNodes({ nodes: count });
    await untilReady(status, clock, changed.map(nodeName));
    for (const n of changed) {
      const { spec } = await client.get<corev1.Node>(resources.nodes, { name: nodeName(n) });
      await supervisor.routePods(spec?.podCIDRs ?? [], nodeAddress(n));
    }
  }
  return `has ${plural(count, "node")}`;
}

/** Waits as `lenj up` does, but for these nodes only. */
async function untilReady(read: ScaleOptions["status"], clock: Clock, names: readonly string[]): Promise<void> {
  const watch = new StartWatch();
  const isOwn = (name: string): boolean => names.includes(name.split("/")[0] ?? "");
  while (names.length > 0) {
    const { processes, nodes, conditions = [], ...rest } = await read();
    const status: LabStatus = {
      ...rest,
      processes: processes.filter(({ name }) => isOwn(name)),
      nodes: nodes.filter(({ name }) => isOwn(name)),
      conditions: conditions.filter(({ subject }) => isOwn(subject)),
    };
    if (isReady(status)) return;
    const reason = watch.onStatus(status, clock.monotonicMs());
    if (reason !== undefined) throw new Error(`The new nodes have started, but are not ready: ${reason}`);
    await delay(clock, readyPollMs);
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
