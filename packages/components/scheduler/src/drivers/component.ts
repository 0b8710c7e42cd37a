// The scheduler on a machine: from its flags to its parts at work.

import { readFileSync } from "node:fs";
import { hostname } from "node:os";
import { decodeText } from "@lenj/apimachinery/yaml";
import { componentAgent, emulatedVersion, TaskGroup } from "@lenj/base";
import { createApiClient, loadKubeconfig } from "@lenj/client";
import {
  type ComponentContext,
  type ComponentDefinition,
  createClientMetrics,
  type RunningComponent,
  registerBuildInfo,
  serveHealth,
  serverIdentity,
} from "@lenj/component-base";
import { type LeaderElectorOptions, LeadersClient, runAsLeader } from "@lenj/controller-runtime";
import { DelegatedAccess } from "@lenj/controller-runtime/access";
import { createScheduler } from "../assembly.js";
import { configure, type SchedulerOptions, schedulerFlags, validateSchedulerOptions } from "../options.js";
import { Extender } from "../scheduling/extender.js";
import { createExtenderTransport } from "./extender-http.js";

async function start(flags: SchedulerOptions, context: ComponentContext): Promise<RunningComponent> {
  const { logger, clock, random, metrics, health, emulation } = context;
  const { options, settings, extenders } = configure(flags, (path) => decodeText(readFileSync(path)));
  if (options.kubeconfig === "") throw new Error(`--kubeconfig is required where ${options.config} has no clientConnection.kubeconfig`);
  registerBuildInfo(metrics, emulatedVersion());
  const clientConfig = { ...(await loadKubeconfig(options.kubeconfig)), userAgent: componentAgent("kube-scheduler") };
  const client = await createApiClient(clientConfig, { clock, logger, onRequest: createClientMetrics(metrics) });
  const leader = new LeadersClient(client, clock);
  const scheduler = createScheduler(
    {
      client: options.leaderElect ? leader : client,
      hostname: hostname(),
      clock,
      random,
      logger,
      metrics,
      emulation,
      extenders: extenders.map((one) => new Extender(one, createExtenderTransport(one))),
    },
    settings,
  );
  const candidacy = (): LeaderElectorOptions => ({
    config: {
      namespace: options.leaderElectResourceNamespace,
      name: options.leaderElectResourceName,
      identity: `${hostname()}_${Buffer.from(random.bytes(8)).toString("hex")}`,
      leaseDurationMs: options.leaderElectLeaseDuration,
      renewDeadlineMs: options.leaderElectRenewDeadline,
      retryPeriodMs: options.leaderElectRetryPeriod,
    },
    client,
    clock,
    random,
    logger,
    onRenewed: leader.leadUntil,
  });
  health.register("informer-sync", () => {
    if (!scheduler.hasSynced) throw new Error(`Not synced: ${scheduler.unsynced().join(", ")}`);
  }, ["readyz"]);
  if (options.leaderElect) health.register("leader", leader.checkLeading, []);
  const server =
    options.securePort === 0
      ? undefined
      : await serveHealth({
          address: options.bindAddress,
          port: options.securePort,
          health,
          metrics,
          journal: scheduler.journal,
          moreMetrics: { "/metrics/resources": scheduler.resourceMetrics() },
          tls: { ...(await serverIdentity(options, clock.wallMs())), ca: clientConfig.caData },
          access: new DelegatedAccess({ allowAnonymous: true, reviewTokens: true }, { client, clock }),
        });

  const election = new TaskGroup();
  scheduler.watch();
  if (options.leaderElect) election.run("leader election", (signal) => runAsLeader(candidacy(), () => scheduler.start(), signal));
  else scheduler.start();
  return {
    failed: Promise.race([election.failed, scheduler.failed]),
    close: async () => {
      // The lease goes last: nobody else may schedule while a binding of ours is under way.
      await scheduler.stop();
      await election.close();
      await scheduler.close();
      await client.close();
      await server?.close();
    },
  };
}

export const component: ComponentDefinition<typeof schedulerFlags> = {
  name: "lenj-scheduler",
  description: "The Lenj scheduler assigns pods to nodes.",
  flags: schedulerFlags,
  emulates: true,
  validate: validateSchedulerOptions,
  start,
};
