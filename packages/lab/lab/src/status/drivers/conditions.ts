// Observes the conditions of a ready lab (see problems.ts).
//
// Owns:  what it has seen once about the current run of each component.
// C1. It only reads. So it passes no admission, and calls no admission webhook.
// C2. Nothing that an earlier run of a component wrote counts for the current one.
// C3. A component is looked for where its own flags put it. What the flags turn off is not required.
import { type ApiClient, resources } from "@lenj/client";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import type { Condition } from "../../api/control.js";
import type { AdminCredentials } from "../../state/drivers/admin-credentials.js";
import { addressPlan, apiserverPorts } from "../../topology/addresses.js";
import { type Component, flagValue, healthEndpointOf, isControllerEnabled, isSinceStart, readinessPath } from "../component-flags.js";
import { lastError } from "../log-errors.js";
import { findMissingPlugin, findSecondNetwork } from "../pod-network.js";
import { hostOf } from "../quorum.js";
import { findReturningPods } from "../returning-pods.js";
import { type Connect, probeDNS, probeHealth } from "./probes.js";

/** What a backend knows about its lab at one moment. */
export interface LabView {
  /** Those of a node are named "NODE/kubelet" and "NODE/proxy". Leave out nodes that are powered off. */
  readonly components: readonly Component[];
  /** The Node objects; undefined if the api-server does not respond. */
  readonly nodes: Promise<readonly corev1.Node[] | undefined>;
  /** Nodes that the lab does not need in order to be ready. */
  readonly optionalNodes?: readonly string[];
  /** Its nodes are not expected to be Ready before the user has installed a CNI plugin. */
  readonly lacksPodNetwork?: boolean;
  readonly connect: Connect;
  /** For API servers that refuse anonymous requests. */
  readonly readCredentials?: () => AdminCredentials;
  /** The end of what the component has logged since it was last started. */
  readonly readLog: (component: string) => string | Promise<string>;
  /** Whether the DNS Service answers a query from that node. Absent where a proxy starts only after that Service exists. */
  readonly probeDNSService?: (node: string, name: string) => Promise<boolean>;
  /** Each kubelet's `startedAtMs` is the start of its whole node, whose pods must then be back. */
  readonly awaitsPods?: true;
  /** Differs whenever the partitions do. */
  readonly networkKey?: string;
}

interface Observation extends Pick<Condition, "type" | "code" | "subject" | "isOptional"> {
  /** Why the condition is not met. */
  readonly failure: string | false;
  /** The component whose log may explain the failure. Default: the subject. Empty: none. */
  readonly culprit?: string | undefined;
}

const healthTypes: Readonly<Record<string, string>> = {
  apiserver: "APIServer",
  "controller-manager": "Controllers",
  scheduler: "Scheduler",
  proxy: "Proxy",
};
const readinessTaints = ["node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"];
/** An older error in a log is unlikely to explain a failure now. */
const errorAgeMsMax = 60_000;

export class ConditionObserver {
  /** For each fact, the run in which it was seen. A step of the host's clock does not undo it. */
  readonly #seen = new Map<string, string>();

  /** `timeoutMs` is that of each probe. */
  constructor(
    private readonly client: ApiClient,
    private readonly timeoutMs: () => number,
  ) {}

  /** Empty if the api-server does not respond. */
  async observe(view: LabView): Promise<Condition[]> {
    const manager = view.components.find(({ kind }) => kind === "controller-manager");
    const kubelets = view.components.filter(({ name }) => name.endsWith("/kubelet"));
    const checks = Promise.all(view.components.filter(({ kind }) => kind in healthTypes).map((one) => this.#observeHealth(view, one)));
    const [nodes, health, account, dns, pods] = await Promise.all([
      view.nodes,
      checks,
      manager === undefined ? [] : this.#observeAccount(manager),
      this.#observeDNS(view, checks),
      Promise.all(view.awaitsPods ? kubelets.map((kubelet) => this.#observePods(kubelet)) : []),
    ]);
    if (nodes === undefined) return [];
    const observations = [
      health,
      account,
      kubelets.map((kubelet) => this.#observeNode(view, kubelet, nodes, manager)),
      observeSecondNetworks(kubelets, nodes),
      pods,
      dns,
    ].flat();
    return Promise.all(observations.map((observation) => conditionOf(observation, view)));
  }

  async #observeHealth({ connect, readCredentials }: LabView, component: Component): Promise<Observation> {
    const { name, kind, address, startedAtMs } = component;
    const base = { type: healthTypes[kind] ?? "", code: "process-not-ready", subject: name } as const;
    if (startedAtMs === undefined) return { ...base, failure: `${name} is not running` };
    const endpoint = kind === "apiserver" ? { address, port: apiserverPorts.rest } : healthEndpointOf(component);
    if (endpoint === undefined) return { ...base, failure: false };
    const tls = (kind === "apiserver" && readCredentials) || kind !== "proxy";
    let code = await probeHealth(connect, endpoint, readinessPath, tls, this.timeoutMs());
    // Upstream's controller manager and kube-proxy have no /readyz.
    if (code !== undefined && code >= 400 && code < 500) code = await probeHealth(connect, endpoint, "/healthz", tls, this.timeoutMs());
    const failure = `${name} is not ready: it ${code === undefined ? "does not respond to" : "fails"} its readiness check`;
    return { ...base, failure: (code === undefined || code >= 500) && failure };
  }

  async #observeAccount(manager: Component): Promise<Observation> {
    const [name, signal] = [{ namespace: "default", name: "default" }, AbortSignal.timeout(this.timeoutMs())];
    const account = await this.client.get(resources.serviceAccounts, name, { signal }).catch(() => undefined);
    const base = { type: "ServiceAccount", subject: manager.name };
    const failure = account === undefined && "the default ServiceAccount is missing in the namespace default";
    if (isControllerEnabled(manager, ["serviceaccount-controller", "serviceaccount"]))
      return { ...base, code: "default-account-missing", failure };
    const disabled = failure && `${failure}: --controllers disables serviceaccount-controller`;
    return { ...base, code: "default-account-disabled", failure: disabled, isOptional: true };
  }

  #observeNode(view: LabView, kubelet: Component, nodes: readonly corev1.Node[], manager: Component | undefined): Observation {
    const subject = hostOf(kubelet.name);
    const observation = (reason: string | undefined, culprit = kubelet.name): Observation => ({
      type: "Node",
      code: "node-not-ready",
      subject,
      culprit,
      failure: reason !== undefined && `${subject} is not Ready: ${reason}`,
      ...(view.optionalNodes?.includes(subject) && { isOptional: true }),
    });
    const node = nodes.find(({ metadata }) => metadata?.name === subject);
    if (node === undefined) return observation("it is not registered");
    const ready = node.status?.conditions?.find(({ type }) => type === "Ready");
    const run = String(kubelet.startedAtMs);
    if (isSinceStart(kubelet, ready?.lastHeartbeatTime)) this.#seen.set(kubelet.name, run);
    if (this.#seen.get(kubelet.name) !== run) return observation("its kubelet has not reported since it started");
    const missing = view.lacksPodNetwork && findMissingPlugin(ready);
    if (missing) return { ...observation(missing), code: "pod-network-missing", isOptional: true, culprit: "" };
    if (ready?.status !== "True") return observation(ready?.message ?? "its kubelet gives no reason");
    // The scheduler goes by these taints, which only that controller removes.
    const taint = node.spec?.taints?.find(({ key = "" }) => readinessTaints.includes(key));
    const isRemoved = manager === undefined || isControllerEnabled(manager, ["node-lifecycle-controller", "nodelifecycle"]);
    return observation(taint && isRemoved ? `it still has the taint ${taint.key}` : undefined, manager?.name);
  }

  async #observePods(kubelet: Component): Promise<Observation> {
    const [subject, fact, run] = [hostOf(kubelet.name), `pods of ${kubelet.name}`, String(kubelet.startedAtMs)];
    const base = { type: "Pods", code: "node-not-ready", subject, culprit: kubelet.name } as const;
    if (this.#seen.get(fact) === run) return { ...base, failure: false };
    const selection = { fieldSelector: `spec.nodeName=${subject}`, signal: AbortSignal.timeout(this.timeoutMs()) };
    const list = await this.client.list<corev1.Pod>(resources.pods, selection).catch(() => undefined);
    const returning = list && findReturningPods(list.items, kubelet, Date.now());
    if (returning?.length === 0) this.#seen.set(fact, run);
    return { ...base, failure: returning?.length !== 0 && `${subject} has not restarted ${returning?.join(", ") ?? "its pods"}` };
  }

  /** Each server, then the Service, then the path to it from each node whose proxy is ready. */
  async #observeDNS(view: LabView, checks: Promise<Observation[]>): Promise<Observation[]> {
    const servers = view.components.filter(({ kind }) => kind === "dns");
    if (servers[0] === undefined) return [];
    const name = `kubernetes.default.svc.${flagValue(servers[0], "cluster-domain") ?? addressPlan.clusterDomain}`;
    const code = "dns-not-answering";
    const ofServer = async ({ name: subject, address, startedAtMs }: Component): Promise<Observation> => {
      const answers = startedAtMs !== undefined && (await probeDNS(view.connect, address, name, this.timeoutMs()));
      return { type: "DNS", code, subject, failure: !answers && `${subject} does not resolve kubernetes.default` };
    };
    const ofProxy = async (proxy: Component): Promise<Observation> => {
      const [node, run] = [hostOf(proxy.name), `${proxy.startedAtMs} ${view.networkKey}`];
      // A proxy may have synced before the Service existed. A query costs a process, so a success counts for the whole run.
      if (this.#seen.get(proxy.name) !== run && (await view.probeDNSService?.(node, name)) !== false) this.#seen.set(proxy.name, run);
      const failure = this.#seen.get(proxy.name) !== run && `${node} gets no answer from the DNS Service`;
      return { type: "DNSService", code, subject: proxy.name, failure };
    };
    const [hasEndpoints, ...found] = await Promise.all([this.#hasDNSEndpoints(), ...servers.map(ofServer)]);
    const missing = !hasEndpoints && "the Service kube-system/kube-dns is missing or has no ready endpoints";
    const isServed = hasEndpoints && found.some(({ failure }) => failure === false);
    const ready = (await checks).flatMap(({ type, subject, failure }) => (type === "Proxy" && failure === false ? subject : []));
    const proxies = view.components.filter((one) => ready.includes(one.name) && flagValue(one, "proxy-mode") !== "routes");
    const paths = isServed ? await Promise.all(proxies.map(ofProxy)) : [];
    return [...found, { type: "DNSService", code, subject: "kube-dns", failure: missing }, ...paths];
  }

  async #hasDNSEndpoints(): Promise<boolean> {
    const [namespace, signal] = ["kube-system", AbortSignal.timeout(this.timeoutMs())];
    const labelSelector = "kubernetes.io/service-name=kube-dns";
    const [slices] = await Promise.all([
      this.client.list<discoveryv1.EndpointSlice>(resources.endpointSlices, { namespace, labelSelector, signal }),
      this.client.get(resources.services, { namespace, name: "kube-dns" }, { signal }),
    ]).catch(() => []);
    return slices?.items.some(({ endpoints }) => endpoints?.some(({ conditions }) => conditions?.ready !== false)) === true;
  }
}

const observeSecondNetworks = (kubelets: readonly Component[], nodes: readonly corev1.Node[]): Observation[] =>
  kubelets.flatMap(({ name }): Observation[] => {
    const node = nodes.find(({ metadata }) => metadata?.name === hostOf(name));
    const found = node && findSecondNetwork(node);
    const subject = `${hostOf(name)}/runtime`;
    return found
      ? [{ type: "PodNetwork", code: "two-pod-networks", subject, failure: `on ${hostOf(name)}, ${found}`, isOptional: true, culprit: "" }]
      : [];
  });

async function conditionOf({ failure, culprit, ...base }: Observation, { components, readLog }: LabView): Promise<Condition> {
  if (failure === false) return { ...base, isMet: true, message: "" };
  const process = components.find(({ name }) => name === (culprit ?? base.subject))?.name;
  const error = process === undefined ? undefined : lastError(await readLog(process), Date.now() - errorAgeMsMax);
  return { ...base, isMet: false, message: failure, ...(process && error && { lastError: { process, ...error } }) };
}
