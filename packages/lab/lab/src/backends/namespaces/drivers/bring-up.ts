// From started processes to a lab that is ready: waits for each part, and writes what the lab itself adds to the cluster.

import { type Clock, delay, ignoring, type Logger, messageOf, plural, pollUntil } from "@lenj/base";
import { type ApiClient, isNotFound, resources } from "@lenj/client";
import { isReady } from "@lenj/client/object-state";
import type { coordinationv1, corev1 } from "@lenj/proto/k8s";
import type { Condition } from "../../../api/control.js";
import { ownedObjectsIn } from "../../../state/drivers/owned-objects.js";
import { recordRevision } from "../../../state/drivers/store-revision.js";
import { type Component, isSinceStart, leaseOf } from "../../../status/component-flags.js";
import { readPage } from "../../../status/drivers/read-page.js";
import { subjectOf } from "../../../status/problems.js";
import { findRequired } from "../../../status/quorum.js";
import { chaosMeshAddress, chaosMeshPorts, dnsReplicasOf, ordinals } from "../../../topology/addresses.js";
import { clusterObjects, kubeadmObjects, upstreamKubeletObjects } from "../../../topology/cluster-objects.js";
import type { LabConfig } from "../../../topology/config.js";
import { ingressObjects } from "../../../topology/ingress-objects.js";
import { asInKind } from "../../../topology/kind-cluster.js";
import { nodesOf } from "../../../topology/nodes.js";
import { systemPodObjects } from "../../../topology/system-pods.js";
import { announceLocalRegistry } from "../../drivers/announce-registry.js";
import { deleteObject } from "../../drivers/delete-object.js";
import { ensureObject } from "../../drivers/ensure-object.js";
import { markNodes } from "../../drivers/mark-nodes.js";
import type { LabSupervisor } from "../../supervision/drivers/lab-supervisor.js";
import { readStores, type StatusObserver } from "../../supervision/drivers/observe-status.js";
import type { Progress } from "../../supervision/drivers/progress.js";
import { keepDNSEndpoints } from "../network/drivers/dns-endpoints.js";
import { findFormerNodes } from "../nodes/former-nodes.js";
import { migrateSystemWorkloads } from "../system-pods/drivers/migrate-workloads.js";
import { removeSystemPodObjects } from "../system-pods/drivers/remove-objects.js";

/** A wait polls at a thirtieth of the time that it has taken so far, within these bounds. */
const pollMsMin = 50;
const pollMsMax = 2_000;
/** Observing the nodes takes CPU time from their start. */
const pollMsPerNode = 12;
/** Metrics are costly for a replica that is starting. The first response of the API server ends this wait early. */
const storePollMs = 3_000;
const fakeNodesPerStep = 100;
/** A replica that died so often in a row is not waited for. */
const deathsOfHopeless = 2;

export interface BringUpOptions {
  readonly supervisor: LabSupervisor;
  readonly observer: StatusObserver;
  readonly config: LabConfig;
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly progress: Progress;
  readonly signal: AbortSignal;
}

/** Waits until the lab is ready, and reports each step. It keeps trying until `signal` aborts; `lenj up` decides when to give up. */
export async function bringUp(options: BringUpOptions): Promise<void> {
  const { config, client, progress } = options;
  const serving = until(options, () =>
    succeeds(options, "list namespaces", async () => {
      const { resourceVersion } = await client.list(resources.namespaces, { limit: 1, signal: options.signal });
      recordRevision(options.supervisor.paths, Number(resourceVersion));
    }),
  );
  const { leader, count } = await until(options, async () => {
    await Promise.race([serving, delay(options.clock, storePollMs, options.signal)]);
    const stores = await readStores(options.supervisor);
    const found = [...stores.entries()].find(([, { role }]) => role === "leader");
    return found === undefined ? undefined : { leader: found[0], count: stores.size };
  });
  options.supervisor.onStoreFounded();
  const all = plural(config.storeReplicas, "replica");
  progress.step(`store: ${count === config.storeReplicas ? all : `${count} of ${all} so far`}, leader ${leader}`);
  await serving;
  progress.step("api-server: serving");
  await Promise.all([releaseStaleLeases(options), ensureClusterObjects(options), removeFormerNodes(options), undoCordons(options)]);
  const hasServices = config.backend !== "process";
  if (hasServices) void keepDNSEndpoints(dnsReplicasOf(config), (name) => options.supervisor.isWanted(name), options);
  progress.step(`cluster: ${hasServices ? "DNS service" : "storage class"} and roles in place`);
  const isKubelet = (name: string): boolean => name.endsWith("/kubelet");
  await until(options, () => holdsFor(options, (name) => name.startsWith("controller-manager") || name.startsWith("scheduler")));
  progress.step("scheduler and controller-manager: working");
  const nodesHold = (): Promise<Condition[] | undefined> =>
    holdsFor(options, (name) => isKubelet(name) || name.startsWith("controller-manager"));
  const ofNodes = await until(options, nodesHold, pollMsMin + pollMsPerNode * nodesOf(config).length);
  const ready = ofNodes.filter(({ type, isMet }) => type === "Node" && isMet).map(subjectOf);
  const waiting = ofNodes.filter(({ code }) => code === "pod-network-missing").map(subjectOf);
  const fakes = await untilFakeNodesReady(options);
  await until(options, () => succeeds(options, "label the nodes", () => markNodes(client, config, options.signal)));
  await until(options, () => succeeds(options, "route the pod networks", () => routePodNetworks(options)));
  const named = [ready.join(", "), fakes === 0 ? "" : plural(fakes, "fake node")].filter((part) => part !== "");
  if (named.length > 0) progress.step(`nodes: ${named.join(" and ")} Ready`);
  if (waiting.length > 0) progress.step(`nodes: ${waiting.join(", ")} NotReady until you install a CNI plugin`);
  if (hasServices) {
    const conditions = await until(options, () => holdsFor(options, () => true));
    const hasDNS = conditions.some(({ type, isMet }) => type === "DNS" && isMet);
    progress.step(
      `Services: ${config.lacksServiceProxy ? "left to the proxy that you install" : "proxies synced"}${hasDNS ? ", DNS responds" : ""}`,
    );
  }
  await until(options, () => storesSettle(options));
  if (config.hasChaosMesh) progress.step(`chaos-mesh: ${await until(options, () => chaosMeshState(options))}`);
}

/** The conditions of the selected components, once none of them keeps the lab from being ready. */
export async function holdsFor(
  { observer, supervisor, progress }: Pick<BringUpOptions, "observer" | "supervisor" | "progress">,
  isWanted: (component: string) => boolean,
): Promise<Condition[] | undefined> {
  const conditions = await observer.observeConditions(isWanted);
  if (conditions.length === 0) return undefined;
  const unmet = conditions.filter(({ isMet, isOptional }) => !isMet && !isOptional);
  // The user may have taken a node out during the start.
  const status = { ...supervisor.status(progress.phase, new Map(), undefined), conditions };
  return findRequired(status, unmet.map(subjectOf)).length === 0 ? conditions : undefined;
}

/** A controller that keeps crashing must not keep the lab down: the remedy may need the cluster. */
async function chaosMeshState({ supervisor, progress }: BringUpOptions): Promise<string | undefined> {
  progress.waitingFor = "chaos-mesh has not installed its CRDs";
  if ((await readPage(`http://${chaosMeshAddress}:${chaosMeshPorts.health}/readyz`)) !== undefined) return "CRDs installed";
  return supervisor.process("chaos-mesh").record.quickDeaths >= deathsOfHopeless ? "cannot start; see `lenj logs chaos-mesh`" : undefined;
}

/** Every replica follows a leader, or has shown that it will not by itself; that is then told as a problem of the lab. */
async function storesSettle({ config, supervisor, progress }: BringUpOptions): Promise<true | undefined> {
  const stores = await readStores(supervisor);
  const isSettled = (name: string): boolean => {
    const { phase, record } = supervisor.process(name);
    return stores.get(name)?.hasLeader === true || record.quickDeaths >= deathsOfHopeless || phase === "held" || phase === "paused";
  };
  const late = ordinals(config.storeReplicas).find((n) => !isSettled(`store-${n}`));
  progress.waitingFor = late === undefined ? undefined : `store-${late} does not follow a leader: see \`lenj logs store-${late}\``;
  return late === undefined ? true : undefined;
}

export async function until<T>(
  { clock, signal }: Pick<BringUpOptions, "clock" | "signal">,
  probe: () => Promise<T | undefined>,
  pauseMsMin = pollMsMin,
): Promise<T> {
  const intervalMs = (waitedMs: number): number => Math.min(pollMsMax, Math.max(pauseMsMin, waitedMs / 30));
  return (await pollUntil(probe, { clock, signal, intervalMs })) as T;
}

async function succeeds({ progress }: BringUpOptions, what: string, call: () => Promise<unknown>): Promise<true | undefined> {
  try {
    await call();
    return true;
  } catch (error) {
    progress.waitingFor = `cannot ${what}: ${messageOf(error)}`;
    return undefined;
  }
}

async function ensureClusterObjects(options: BringUpOptions): Promise<void> {
  const { client, config, signal } = options;
  const optional = [
    ...(config.hasSystemPods ? systemPodObjects(config) : []),
    ...(config.upstream ? upstreamKubeletObjects() : []),
    ...(config.kind || config.lacksPodNetwork ? kubeadmObjects(config) : []),
  ];
  const writes = [...clusterObjects(config), ...ingressObjects(), ...optional].map(
    ({ resource, object }) =>
      () =>
        ensureObject(client, { resource, object: config.kind ? asInKind(object) : object }, { signal }),
  );
  if (!config.hasSystemPods && config.backend !== "process") writes.push(() => removeSystemPodObjects(client, config, signal));
  if (config.hasSystemPods && (config.fakeNodes ?? config.nodeGroups)) writes.push(() => migrateSystemWorkloads(client, signal));
  const { registry } = config.ports;
  // The scripts of a kind cluster announce their own.
  if (registry !== undefined && config.kind === undefined) writes.push(() => announceLocalRegistry(client, registry));
  await Promise.all(writes.map((write) => until(options, () => succeeds(options, "create the lab's objects", write))));
}

/** An interrupted experiment's cordon would keep the first pods from being scheduled. The cleanup after the start retries what fails here. */
async function undoCordons({ client, supervisor }: BringUpOptions): Promise<void> {
  const owned = ownedObjectsIn(supervisor.paths.state).read();
  await Promise.allSettled(owned.filter(({ undoPatch }) => undoPatch !== undefined).map((object) => deleteObject(client, object)));
}

async function removeFormerNodes(options: BringUpOptions): Promise<void> {
  const { client, config, progress, signal } = options;
  const remove = async (): Promise<void> => {
    const names = findFormerNodes((await client.list<corev1.Node>(resources.nodes, { signal })).items, config);
    for (const name of names) await client.delete(resources.nodes, { name }, { signal }).catch(ignoring(isNotFound));
    if (names.length > 0)
      progress.step(`nodes: removed ${names.length > 3 ? names.length : names.join(", ")}, which the lab no longer has`);
  };
  await until(options, () => succeeds(options, "remove the nodes that the lab no longer has", remove));
}

/** Of `--fake-nodes` or a group. The numbered nodes of a process lab are fake too, but each is a host of its own. */
const isInFleet = ({ metadata }: corev1.Node, config: LabConfig): boolean =>
  metadata?.labels?.["lenj.dev/fake"] === "true" && !nodesOf(config).some(({ name }) => name === metadata.name);

/** Resolves with their number. A list of a thousand nodes is not asked for all the time. */
async function untilFakeNodesReady(options: BringUpOptions): Promise<number> {
  const { client, clock, config, progress, signal } = options;
  const { fakeNodes: expected = 0 } = config;
  let reported = 0;
  if (expected === 0) return 0;
  return await until(options, async () => {
    await delay(clock, 500, signal);
    const listed = await client.list<corev1.Node>(resources.nodes, { labelSelector: "lenj.dev/fake=true", signal }).catch(() => undefined);
    const ready = listed?.items.filter((node) => isReady(node) && isInFleet(node, config)).length ?? 0;
    if (ready >= expected) return expected;
    const text = `${ready} of ${plural(expected, "fake node")} Ready`;
    if (ready >= reported + fakeNodesPerStep) {
      reported = ready;
      progress.step(`nodes: ${text}`);
    }
    progress.waitingFor = `only ${text}`;
    return undefined;
  });
}

async function routePodNetworks({ client, config, supervisor, signal }: BringUpOptions): Promise<void> {
  if (config.backend === "process") return;
  const { items } = await client.list<corev1.Node>(resources.nodes, { labelSelector: "lenj.dev/fake!=true", signal });
  for (const { name, address } of nodesOf(config))
    await supervisor.routePods(items.find((node) => node.metadata?.name === name)?.spec?.podCIDRs ?? [], address);
}

/** The holder of a Lease from before a crash is gone, and its successor need not wait for the Lease to expire. */
async function releaseStaleLeases({ client, supervisor, signal }: BringUpOptions): Promise<void> {
  const release = async (component: Component): Promise<void> => {
    if (component.startedAtMs === undefined) return;
    const lease = await client.get<coordinationv1.Lease>(resources.leases, leaseOf(component), { signal });
    if (lease.spec?.holderIdentity && !isSinceStart(component, lease.spec.renewTime))
      await client.update(resources.leases, { ...lease, spec: { ...lease.spec, holderIdentity: "" } }, { signal });
  };
  const leaders = supervisor.components.filter(({ kind }) => kind === "scheduler" || kind === "controller-manager");
  // A new lab has none, and one that stays only delays the start.
  await Promise.all(leaders.map((component) => release(component).catch(() => {})));
}
