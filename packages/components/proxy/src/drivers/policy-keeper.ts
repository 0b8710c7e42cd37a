// Holds this node's pods to the NetworkPolicies and ClusterNetworkPolicies.
//
// Owns:  its informers and the kernel's table of policies.
// P1. Pods, namespaces and the node are watched only once there is a policy: a cluster without any pays for one empty watch.
// P2. What a proxy before this one installed stays until this one knows everything.
// P3. A new pod of this node is held back until the kernel knows its address: that does not wait for the least time between two syncs.
import { type Clock, delay, type Logger, Notifier, type Random, startDeadline } from "@lenj/base";
import { type ApiClient, type Informer, InformerFactory, resources } from "@lenj/client";
import type { corev1, networkingv1 } from "@lenj/proto/k8s";
import type { IPFamily } from "../core/ip-family.js";
import type { TableContent } from "../core/nft-table.js";
import { isEmptyPlan, planPolicies } from "../core/policy/policy-plan.js";
import { keepPolicyPartOfPod } from "../core/policy/policy-pods.js";
import { canaryOf, formatNoPolicies, formatPolicies, formatPolicyChange } from "../core/policy/policy-table.js";
import type { SystemPeer } from "../core/policy/system-peers.js";
import { ClusterPolicies } from "./cluster-policies.js";

const retryMs = 1_000;
/** A proxy that may not look for ClusterNetworkPolicies goes on without them. */
const clusterPoliciesMsMax = 5_000;

export interface PolicyKeeperOptions {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly nodeName: string;
  readonly minSyncPeriodMs: number;
  readonly systemPeers?: readonly SystemPeer[];
  readonly families: readonly IPFamily[];
  /** Runs an nft script. */
  readonly executeScript: (script: string) => unknown;
}

export class PolicyKeeper {
  readonly #informers: InformerFactory;
  readonly #policies: Informer<networkingv1.NetworkPolicy>;
  readonly #clusterPolicies: ClusterPolicies;
  #pods: Informer<corev1.Pod> | undefined;
  #namespaces: Informer<corev1.Namespace> | undefined;
  #node: Informer<corev1.Node> | undefined;
  /** What is not there is unknown. Without a policy there is no table. */
  #installed: ReadonlyMap<IPFamily, Installed> = new Map();
  #isLost = false;
  readonly #changes = new Notifier();
  /** Ends the pause after a sync. */
  #hurry = new AbortController();

  constructor(readonly options: PolicyKeeperOptions) {
    this.#informers = new InformerFactory(options);
    this.#policies = this.#informers.informer<networkingv1.NetworkPolicy>(resources.networkPolicies);
    this.#policies.addHandler(this.#onChange);
    this.#clusterPolicies = new ClusterPolicies(options, this.#touch);
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.options;
    this.#informers.start();
    this.#clusterPolicies.start();
    // P2.
    const deadline = startDeadline(clock, clusterPoliciesMsMax, signal);
    await this.#clusterPolicies.whenKnown(deadline.signal).catch(() => undefined);
    deadline.cancel();
    this.#changes.notify();
    for (;;) {
      await this.#informers.waitForSync(signal);
      await this.#changes.wait(clock, undefined, signal);
      signal.throwIfAborted();
      this.#hurry = new AbortController();
      try {
        await this.#sync(signal);
        await this.#pause(signal);
      } catch (error) {
        signal.throwIfAborted();
        this.#installed = new Map();
        this.#changes.notify();
        logger.error("NetworkPolicies could not be put into the kernel", { error });
        await delay(clock, retryMs, signal);
      }
    }
  }

  /** See table-monitor.ts. */
  canaries(): string[] {
    return [...this.#installed].flatMap(([family, content]) => (content === "no table" ? [] : canaryOf(family)));
  }

  resync(isLost: boolean): void {
    this.#isLost ||= isLost;
    if (isLost) this.#touch();
  }

  /** The rules stay: policies hold while the proxy is away. */
  async close(): Promise<void> {
    await Promise.all([this.#informers.close(), this.#clusterPolicies.close()]);
  }

  async #pause(signal: AbortSignal): Promise<void> {
    const hurry = this.#hurry;
    const onAbort = (): void => hurry.abort();
    signal.throwIfAborted();
    signal.addEventListener("abort", onAbort, { once: true });
    await delay(this.options.clock, this.options.minSyncPeriodMs, hurry.signal).catch(() => undefined);
    signal.removeEventListener("abort", onAbort);
    signal.throwIfAborted();
  }

  async #sync(signal: AbortSignal): Promise<void> {
    const policies = this.#policies.lister.list();
    const clusterPolicies = this.#clusterPolicies.list();
    if (policies.length + clusterPolicies.length > 0 && this.#pods === undefined) await this.#watchPods(signal);
    const input = { policies, clusterPolicies, pods: this.#pods?.lister.list() ?? [], namespaces: this.#namespaces?.lister.list() ?? [] };
    const { podCIDRs = [], podCIDR = "" } = this.#node?.lister.list()[0]?.spec ?? {};
    const podRanges = podCIDRs.length > 0 || podCIDR === "" ? podCIDRs : [podCIDR];
    const { nodeName, systemPeers = [] } = this.options;
    const desired = new Map(
      this.options.families.map((family): [IPFamily, Installed] => {
        const content = planPolicies({ ...input, nodeName, systemPeers, podRanges, family });
        return [family, isEmptyPlan(content) ? "no table" : content];
      }),
    );
    if (this.#isLost) this.#installed = new Map();
    this.#isLost = false;
    const scriptFrom = (installed: ReadonlyMap<IPFamily, Installed>): string =>
      [...desired].map(([family, content]) => changeOf(installed.get(family), content, family)).join("");
    const script = scriptFrom(this.#installed);
    try {
      if (script !== "") await this.options.executeScript(script);
    } catch (error) {
      if (this.#installed.size === 0) throw error;
      // A change can be too large for one transaction, and a replacement cannot.
      await this.options.executeScript(scriptFrom(new Map()));
    }
    this.#installed = desired;
  }

  async #watchPods(signal: AbortSignal): Promise<void> {
    this.#pods = this.#informers.informer<corev1.Pod>(resources.pods, { transform: keepPolicyPartOfPod });
    this.#namespaces = this.#informers.informer<corev1.Namespace>(resources.namespaces);
    this.#node = this.#informers.informer<corev1.Node>(resources.nodes, { fieldSelector: `metadata.name=${this.options.nodeName}` });
    this.#pods.addHandler({ onAdd: (pod) => this.#onPod(undefined, pod), onUpdate: this.#onPod, onDelete: this.#touch });
    this.#node.addHandler(this.#onChange);
    this.#namespaces.addHandler(this.#onChange);
    this.#informers.start();
    await this.#informers.waitForSync(signal);
  }

  readonly #touch = (): void => this.#changes.notify();

  /** P3. */
  readonly #onPod = (before: corev1.Pod | undefined, after: corev1.Pod): void => {
    if (after.spec?.nodeName === this.options.nodeName && after.status?.podIP !== before?.status?.podIP) this.#hurry.abort();
    this.#touch();
  };

  readonly #onChange = { onAdd: this.#touch, onUpdate: this.#touch, onDelete: this.#touch };
}

type Installed = TableContent | "no table";

/** The script from what is in the kernel to what shall be; empty when that is the same. */
function changeOf(installed: Installed | undefined, desired: Installed, family: IPFamily): string {
  if (desired === "no table") return installed === "no table" ? "" : formatNoPolicies(family);
  return installed === undefined || installed === "no table"
    ? formatPolicies(desired, family)
    : formatPolicyChange(installed, desired, family);
}
