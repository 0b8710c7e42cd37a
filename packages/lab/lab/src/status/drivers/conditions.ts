// Observes whether a pod could run in a lab and reach a Service. It leaves no change, and works only when it is called.
//
// Owns:  what it has seen once about the current run of each component.
// C1. Nothing that an earlier run of a component wrote counts for the current one.
// C2. A component is looked for where its own flags put it. What the flags turn off is not required.
import { readFile } from "node:fs/promises";
import { type ApiClient, type GroupVersionResource, isNotFound, resources } from "@lenj/client";
import type { coordinationv1, corev1, discoveryv1 } from "@lenj/proto/k8s";
import type { Condition } from "../../api/control.js";
import { addressPlan } from "../../topology/addresses.js";
import {
  type Component,
  type ConfigFile,
  flagValue,
  healthEndpointOf,
  isControllerEnabled,
  isSinceStart,
  isWrittenSince,
  leaseOf,
} from "../component-flags.js";
import type { Finding } from "../findings.js";
import { lastError } from "../log-errors.js";
import { clusterDomainOf, findClosedNodes, findNodeObstacle, findSettingObstacles } from "../pod-obstacles.js";
import { RecentProbes } from "../recent-probes.js";
import { ApiServerObserver, type ApiServerView } from "./api-servers.js";
import { probeDNS, probeHealth, probeMsMax } from "./probes.js";

/** What a backend knows about its lab at one moment. */
export interface LabView extends ApiServerView {
  /** The Node objects; undefined if the api-server does not respond. */
  readonly nodes: Promise<readonly corev1.Node[] | undefined>;
  /** Nodes that the lab does not need in order to be ready. */
  readonly optionalNodes?: readonly string[];
  /** Whether pods can also go to nodes that `nodes` lacks: fake ones, or those that a node group adds. */
  readonly hasOtherNodes?: boolean;
  /** Leaves out what depends on the user's objects, which a start cannot mend. */
  readonly isComponentsOnly?: boolean;
  /** Queries the DNS Service as a pod on that node would, and returns why it fails. Absent where a proxy starts only after that Service exists. */
  readonly probeDNSService?: (node: string, name: string) => Promise<string | undefined>;
  /** Describes the network faults between a node and the DNS servers; empty if there are none. */
  readonly dnsFaultsOf?: (node: string) => string;
}

const podPrerequisites = [
  {
    type: "ServiceAccount",
    resource: resources.serviceAccounts,
    name: "default",
    what: "the default ServiceAccount",
    controller: ["serviceaccount-controller", "serviceaccount"],
  },
  {
    type: "RootCA",
    resource: resources.configMaps,
    name: "kube-root-ca.crt",
    what: "the ConfigMap kube-root-ca.crt",
    controller: ["root-ca-certificate-publisher-controller", "root-ca-cert-publisher"],
  },
] as const;
/** A query costs a process on each node, and the dashboard asks for the status all the time. */
const queryAgeMsMax = 5_000;
const nodeLifecycle = ["node-lifecycle-controller", "nodelifecycle"];
const readinessTaints = ["node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"];

const nodeOf = ({ name }: Component): string => name.split("/")[0] ?? "";
const isKubelet = ({ name }: Component): boolean => name.endsWith("/kubelet");

export class ConditionObserver {
  /** For each fact, the start time of the run in which it was seen. A step of the host's clock does not undo it. */
  readonly #seen = new Map<string, number | undefined>();
  /** Since when each condition has been met, or was last. */
  readonly #met = new Map<string, { readonly sinceMs: number; readonly isMet: boolean }>();
  readonly #files = new Map<string, { readonly startedAtMs: number | undefined; readonly file: Promise<ConfigFile> }>();
  readonly #servers: ApiServerObserver;
  readonly #queries = new RecentProbes(() => performance.now());

  /** The DNS Service as last read. A query that reached an earlier version of it proves nothing. */
  #dnsService = "";

  /** `timeoutMs` is that of each probe. */
  constructor(
    private readonly client: ApiClient,
    private readonly timeoutMs: () => number = () => probeMsMax,
  ) {
    this.#servers = new ApiServerObserver(client, timeoutMs);
  }

  /** Empty if the api-server does not respond. */
  async observe(view: LabView): Promise<Condition[]> {
    const of = (kind: string): Component[] => view.components.filter((component) => component.kind === kind);
    const [manager] = of("controller-manager");
    const dns = this.#observeDNS(view, of("dns"));
    const findings = await Promise.all([
      ...[...of("controller-manager"), ...of("scheduler")].map((component) => this.#observeLeader(view, component)),
      manager === undefined ? [] : this.#observePrerequisites(manager),
      view.nodes.then((nodes = []) => view.components.filter(isKubelet).flatMap((kubelet) => this.#judgeNode(kubelet, nodes, manager))),
      view.isComponentsOnly === true ? [] : this.#observeObstacles(view, of("scheduler").length > 0),
      view.isComponentsOnly === true ? [] : this.#servers.observe(view),
      dns,
      ...of("proxy").map((proxy) => this.#observeProxy(view, proxy, dns)),
    ]);
    if ((await view.nodes) === undefined) return [];
    return Promise.all(findings.flat().map((finding) => conditionOf(finding, view, this.#noteMet(finding))));
  }

  /** When the condition last became met. Earlier errors are over. */
  #noteMet({ type, subject, problem }: Finding): number | undefined {
    const [key, isMet] = [`${type} ${subject}`, problem === undefined];
    const known = this.#met.get(key);
    if (isMet && known?.isMet !== true) this.#met.set(key, { sinceMs: Date.now(), isMet });
    else if (known !== undefined) this.#met.set(key, { ...known, isMet });
    return known?.sinceMs;
  }

  /** The Lease of a scheduler or controller manager; undefined without leader election. */
  async leaseOf(component: Component): Promise<ReturnType<typeof leaseOf>> {
    return leaseOf(component, (await this.#fileOf(component)).leaderElection);
  }

  async #fileOf(component: Component): Promise<ConfigFile> {
    const { name, kind, startedAtMs } = component;
    const path = kind === "scheduler" || kind === "kubelet" ? flagValue(component, "config") : undefined;
    if (!path) return {};
    // The file may have been edited since the component read it.
    const known = this.#files.get(name);
    const file = known !== undefined && known.startedAtMs === startedAtMs ? known.file : readConfigFile(path);
    this.#files.set(name, { startedAtMs, file });
    return file;
  }

  async #observeLeader({ connect }: LabView, component: Component): Promise<Finding> {
    const { name: subject, kind, startedAtMs } = component;
    const finding = (problem?: string): Finding => ({
      type: kind === "scheduler" ? "Scheduler" : "Controllers",
      subject,
      problem: problem && `${subject} ${problem}`,
    });
    if (startedAtMs === undefined) return finding("is not running");
    const [name, endpoint] = [await this.leaseOf(component), healthEndpointOf(component)];
    if (name !== undefined) {
      const readAtMs = Date.now();
      const { holderIdentity, renewTime, leaseDurationSeconds } =
        (await this.#get<coordinationv1.Lease>(resources.leases, name))?.spec ?? {};
      const isLeader = holderIdentity && this.#hasSeen(component, "lease", isSinceStart(component, renewTime));
      if (!isLeader) return finding(`has not acquired the Lease ${name.namespace}/${name.name}`);
      // A leader that cannot renew stops writing, but keeps running and passes its health check.
      if (!isWrittenSince(component, renewTime, readAtMs - (leaseDurationSeconds ?? 15) * 1_000))
        return finding(`has let the Lease ${name.namespace}/${name.name} expire`);
    }
    if (endpoint === undefined) return finding();
    let code = await probeHealth(connect, endpoint, "/readyz", true, this.timeoutMs());
    // Upstream's controller manager has no /readyz, and neither have its older schedulers.
    if (code === 401 || code === 403 || code === 404) code = await probeHealth(connect, endpoint, "/healthz", true, this.timeoutMs());
    return finding(code === 200 ? undefined : code === undefined ? "is not responding" : "fails its readiness check");
  }

  /** A joined node has no control plane, and sees only itself. */
  async #observeObstacles(view: LabView, hasControlPlane: boolean): Promise<Finding[]> {
    const { components, nodes, hasOtherNodes = false } = view;
    const configured = await Promise.all(components.map(async (component) => ({ ...component, file: await this.#fileOf(component) })));
    const settings = findSettingObstacles(configured).map((problem) => ({ type: "Settings", subject: "lab", problem, isOptional: true }));
    if (!hasControlPlane) return settings;
    return [
      ...settings,
      { type: "Schedulable", subject: "lab", problem: undefined, ...findNodeObstacle((await nodes) ?? [], hasOtherNodes) },
      ...findClosedNodes((await nodes) ?? []).map(([node, problem]) => ({
        type: "Schedulable",
        subject: `${node}/pods`,
        problem,
        isOptional: true,
      })),
    ];
  }

  #observePrerequisites(manager: Component): Promise<Finding[]> {
    return Promise.all(
      podPrerequisites.map(async ({ type, resource, name, what, controller }): Promise<Finding> => {
        const exists = (await this.#get(resource, { namespace: "default", name })) !== undefined;
        const isEnabled = isControllerEnabled(manager, controller);
        const problem = `${what} is missing in the namespace default${isEnabled ? "" : `: --controllers disables ${controller[0]}`}`;
        return { type, subject: manager.name, problem: exists ? undefined : problem, ...(!isEnabled && { isOptional: true }) };
      }),
    );
  }

  #judgeNode(kubelet: Component, nodes: readonly corev1.Node[], manager: Component | undefined): Finding[] {
    const subject = nodeOf(kubelet);
    const finding = (problem?: string): Finding => ({ type: "Node", subject, culprit: kubelet.name, problem });
    const node = nodes.find(({ metadata }) => metadata?.name === subject);
    if (node === undefined) return [finding(`${subject} is not Ready: it is not registered`)];
    const ready = node.status?.conditions?.find(({ type }) => type === "Ready");
    if (!this.#hasSeen(kubelet, "report", isSinceStart(kubelet, ready?.lastHeartbeatTime)))
      return [finding(`${subject} is not Ready: its kubelet has not reported since it started`)];
    if (ready?.status !== "True") return [finding(`${subject} is not Ready${ready?.message ? `: ${ready.message}` : ""}`)];
    const taint = node.spec?.taints?.find(({ key = "" }) => readinessTaints.includes(key));
    if (taint === undefined) return [finding()];
    const problem = `${subject} still has the taint ${taint.key}`;
    if (manager === undefined || isControllerEnabled(manager, nodeLifecycle))
      return [{ ...finding(problem), culprit: manager?.name ?? "" }];
    const disabled = `${problem}: --controllers disables ${nodeLifecycle[0]}`;
    return [finding(), { type: "Controllers", subject: manager.name, problem: disabled, isOptional: true }];
  }

  async #observeDNS({ connect }: LabView, servers: readonly Component[]): Promise<Finding[]> {
    if (servers.length === 0) return [];
    const query = (server: Component): boolean | Promise<boolean> =>
      server.startedAtMs !== undefined && probeDNS(connect, server.address, apiNameOf(server), this.timeoutMs());
    const [{ endpoints, isDeleted }, ...answers] = await Promise.all([this.#readDNSEndpoints(), ...servers.map(query)]);
    const findings = servers.map(({ name, address, args }, position): Finding => {
      const configMap = flagValue({ args }, "config-map");
      const advice = configMap ? ` (if you edited the ConfigMap ${configMap}, check its Corefile)` : "";
      const problem = answers[position] ? undefined : `${name} does not resolve kubernetes.default${advice}`;
      // Pods use only the replicas that are endpoints.
      return { type: "DNS", subject: name, problem, ...(answers.includes(true) && !endpoints.includes(address) && { isOptional: true }) };
    });
    const state = isDeleted ? "was deleted: stop the lab and start it again" : "is missing or has no ready endpoints";
    const missing = `the Service kube-system/kube-dns ${state}`;
    const problem = endpoints.length > 0 ? undefined : missing;
    return [...findings, { type: "DNSService", subject: "kube-dns", problem }];
  }

  async #readDNSEndpoints(): Promise<{ endpoints: string[]; isDeleted: boolean }> {
    const request = { namespace: "kube-system", labelSelector: "kubernetes.io/service-name=kube-dns" };
    let isDeleted = false;
    const [service, slices] = await Promise.all([
      this.client
        .get<corev1.Service>(
          resources.services,
          { namespace: "kube-system", name: "kube-dns" },
          { signal: AbortSignal.timeout(this.timeoutMs()) },
        )
        // A lab that is starting has not created it yet.
        .catch((error: unknown) => void (isDeleted = isNotFound(error) && this.#dnsService !== "")),
      this.client
        .list<discoveryv1.EndpointSlice>(resources.endpointSlices, { ...request, signal: AbortSignal.timeout(this.timeoutMs()) })
        .catch(() => undefined),
    ]);
    if (service !== undefined) this.#dnsService = JSON.stringify(service.spec);
    const endpoints = service === undefined ? [] : (slices?.items ?? []).flatMap(({ endpoints }) => endpoints ?? []);
    return {
      endpoints: endpoints.flatMap(({ addresses, conditions }) => (conditions?.ready === false ? [] : (addresses ?? []))),
      isDeleted,
    };
  }

  async #observeProxy(
    { connect, probeDNSService, dnsFaultsOf, components }: LabView,
    proxy: Component,
    dns: Promise<Finding[]>,
  ): Promise<Finding> {
    const finding = (problem?: string): Finding => ({ type: "Proxy", subject: proxy.name, problem: problem && `${proxy.name} ${problem}` });
    if (proxy.startedAtMs === undefined) return finding("is not running");
    const endpoint = healthEndpointOf(proxy);
    const code = endpoint === undefined ? 200 : await probeHealth(connect, endpoint, "/healthz", false, this.timeoutMs());
    if (code !== 200) return finding(code === undefined ? "is not responding" : "has not synced its rules");
    // A proxy may have synced before the DNS Service existed, and kube-proxy reports health before its first sync.
    if (probeDNSService === undefined || flagValue(proxy, "proxy-mode") === "routes") return finding();
    if ((await dns).some(({ problem, isOptional }) => problem !== undefined && !isOptional)) return finding();
    const [node, name] = [nodeOf(proxy), apiNameOf(components.find(({ kind }) => kind === "dns"))];
    const faults = dnsFaultsOf?.(node) ?? "";
    const setting = `${proxy.startedAtMs} ${this.#dnsService} ${faults}`;
    // A fault that drops only some packets must not make the status flap.
    const reason = await this.#queries.run(node, setting, faults === "" ? queryAgeMsMax : Infinity, () => probeDNSService(node, name));
    if (reason === undefined) return finding();
    if (faults !== "")
      return finding(
        "cannot reach the DNS servers, and that path has a network fault, which may be the cause: end it with `lenj clear --all`",
      );
    if (reason !== "") return { ...finding(), problem: `${node} cannot connect a pod to its network: ${reason}` };
    return finding(
      `does not forward to the DNS Service, or its node cannot reach the DNS servers, or kube-dns (which must serve ${addressPlan.dnsServiceIP}:53) or the node's firewall was edited`,
    );
  }

  #hasSeen({ name, startedAtMs }: Component, fact: string, isSeenNow: boolean): boolean {
    const key = `${name} ${fact}`;
    if (isSeenNow) this.#seen.set(key, startedAtMs);
    return startedAtMs !== undefined && this.#seen.get(key) === startedAtMs;
  }

  #get<T extends object>(resource: GroupVersionResource, name: { namespace: string; name: string }): Promise<T | undefined> {
    return this.client.get<T>(resource, name, { signal: AbortSignal.timeout(this.timeoutMs()) }).catch(() => undefined);
  }
}

const apiNameOf = (dns: Component | undefined): string => `kubernetes.default.svc.${clusterDomainOf(dns)}`;

async function conditionOf(
  { problem, culprit, ...finding }: Finding,
  { components, optionalNodes = [], readLog }: LabView,
  metSinceMs: number | undefined,
): Promise<Condition> {
  const base = { ...finding, ...(optionalNodes.includes(finding.subject.split("/")[0] ?? "") && { isOptional: true }) };
  if (problem === undefined) return { ...base, isMet: true, message: "" };
  const process = components.find(({ name }) => name === (culprit ?? finding.subject))?.name;
  const error = process === undefined ? undefined : lastError(await readLog(process), metSinceMs);
  return { ...base, isMet: false, message: problem, ...(process && error && { lastError: { process, ...error } }) };
}

async function readConfigFile(path: string): Promise<ConfigFile> {
  try {
    const { decodeText, parseYAML } = await import("@lenj/apimachinery/yaml");
    return (parseYAML(decodeText(await readFile(path))).value ?? {}) as ConfigFile;
  } catch {
    return {}; // The component exits with the reason.
  }
}
