// Watches Services, EndpointSlices, ServiceCIDRs and Nodes and keeps the kernel at what they say.
//
// Y1. A change is applied at once, or `minSyncPeriodMs` after the last sync; changes in between are one sync.
// Y2. A failed sync is tried again after `retryMs`; the loop itself never ends by it.

import type { Clock, Logger } from "@lenj/base";
import { defined, delay, Notifier } from "@lenj/base";
import { type Informer, type InformerFactory, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { Counter, Gauge, Histogram, type Registry } from "prom-client";
import { isProxyHealthy, type ProxyState, removalTaint } from "../core/proxy-health.js";
import { planRoutes } from "../core/route-plan.js";
import { rememberHalfClosed } from "./conntrack-timeouts.js";
import { routeLoopback } from "./forwarding.js";
import type { HealthPorts } from "./health-ports.js";
import { PodNetwork } from "./pod-network.js";
import { ServiceKeeper } from "./service-keeper.js";

export interface SyncLoopOptions {
  readonly informers: InformerFactory;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Registry;
  readonly nodeName: string;
  readonly clusterCIDR: string;
  readonly minSyncPeriodMs: number;
  readonly closeWaitMs: number;
  readonly servesAllAddresses: boolean;
  /** False: another proxy does, and only the pods' network is kept. */
  readonly servesServices: boolean;
  /** False: a CNI plugin does. */
  readonly keepsPodNetwork: boolean;
  readonly onHealthPortFailure: HealthPorts["onFailure"];
}

const retryMs = 1_000;

export class SyncLoop {
  readonly #podNetwork: PodNetwork | undefined;
  readonly #serviceKeeper: ServiceKeeper | undefined;
  readonly #nodes: Informer<corev1.Node>;
  readonly #durations: Histogram;
  readonly #failures: Counter;
  readonly #lastSync: Gauge;
  readonly #changes = new Notifier();
  #isFailing = false;
  #lastSyncMs: number | undefined;
  #pendingSinceMs: number | undefined;
  /** What the next sync must not assume to be in the kernel. */
  #doubt: "routes" | "tables" | undefined;

  constructor(readonly options: SyncLoopOptions) {
    const { informers, metrics } = options;
    const onChange = (): void => this.#changes.notify();
    this.#podNetwork = options.keepsPodNetwork ? new PodNetwork(options.clusterCIDR) : undefined;
    this.#serviceKeeper = options.servesServices
      ? new ServiceKeeper({ ...options, onChange, isHealthy: () => isProxyHealthy(this.state, options.clock.wallMs()) })
      : undefined;
    this.#nodes = informers.informer<corev1.Node>(resources.nodes, { transform: keepNetworkOfNode });
    this.#nodes.addHandler({ onAdd: onChange, onUpdate: onChange, onDelete: onChange });
    this.#durations = new Histogram({
      name: "kubeproxy_sync_proxy_rules_duration_seconds",
      help: "SyncProxyRules latency in seconds",
      registers: [metrics],
    });
    this.#failures = new Counter({
      name: "kubeproxy_sync_proxy_rules_nftables_sync_failures_total",
      help: "Cumulative proxy nftables sync failures",
      registers: [metrics],
    });
    this.#lastSync = new Gauge({
      name: "kubeproxy_sync_proxy_rules_last_timestamp_seconds",
      help: "The last time proxy rules were successfully synced",
      registers: [metrics],
    });
  }

  /** True once the kernel was brought to a complete state, except while the latest sync has failed. */
  get hasSynced(): boolean {
    return this.#lastSyncMs !== undefined && !this.#isFailing;
  }

  get state(): ProxyState {
    const node = this.#nodes.lister.get(undefined, this.options.nodeName);
    return { lastSyncMs: this.#lastSyncMs, pendingSinceMs: this.#pendingSinceMs, families: this.#serviceKeeper?.families ?? [], node };
  }

  async run(signal: AbortSignal): Promise<void> {
    const { informers, clock, logger, minSyncPeriodMs } = this.options;
    await informers.waitForSync(signal);
    this.#changes.notify();
    for (;;) {
      await this.#changes.wait(clock, undefined, signal);
      signal.throwIfAborted();
      try {
        this.#pendingSinceMs ??= clock.wallMs();
        await this.#sync();
        this.#pendingSinceMs = undefined;
        this.#isFailing = false;
        await delay(clock, minSyncPeriodMs, signal);
      } catch (error) {
        signal.throwIfAborted();
        this.#isFailing = true;
        this.#failures.inc();
        this.#changes.notify();
        logger.error("Sync failed", { error });
        await delay(clock, retryMs, signal);
      }
    }
  }

  /** See table-monitor.ts. */
  canaries(): string[] {
    return this.hasSynced ? [...(this.#serviceKeeper?.canaries() ?? []), ...(this.#podNetwork?.canaries() ?? [])] : [];
  }

  resync(isLost: boolean): void {
    this.#doubt = isLost ? "tables" : (this.#doubt ?? "routes");
    this.#changes.notify();
  }

  async close(): Promise<void> {
    await this.#serviceKeeper?.close();
  }

  async #sync(): Promise<void> {
    const { clock, nodeName, logger } = this.options;
    const isFirst = this.#lastSyncMs === undefined;
    const startedMs = clock.monotonicMs();
    if (this.#doubt === "tables") this.#serviceKeeper?.forget();
    if (this.#doubt !== undefined) this.#podNetwork?.forget(this.#doubt === "tables");
    this.#doubt = undefined;
    const nodes = this.#nodes.lister.list();
    const services = await this.#serviceKeeper?.sync(nodes);
    if (isFirst && services !== undefined) {
      rememberHalfClosed(this.options.closeWaitMs, logger);
      if (this.options.servesAllAddresses) routeLoopback(logger);
    }
    const routesChanged = await this.#podNetwork?.sync(planRoutes(nodes, nodeName));
    const tookMs = clock.monotonicMs() - startedMs;
    this.#durations.observe(tookMs / 1_000);
    this.#lastSyncMs = clock.wallMs();
    this.#lastSync.set(this.#lastSyncMs / 1_000);
    if (isFirst || services?.rulesChanged === true || routesChanged)
      logger.info("Synced", { ...services, routesChanged, tookMs: Math.round(tookMs) });
  }
}

/** Nodes change every few seconds in ways the proxy does not care for; what it keeps is small. */
function keepNetworkOfNode(node: corev1.Node): corev1.Node {
  const { name, uid, resourceVersion, deletionTimestamp } = node.metadata ?? {};
  return {
    metadata: {
      ...defined({ name, uid, resourceVersion, deletionTimestamp }),
      labels: node.metadata?.labels ?? {},
    },
    spec: defined({
      podCIDR: node.spec?.podCIDR,
      podCIDRs: node.spec?.podCIDRs,
      taints: node.spec?.taints?.filter(({ key }) => key === removalTaint),
    }),
    status: { addresses: node.status?.addresses ?? [] },
  };
}
