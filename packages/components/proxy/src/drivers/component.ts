// The proxy on a machine: from its flags to its parts at work.

import { componentAgent, TaskGroup } from "@lenj/base";
import { createApiClient, InformerFactory, loadKubeconfig } from "@lenj/client";
import {
  type ComponentContext,
  type ComponentDefinition,
  createClientMetrics,
  NftTables,
  type RunningComponent,
} from "@lenj/component-base";
import { systemPeersOf } from "../core/policy/system-peers.js";
import { defaultMetricsAddress, listOf, type ProxyOptions, parseBindAddress, proxyFlags, validateProxyOptions } from "../options.js";
import { kernelFamilies } from "./kernel-families.js";
import { removeServiceRules } from "./kernel-rules.js";
import { PolicyKeeper } from "./policy-keeper.js";
import { healthPortFailureOf, recordEvent, startOf } from "./proxy-events.js";
import { serveStatus } from "./status-server.js";
import { SyncLoop } from "./sync-loop.js";
import { monitorTables } from "./table-monitor.js";

async function start(options: ProxyOptions, context: ComponentContext): Promise<RunningComponent> {
  const { logger, clock, random, metrics, health } = context;
  if (options.cleanup) {
    await removeServiceRules();
    logger.info("Removed the rules for Services; routes to pods stay");
    return { finished: Promise.resolve(), close: () => Promise.resolve() };
  }
  const client = await createApiClient(
    { ...(await loadKubeconfig(options.kubeconfig)), userAgent: componentAgent("kube-proxy") },
    { clock, logger, onRequest: createClientMetrics(metrics) },
  );
  const informers = new InformerFactory({ client, clock, random, logger });
  const record = (occurrence: ReturnType<typeof startOf>): void =>
    void recordEvent(client, options.hostnameOverride, clock.wallMs(), occurrence).catch((error: unknown) =>
      logger.debug("Failed to write event", { error }),
    );
  const loop = new SyncLoop({
    onHealthPortFailure: (service, error) => record(healthPortFailureOf(options.hostnameOverride, service, error)),
    informers,
    clock,
    logger,
    metrics,
    nodeName: options.hostnameOverride,
    clusterCIDR: options.clusterCidr,
    minSyncPeriodMs: options.nftablesMinSyncPeriod,
    closeWaitMs: options.conntrackTcpTimeoutCloseWait,
    servesAllAddresses: options.nodeportAddresses === "",
    servesServices: options.proxyMode === "nftables",
    keepsPodNetwork: options.podNetwork,
  });
  const policyTables = new NftTables();
  const policies = !options.podNetwork
    ? undefined
    : new PolicyKeeper({
        client,
        clock,
        random,
        logger,
        nodeName: options.hostnameOverride,
        minSyncPeriodMs: options.nftablesMinSyncPeriod,
        families: kernelFamilies,
        executeScript: (script) => policyTables.execute(script),
        systemPeers: systemPeersOf({ dns: listOf(options.dnsAddresses), ingress: listOf(options.ingressAddresses) }),
      });
  health.register("rules-synced", () => {
    if (!loop.hasSynced) throw new Error("The kernel's rules are not up to date");
  }, ["readyz"]);
  const serve = async (role: "health" | "metrics", text: string): Promise<{ close(): Promise<void> } | undefined> => {
    const bind = parseBindAddress(text);
    return bind && serveStatus({ ...bind, role, clock, health, metrics, mode: options.proxyMode, state: () => loop.state });
  };
  // The proxy that programs Services needs the default port. As with kube-proxy, a metrics port that is taken is not fatal.
  const leavesPort = options.proxyMode === "routes" && options.metricsBindAddress === defaultMetricsAddress;
  const servers = await Promise.all([
    serve("health", options.healthzBindAddress),
    serve("metrics", leavesPort ? "" : options.metricsBindAddress).catch(
      (error: unknown) => void logger.warn("Failed to start the metrics server", { error }),
    ),
  ]);
  if (options.proxyMode === "nftables") record(startOf(options.hostnameOverride));
  const tasks = new TaskGroup();
  informers.start();
  tasks.run("sync loop", (signal) => loop.run(signal));
  if (policies !== undefined) tasks.run("network policies", (signal) => policies.run(signal));
  const owners = policies === undefined ? [loop] : [loop, policies];
  tasks.run("table monitor", (signal) => monitorTables(owners, { clock, logger, periodMs: options.nftablesSyncPeriod }, signal));
  return {
    failed: Promise.race([tasks.failed, informers.failed]),
    // The rules stay: services keep working while the proxy is away.
    close: async () => {
      await tasks.close();
      await loop.close();
      await policies?.close();
      await informers.close();
      await client.close();
      await Promise.all(servers.map((server) => server?.close()));
    },
  };
}

export const component: ComponentDefinition<typeof proxyFlags> = {
  name: "lenj-proxy",
  description: "The Lenj proxy makes Services reachable from a node.",
  flags: proxyFlags,
  emulates: true,
  validate: validateProxyOptions,
  start,
};
