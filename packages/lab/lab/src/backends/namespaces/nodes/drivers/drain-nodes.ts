// Empties nodes, as `kubectl drain` does. A drain that does not finish leaves its nodes as schedulable as they were.
import { type Clock, coded, delay, ignoring, messageOf } from "@lenj/base";
import { type ApiClient, isApiError, isNotFound, type KubeObject, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { NewEvent } from "../../../../api/lab-client.js";

const pollMs = 250;
/** Without a pod that leaves. One that terminates may have a long grace period. */
const stallMsMax = { refused: 2 * 60_000, terminating: 5 * 60_000 };
const reportAfterMs = 3_000;

export interface DrainOptions {
  readonly client: ApiClient;
  readonly clock: Clock;
  /** Gets what the drain of a node waits for, whenever that changes. */
  readonly report: (event: NewEvent) => void;
  readonly signal: AbortSignal;
}

/** Throws Error if a pod cannot leave, if a node is uncordoned meanwhile, or if `signal` aborts. */
export async function drainNodes(names: readonly string[], options: DrainOptions): Promise<void> {
  const { client, report, signal } = options;
  const cordon = (name: string, unschedulable: boolean): Promise<unknown> =>
    client.patch(resources.nodes, { name }, { type: "merge", body: { spec: { unschedulable } } }).catch(ignoring(isNotFound));
  const cordoned: string[] = [];
  try {
    // All first, so that no pod moves to a node that is drained next.
    for (const name of names)
      if (await isSchedulable(client, name)) {
        cordoned.push(name);
        await cordon(name, true);
      }
    for (const name of names) await drain(name, options);
  } catch (error) {
    for (const name of cordoned) await cordon(name, false);
    if (signal.aborted) for (const name of names) report({ code: "warning", subject: name, text: "stays: its drain was cancelled" });
    throw error;
  }
}

async function isSchedulable(client: ApiClient, name: string): Promise<boolean> {
  const node = await client.get<corev1.Node>(resources.nodes, { name }).catch(ignoring(isNotFound));
  return node !== undefined && node.spec?.unschedulable !== true;
}

async function drain(name: string, { client, clock, report, signal }: DrainOptions): Promise<void> {
  let [fewest, sinceMs, said] = [Number.POSITIVE_INFINITY, 0, ""];
  for (;;) {
    signal.throwIfAborted();
    if (await isSchedulable(client, name)) throw new Error(`${name} stays: it was uncordoned during its drain`);
    const { items } = await client.list<corev1.Pod>(resources.pods, { fieldSelector: `spec.nodeName=${name}` });
    const staying = items.filter(mustLeave);
    if (staying.length === 0) return;
    if (staying.length < fewest) [fewest, sinceMs] = [staying.length, clock.monotonicMs()];
    const refusals: string[] = [];
    for (const pod of staying.filter(({ metadata }) => metadata?.deletionTimestamp === undefined))
      refusals.push(...(await evict(client, pod)));
    const reason = refusals[0] ?? `the pod ${keyOf(staying[0])} is terminating`;
    const stalledMs = clock.monotonicMs() - sinceMs;
    if (stalledMs > stallMsMax[refusals.length > 0 ? "refused" : "terminating"])
      throw new Error(coded("drain-stalled", `Cannot drain ${name}, so no node was removed: ${reason}`));
    if (stalledMs > reportAfterMs && reason !== said) {
      said = reason;
      report({ code: "node-draining", subject: name, text: `is being drained: ${reason}` });
    }
    await delay(clock, pollMs, signal);
  }
}

const keyOf = (pod: corev1.Pod | undefined): string => `${pod?.metadata?.namespace}/${pod?.metadata?.name}`;

/** What a DaemonSet or the node itself makes is bound to the node and goes with it. */
const mustLeave = ({ metadata, status }: corev1.Pod): boolean =>
  !["Succeeded", "Failed"].includes(status?.phase ?? "") &&
  metadata?.annotations?.["kubernetes.io/config.mirror"] === undefined &&
  metadata?.ownerReferences?.some(({ kind, controller }) => controller === true && kind === "DaemonSet") !== true;

/** Returns why the pod stays for now, if it does. */
async function evict(client: ApiClient, pod: corev1.Pod): Promise<string[]> {
  const [namespace, name] = [pod.metadata?.namespace ?? "", pod.metadata?.name ?? ""];
  const eviction: KubeObject = { apiVersion: "policy/v1", kind: "Eviction", metadata: { namespace, name } };
  try {
    await client.create(resources.pods, eviction, { namespace, name, subresource: "eviction" }).catch(ignoring(isNotFound));
    return [];
  } catch (error) {
    // A budget that allows none now may do so in a moment.
    if (!isApiError(error) || error.code !== 429) throw error;
    return [`the pod ${keyOf(pod)} cannot be evicted: ${error.status.details?.causes?.[0]?.message ?? messageOf(error)}`];
  }
}
