// The status of a supervisor's lab, as observed now.

import { type ApiClient, objectName, resources } from "@lenj/client";
import { isReady } from "@lenj/client/object-state";
import type { corev1 } from "@lenj/proto/k8s";
import type { Condition, LabStatus } from "../../../api/control.js";
import type { ReadLinks } from "../../../events/api-watch.js";
import type { ReadStores } from "../../../events/drivers/record-reactions.js";
import { isPrivate } from "../../../shared-network/plan.js";
import { readAdminCredentials } from "../../../state/drivers/admin-credentials.js";
import { allowanceMsOf } from "../../../status/delay-allowance.js";
import { ConditionObserver } from "../../../status/drivers/conditions.js";
import { readEtcdStatus } from "../../../status/drivers/etcd-status.js";
import { connectDirectly, probeMsMax } from "../../../status/drivers/probes.js";
import { readPage } from "../../../status/drivers/read-page.js";
import { NodeZones } from "../../../status/node-zones.js";
import { parseStoreStatus, type StoreStatus } from "../../../status/store-status.js";
import { ordinals, storeAddress, storePorts } from "../../../topology/addresses.js";
import { runsEtcd } from "../../../topology/component-settings.js";
import { nodesOf } from "../../../topology/nodes.js";
import { rangesOf } from "../../../topology/ranges.js";
import { observeEgress } from "../../namespaces/network/drivers/outside.js";
import { probeDNSService } from "../../namespaces/network/drivers/service-probe.js";
import { findIgnoredPlugins } from "../../namespaces/nodes/drivers/containerd.js";
import type { LabSupervisor } from "./lab-supervisor.js";
import type { Progress } from "./progress.js";

export class StatusObserver {
  readonly #conditions: ConditionObserver;
  /** By node. They are kept while the API server does not respond. */
  readonly #zones = new NodeZones();

  constructor(
    private readonly supervisor: LabSupervisor,
    private readonly client: ApiClient,
    private readonly progress: Progress,
    private readonly onStatus: (status: LabStatus) => void,
  ) {
    this.#conditions = new ConditionObserver(client, () => probeMsMax + this.#allowanceMs);
  }

  readonly readLinks: ReadLinks = async () => this.supervisor.hosts.map(({ name }) => ({ ...this.supervisor.linkOf(name), host: name }));

  /** A component behind a slow link still works. */
  get #allowanceMs(): number {
    return allowanceMsOf(this.supervisor.hosts.map(({ name }) => this.supervisor.linkOf(name)));
  }

  /** Without conditions, which cost more to observe. */
  readonly summary = async (nodes = this.#readNodes()): Promise<LabStatus> => {
    const [stores, found] = await Promise.all([readStores(this.supervisor, undefined, this.#allowanceMs), nodes]);
    const ready = found && new Set(found.filter(isReady).map(({ metadata }) => metadata?.name ?? ""));
    const status = this.supervisor.status(this.progress.phase, stores, ready);
    return { ...status, nodes: this.#zones.addTo(status.nodes, found) };
  };

  readonly readStores: ReadStores = (onRead) => readStores(this.supervisor, onRead, this.#allowanceMs);

  readonly status = async (): Promise<LabStatus> => {
    const nodes = this.#readNodes();
    const [summary, conditions, taken] = await Promise.all([
      this.summary(nodes),
      this.observeConditions(undefined, nodes),
      this.#findTakenAddresses(),
    ]);
    const status = { ...summary, conditions: [...conditions, ...this.#observeLab(taken)] };
    this.onStatus(status);
    return status;
  };

  /** The unmet conditions that only the supervisor knows of. */
  #observeLab(takenAddresses: readonly string[]): Condition[] {
    const { supervisor, progress } = this;
    const unmet = (type: string, code: Condition["code"], message: string | false | undefined): Condition[] =>
      message ? [{ type, code, subject: "lab", isMet: false, message, ...(type !== "Started" && { isOptional: true }) }] : [];
    const wanted = supervisor.specs.filter(({ name }) => supervisor.isWanted(name));
    const hasNoDNS = supervisor.config.hasSystemPods === true && wanted.every(({ kind }) => kind !== "dns");
    return [
      ...unmet("Started", "start-unfinished", progress.waitingFor),
      ...unmet("Egress", "egress-failing", observeEgress(supervisor.config, "self")),
      ...takenAddresses.flatMap((message) => unmet("LoadBalancer", "load-balancer-address-taken", message)),
      ...unmet("SystemPods", "dns-pod-missing", hasNoDNS && "cluster DNS is stopped, because coredns has no pod on a node"),
      ...nodesOf(supervisor.config).flatMap(({ name }) => {
        const ignored = findIgnoredPlugins(`${supervisor.paths.hosts}/${name}`, supervisor.config);
        return unmet("PodNetwork", "two-pod-networks", ignored && `on ${name}, ${ignored}`);
      }),
      ...supervisor.specs
        .filter(({ name, kind }) => kind === "proxy" && !supervisor.isWanted(name))
        .flatMap(({ name }) =>
          unmet("SystemPods", "proxy-pod-missing", `${name} is stopped: the DaemonSet kube-system/kube-proxy has no pod on its node`),
        ),
    ];
  }

  /** `isWanted` selects components by name. */
  observeConditions(isWanted: (name: string) => boolean = () => true, nodes = this.#readNodes()): Promise<Condition[]> {
    const { supervisor, progress } = this;
    const groupNodes = nodesOf(supervisor.config).flatMap(({ name, group }) => (group === undefined ? [] : name));
    return this.#conditions.observe({
      components: supervisor.components.filter(({ name }) => isWanted(name)),
      nodes,
      // Once the lab has started, the autoscaler adds and removes them.
      optionalNodes: progress.phase === "ready" ? groupNodes : [],
      lacksPodNetwork: supervisor.config.lacksPodNetwork === true,
      // A status does not wait for what is known to time out.
      connect: (to, signal) => (supervisor.isIsolated(to.address) ? Promise.reject(new Error("partitioned")) : connectDirectly(to, signal)),
      readCredentials: () => readAdminCredentials(supervisor.paths),
      readLog: (name) => supervisor.process(name).readLog(name),
      probeDNSService: (node, name) => probeDNSService(`/run/netns/${node}`, rangesOf(supervisor.config).dns, name, this.#allowanceMs),
      networkKey: JSON.stringify(supervisor.partitions.cuts),
    });
  }

  /** One sentence for each address of a load balancer that does not leave its kind cluster. */
  async #findTakenAddresses(): Promise<string[]> {
    const { config } = this.supervisor;
    if (config.kind === undefined) return [];
    const options = { fieldSelector: "spec.type=LoadBalancer", signal: AbortSignal.timeout(probeMsMax + this.#allowanceMs) };
    const services = await this.client.list<corev1.Service>(resources.services, options).catch(() => undefined);
    return (services?.items ?? []).flatMap((service) =>
      (service.status?.loadBalancer?.ingress ?? []).flatMap(({ ip = "" }) =>
        isPrivate(ip, config) ? `Service ${objectName(service)} has the address ${ip}, in a range that the lab uses itself` : [],
      ),
    );
  }

  /** Fake nodes are left out, because there may be a thousand. Undefined if the api-server does not respond. */
  async #readNodes(): Promise<readonly corev1.Node[] | undefined> {
    const { config } = this.supervisor;
    const signal = AbortSignal.timeout(probeMsMax + this.#allowanceMs);
    const names = nodesOf(config).map(({ name }) => name);
    // A joined node may read only itself.
    const selector =
      config.member !== undefined
        ? { fieldSelector: `metadata.name=${config.member.name}` }
        : { labelSelector: config.backend === "process" ? `kubernetes.io/hostname in (${names.join()})` : "lenj.dev/fake!=true" };
    return (await this.client.list<corev1.Node>(resources.nodes, { ...selector, signal }).catch(() => undefined))?.items;
  }
}

/** Replicas by name, from their metrics; those that do not answer are absent. */
export async function readStores(
  { config, paths }: Pick<LabSupervisor, "config" | "paths">,
  onRead?: Parameters<ReadStores>[0],
  allowanceMs = 0,
): Promise<ReadonlyMap<string, StoreStatus>> {
  const found = await Promise.all(
    ordinals(config.storeReplicas).map(async (n): Promise<[string, StoreStatus] | undefined> => {
      const metrics = await readPage(`http://${storeAddress(n)}:${storePorts.metrics}/metrics`, allowanceMs);
      if (metrics === undefined) return undefined;
      const added = runsEtcd(config) ? await readEtcdStatus(storeAddress(n), paths, allowanceMs) : {};
      if (added === undefined) return undefined;
      const status = { ...parseStoreStatus(metrics), ...added };
      onRead?.(`store-${n}`, status);
      return [`store-${n}`, status];
    }),
  );
  return new Map(found.filter((store) => store !== undefined));
}
