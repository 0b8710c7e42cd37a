// The status of a supervisor's lab, as observed now.
import { existsSync, readdirSync } from "node:fs";
import { type ApiClient, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { Condition, LabStatus } from "../../../api/control.js";
import type { ReadLinks } from "../../../events/api-watch.js";
import type { ReadStores } from "../../../events/drivers/record-reactions.js";
import { readAdminCredentials } from "../../../state/drivers/admin-credentials.js";
import { type Component, flagValue } from "../../../status/component-flags.js";
import { allowanceMsOf } from "../../../status/delay-allowance.js";
import { ConditionObserver } from "../../../status/drivers/conditions.js";
import { connectDirectly, probeMsMax } from "../../../status/drivers/probes.js";
import { readPage } from "../../../status/drivers/read-page.js";
import { isNodeReady } from "../../../status/node-ready.js";
import { NodeZones } from "../../../status/node-zones.js";
import { parseStoreStatus, type StoreStatus } from "../../../status/store-status.js";
import { ordinals, storeAddress, storePorts } from "../../../topology/addresses.js";
import type { LabConfig } from "../../../topology/config.js";
import { nodesOf } from "../../../topology/nodes.js";
import { observeEgress } from "../../namespaces/network/drivers/outside.js";
import { probeDNSService } from "../../namespaces/network/drivers/service-probe.js";
import type { LabSupervisor } from "./lab-supervisor.js";
import type { Progress } from "./progress.js";

export class StatusObserver {
  readonly conditions: ConditionObserver;
  /** By node. They are kept while the API server does not respond. */
  readonly #zones = new NodeZones();

  constructor(
    private readonly supervisor: LabSupervisor,
    private readonly client: ApiClient,
    private readonly progress: Progress,
    private readonly onStatus: (status: LabStatus) => void,
  ) {
    this.conditions = new ConditionObserver(client, () => probeMsMax + this.#allowanceMs);
  }

  readonly readLinks: ReadLinks = async () => this.supervisor.hosts.map(({ name }) => ({ ...this.supervisor.linkOf(name), host: name }));

  /** A component behind a slow link still works. */
  get #allowanceMs(): number {
    return allowanceMsOf(this.supervisor.hosts.map(({ name }) => this.supervisor.linkOf(name)));
  }

  /** Without conditions, which cost more to observe. */
  readonly summary = async (nodes = this.#readNodes()): Promise<LabStatus> => {
    const [stores, found] = await Promise.all([readStores(this.supervisor.config, undefined, this.#allowanceMs), nodes]);
    const ready = found && new Set(found.filter(isNodeReady).map(({ metadata }) => metadata?.name ?? ""));
    const status = this.supervisor.status(this.progress.phase, stores, ready);
    return { ...status, nodes: this.#zones.addTo(status.nodes, found) };
  };

  readonly readStores: ReadStores = (onRead) => readStores(this.supervisor.config, onRead, this.#allowanceMs);

  readonly status = async (): Promise<LabStatus> => {
    const nodes = this.#readNodes();
    const [summary, conditions] = await Promise.all([this.summary(nodes), this.observeConditions(undefined, nodes)]);
    const { waitingFor } = this.progress;
    const start = waitingFor === undefined ? [] : [{ type: "Started", subject: "lab", isMet: false, message: waitingFor }];
    const message = observeEgress(this.supervisor.config, "self");
    // Pods run and reach Services without it.
    const egress = message === undefined ? [] : [{ type: "Egress", subject: "lab", isMet: false, isOptional: true, message }];
    const status = { ...summary, conditions: [...conditions, ...start, ...egress, ...this.#findStopped()] };
    this.onStatus(status);
    return status;
  };

  #hasNoDNS(components: readonly Component[]): boolean {
    return this.supervisor.config.hasSystemPods === true && components.every(({ kind }) => kind !== "dns");
  }

  /** What the user has stopped by removing its system pods. */
  #findStopped(): Condition[] {
    const { supervisor } = this;
    const proxies = supervisor.specs.filter(({ name, kind }) => kind === "proxy" && !supervisor.isWanted(name));
    return [
      ...(this.#hasNoDNS(supervisor.components)
        ? [
            "cluster DNS is stopped: coredns has no pod on a node. If it is scaled down, run `kubectl scale -n kube-system deployment/coredns --replicas=2`",
          ]
        : []),
      ...proxies.map(({ name }) => `${name} is stopped: the DaemonSet kube-system/kube-proxy has no pod on its node`),
    ].map((message) => ({ type: "SystemPods", subject: "lab", isMet: false, isOptional: true, message }));
  }

  /** `isWanted` selects components by name. Without it, the lab as a whole is observed too. */
  observeConditions(isWanted?: (name: string) => boolean, nodes = this.#readNodes()): Promise<Condition[]> {
    const { supervisor, progress } = this;
    const groupNodes = nodesOf(supervisor.config).flatMap(({ name, group }) => (group === undefined ? [] : name));
    // Each reading looks at every process.
    const { components } = supervisor;
    return this.conditions.observe({
      components: components.filter(({ name }) => isWanted?.(name) ?? true),
      isComponentsOnly: isWanted !== undefined,
      nodes,
      hasOtherNodes: (supervisor.config.fakeNodes ?? 0) > 0 || (supervisor.config.nodeGroups ?? []).length > 0,
      // Once the lab has started, the autoscaler adds and removes them.
      optionalNodes: progress.phase === "ready" ? groupNodes : [],
      // A status does not wait for what is known to time out.
      connect: (to, signal) => (supervisor.isIsolated(to.address) ? Promise.reject(new Error("partitioned")) : connectDirectly(to, signal)),
      readCredentials: () => readAdminCredentials(supervisor.paths),
      readLog: (name) => supervisor.process(name).readLog(name),
      probeDNSService: async (node, name) =>
        this.#hasNoDNS(components)
          ? undefined
          : probeDNSService(node, name, this.#podRangeOf(node, components, await nodes), this.#allowanceMs),
      dnsFaultsOf: (node) => this.#describeDNSFaults(node, components),
    });
  }

  /** Undefined where CNI plugins may connect pods in another way than the built-in network does. */
  #podRangeOf(node: string, components: readonly Component[], nodes: readonly corev1.Node[] = []): string | undefined {
    const runtime = components.find(({ name }) => name === `${node}/runtime`);
    const plugins = `${this.supervisor.paths.state}/cni`;
    if (runtime === undefined || flagValue(runtime, "cni-conf-dir") !== plugins) return undefined;
    if (existsSync(plugins) && readdirSync(plugins).length > 0) return undefined;
    return nodes.find(({ metadata }) => metadata?.name === node)?.spec?.podCIDRs?.find((range) => !range.includes(":"));
  }

  #describeDNSFaults(node: string, components: readonly Component[]): string {
    const { supervisor } = this;
    const servers = components.filter(({ kind }) => kind === "dns").map(({ name }) => supervisor.hostOfProcess(name));
    const cuts = supervisor.partitions.cuts.filter((cut) => cut.includes(node) && servers.some((server) => cut.includes(server)));
    const faults = [...cuts, ...[node, ...servers].flatMap((host) => supervisor.linkOf(host) ?? [])];
    return faults.length === 0 ? "" : JSON.stringify(faults);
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
  config: LabConfig,
  onRead?: Parameters<ReadStores>[0],
  allowanceMs = 0,
): Promise<ReadonlyMap<string, StoreStatus>> {
  const found = await Promise.all(
    ordinals(config.storeReplicas).map(async (n): Promise<[string, StoreStatus] | undefined> => {
      const metrics = await readPage(`http://${storeAddress(n)}:${storePorts.metrics}/metrics`, allowanceMs);
      if (metrics === undefined) return undefined;
      const status = parseStoreStatus(metrics);
      onRead?.(`store-${n}`, status);
      return [`store-${n}`, status];
    }),
  );
  return new Map(found.filter((store) => store !== undefined));
}
