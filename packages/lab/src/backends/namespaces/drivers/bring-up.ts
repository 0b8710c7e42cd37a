// From started processes to a cluster that is Ready: waits for each part, writes what the lab itself adds to the cluster.

import { connect } from "node:net";
import type { Clock } from "@lenj/base";
import { delay, FastClock } from "@lenj/base";
import { type ApiClient, resources } from "@lenj/client";
import { groupLabel } from "@lenj/node-autoscaler/groups";
import type { coordinationv1, corev1 } from "@lenj/proto/k8s";
import type { ProgressEvent } from "../../../api/control.js";
import { recordRevision } from "../../../state/drivers/store-revision.js";
import { readPage } from "../../../status/drivers/read-page.js";
import { parseStoreStatus, type StoreStatus } from "../../../status/store-status.js";
import { plural } from "../../../text/plural.js";
import { chaosMeshAddress, chaosMeshPorts, ordinals, storeAddress, storePorts } from "../../../topology/addresses.js";
import { clusterObjects } from "../../../topology/cluster-objects.js";
import type { LabConfig } from "../../../topology/config.js";
import { ingressObjects } from "../../../topology/ingress-objects.js";
import { nodesOf } from "../../../topology/nodes.js";
import { announceLocalRegistry } from "../../drivers/announce-registry.js";
import { ensureObject } from "../../drivers/ensure-object.js";
import type { LabSupervisor } from "../../supervision/drivers/lab-supervisor.js";

const pollMs = 50;
/** Metrics are costly for a replica that is starting. The first response of the API server ends this wait early. */
const storePollMs = 3_000;
const kubeletPort = 10_250;
const answerMsMax = 1_000;
/** A replica that died so often in a row is not waited for. */
const deathsOfHopeless = 2;

/** The steps of a start, replayed to whoever asks and followed until the end. */
export class Progress {
  readonly #events: ProgressEvent[] = [];
  #wake: (() => void)[] = [];
  readonly #startedMs: number;

  constructor(readonly clock: Clock) {
    this.#startedMs = clock.monotonicMs();
  }

  step(text: string): void {
    this.#add({ type: "step", text, elapsedMs: this.elapsedMs() });
  }

  ready(): void {
    this.#add({ type: "ready", elapsedMs: this.elapsedMs() });
  }

  failed(error: string): void {
    this.#add({ type: "failed", error });
  }

  get phase(): "starting" | "ready" | "failed" {
    const last = this.#events.at(-1)?.type;
    return last === "ready" || last === "failed" ? last : "starting";
  }

  async *follow(): AsyncIterable<ProgressEvent> {
    for (let position = 0; ; position++) {
      while (position >= this.#events.length) {
        if (this.phase !== "starting") return;
        await new Promise<void>((resolve) => this.#wake.push(resolve));
      }
      yield this.#events[position] as ProgressEvent;
    }
  }

  elapsedMs(): number {
    return Math.round(this.clock.monotonicMs() - this.#startedMs);
  }

  #add(event: ProgressEvent): void {
    this.#events.push(event);
    for (const wake of this.#wake.splice(0)) wake();
  }
}

export interface BringUpOptions {
  readonly supervisor: LabSupervisor;
  readonly config: LabConfig;
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly progress: Progress;
  readonly signal: AbortSignal;
}

/** Waits until all is Ready; says each step. Never gives up by itself: what blocks is visible in the last step. */
export async function bringUp(options: BringUpOptions): Promise<void> {
  const { config, client, progress } = options;
  const serving = until(options, () =>
    succeeds(async () => {
      const { resourceVersion } = await client.list(resources.namespaces, { limit: 1, signal: options.signal });
      recordRevision(options.supervisor.paths, Number(resourceVersion));
    }),
  );
  const { leader, count } = await until(options, async () => {
    await Promise.race([serving, delay(options.clock, storePollMs, options.signal)]);
    const stores = await readStores(config);
    const found = [...stores.entries()].find(([, { role }]) => role === "leader");
    return found === undefined ? undefined : { leader: found[0], count: stores.size };
  });
  options.supervisor.onStoreFounded();
  const all = plural(config.storeReplicas, "replica");
  progress.step(`store: ${count === config.storeReplicas ? all : `${count} of ${all} so far`}, leader ${leader}`);
  await serving;
  progress.step("api-server: serving");
  // The first releases the leases of a crashed start while the nodes come up.
  await Promise.all([controlPlaneLeads(options), ensureClusterObjects(options)]);
  progress.step(`cluster: ${config.backend === "process" ? "storage class" : "DNS service"} and roles in place`);
  const nodes = await until(options, () => readyNodes(options));
  const fakes = await until(options, () => readyFakeNodes(options));
  await routePodNetworks(options, nodes);
  // Those that a smaller group has lost are Ready by what they said last.
  const isLost = ({ metadata }: corev1.Node): boolean =>
    metadata?.labels?.[groupLabel] !== undefined && !nodesOf(config).some(({ name }) => name === metadata.name);
  const names = nodes.filter((node) => !isInFleet(node, config) && !isLost(node)).map((node) => node.metadata?.name);
  progress.step(`nodes: ${names.join(", ")}${fakes === 0 ? "" : ` and ${plural(fakes, "fake node")}`} Ready`);
  await until(options, () => controlPlaneLeads(options));
  progress.step("scheduler and controller-manager: leaders elected");
  await until(options, () => storesSettle(options));
  if (config.hasChaosMesh) progress.step(`chaos-mesh: ${await until(options, () => chaosMeshState(options))}`);
}

/** A controller that keeps crashing must not keep the lab down: the remedy may need the cluster. */
async function chaosMeshState({ supervisor }: BringUpOptions): Promise<string | undefined> {
  if ((await readPage(`http://${chaosMeshAddress}:${chaosMeshPorts.health}/readyz`)) !== undefined) return "CRDs installed";
  return supervisor.process("chaos-mesh").record.quickDeaths >= deathsOfHopeless ? "cannot start; see `lenj logs chaos-mesh`" : undefined;
}

/** Every replica follows a leader, or has shown that it will not by itself; that is then told as a problem of the lab. */
async function storesSettle({ config, supervisor }: BringUpOptions): Promise<true | undefined> {
  const stores = await readStores(config);
  const isSettled = (name: string): boolean => {
    const { phase, record } = supervisor.process(name);
    return stores.get(name)?.hasLeader === true || record.quickDeaths >= deathsOfHopeless || phase === "held" || phase === "paused";
  };
  return ordinals(config.storeReplicas).every((n) => isSettled(`store-${n}`)) ? true : undefined;
}

async function until<T>(options: BringUpOptions, probe: () => Promise<T | undefined>): Promise<T> {
  for (;;) {
    options.signal.throwIfAborted();
    const found = await probe();
    if (found !== undefined) return found;
    await delay(options.clock, pollMs, options.signal);
  }
}

async function succeeds(call: () => Promise<unknown>): Promise<true | undefined> {
  try {
    await call();
    return true;
  } catch {
    return undefined;
  }
}

/** Replicas by name, from their metrics; those that do not answer are absent. */
export async function readStores(config: LabConfig): Promise<ReadonlyMap<string, StoreStatus>> {
  const found = await Promise.all(
    ordinals(config.storeReplicas).map(async (n): Promise<[string, StoreStatus] | undefined> => {
      const metrics = await readPage(`http://${storeAddress(n)}:${storePorts.metrics}/metrics`);
      return metrics === undefined ? undefined : [`store-${n}`, parseStoreStatus(metrics)];
    }),
  );
  return new Map(found.filter((store) => store !== undefined));
}

async function ensureClusterObjects(options: BringUpOptions): Promise<void> {
  const { client, config, signal } = options;
  const writes = [...clusterObjects(), ...ingressObjects()].map((entry) => () => ensureObject(client, entry, { signal }));
  const { registry } = config.ports;
  if (registry !== undefined) writes.push(() => announceLocalRegistry(client, registry));
  await Promise.all(writes.map((write) => until(options, () => succeeds(write))));
}

export const isNodeReady = (node: corev1.Node): boolean =>
  (node.status?.conditions ?? []).some((condition) => condition.type === "Ready" && condition.status === "True");

/** The names of the selected nodes that are Ready; undefined if the api-server does not respond. */
export async function readReadyNodes(client: ApiClient, labelSelector: string): Promise<Set<string> | undefined> {
  try {
    const { items } = await client.list<corev1.Node>(resources.nodes, { labelSelector, signal: AbortSignal.timeout(2_000) });
    return new Set(items.filter(isNodeReady).map((node) => node.metadata?.name ?? ""));
  } catch {
    return undefined;
  }
}

async function readyNodes(options: BringUpOptions): Promise<corev1.Node[] | undefined> {
  try {
    const { items } = await options.client.list<corev1.Node>(resources.nodes, { signal: options.signal });
    const ready = items.filter(isNodeReady);
    const expected = nodesOf(options.config);
    if (!expected.every(({ name }) => ready.some((node) => node.metadata?.name === name))) return undefined;
    // After `down` and `up` the cluster takes nodes for Ready, by what they said last, before their kubelets are there.
    const answers = await Promise.all(expected.map(({ address }) => isListening(address, kubeletPort)));
    return answers.every(Boolean) ? ready : undefined;
  } catch {
    return undefined;
  }
}

function isListening(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: answerMsMax });
    const end = (isThere: boolean): void => {
      socket.destroy();
      resolve(isThere);
    };
    socket.once("connect", () => end(true)).once("timeout", () => end(false));
    socket.once("error", () => end(false));
  });
}

/** Of `--fake-nodes` or a group. The numbered nodes of a process lab are fake too, but each is a host of its own. */
const isInFleet = ({ metadata }: corev1.Node, config: LabConfig): boolean =>
  metadata?.labels?.["lenj.dev/pretend"] === "true" && !nodesOf(config).some(({ name }) => name === metadata.name);

/** How many there are, once that is all of them. A list of a thousand nodes is not asked for all the time. */
async function readyFakeNodes({ client, clock, config, signal }: BringUpOptions): Promise<number | undefined> {
  const { pretendNodes: expected = 0 } = config;
  if (expected === 0) return 0;
  await delay(clock, 500, signal);
  try {
    const { items } = await client.list<corev1.Node>(resources.nodes, { labelSelector: "lenj.dev/pretend=true", signal });
    return items.filter((node) => isNodeReady(node) && isInFleet(node, config)).length >= expected ? expected : undefined;
  } catch {
    return undefined;
  }
}

async function routePodNetworks(options: BringUpOptions, nodes: readonly corev1.Node[]): Promise<void> {
  for (const { name, address } of nodesOf(options.config)) {
    const podCIDRs = nodes.find((node) => node.metadata?.name === name)?.spec?.podCIDRs ?? [];
    await options.supervisor.routePods(podCIDRs, address);
  }
}

/** Only a lease that was renewed during this start shows a leader. The holder of an older one is gone, so it is released at once. */
async function controlPlaneLeads({ client, clock, config, progress, signal }: BringUpOptions): Promise<true | undefined> {
  const clusterClock = config.clock === undefined ? clock : new FastClock(clock, config.clock);
  const startedMs = clusterClock.wallMs() - progress.elapsedMs() * (config.clock?.rate ?? 1);
  const leads = async (name: string): Promise<boolean> => {
    const lease = await client.get<coordinationv1.Lease>(resources.leases, { namespace: "kube-system", name }, { signal });
    if ((lease.spec?.holderIdentity ?? "") === "") return false;
    if (Date.parse(lease.spec?.renewTime ?? "") >= startedMs) return true;
    await client.update(resources.leases, { ...lease, spec: { ...lease.spec, holderIdentity: "" } }, { signal });
    return false;
  };
  const found = await Promise.all(["kube-scheduler", "kube-controller-manager"].map((name) => leads(name).catch(() => false)));
  return found.every(Boolean) ? true : undefined;
}
