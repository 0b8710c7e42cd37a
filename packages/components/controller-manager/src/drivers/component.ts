// The controller-manager on a machine: from its flags to its parts at work.

import { hostname } from "node:os";
import { componentAgent, emulatedVersion, TaskGroup } from "@lenj/base";
import { createApiClient, createDiscoveryClient, createTokenClients, loadKubeconfig } from "@lenj/client";
import {
  type ComponentContext,
  type ComponentDefinition,
  createClientMetrics,
  type RunningComponent,
  registerBuildInfo,
  serveHealth,
  serverIdentity,
} from "@lenj/component-base";
import { createQueueMetrics, type LeaderElectorOptions, LeadersClient, runAsLeader } from "@lenj/controller-runtime";
import { DelegatedAccess } from "@lenj/controller-runtime/access";
import { type ControllerManagerPorts, createControllerManager } from "../assembly.js";
import { fakeVolumes } from "../fake-volumes.js";
import { AccountToken } from "../identity/account-token.js";
import { type ControllerManagerOptions, configOf, flags, validateOptions } from "../options.js";
import { openLocalPaths } from "./local-paths.js";
import { openVolumeFolders } from "./volume-directories.js";

async function start(options: ControllerManagerOptions, component: ComponentContext): Promise<RunningComponent> {
  const { logger, clock, random, metrics, health, emulation } = component;
  const clientConfig = { ...(await loadKubeconfig(options.kubeconfig)), userAgent: componentAgent("kube-controller-manager") };
  registerBuildInfo(metrics, emulatedVersion());
  const onRequest = createClientMetrics(metrics);
  const client = await createApiClient(clientConfig, { clock, logger, onRequest });
  const discovery = await createDiscoveryClient(clientConfig, { clock });
  const leader = new LeadersClient(client, clock);
  const accounts = options.useServiceAccountCredentials ? await createTokenClients(clientConfig, { clock, onRequest }) : undefined;
  const own = options.leaderElect ? leader : client;
  const manager = createControllerManager(
    {
      client: own,
      clientOf:
        accounts &&
        ((account) => {
          const client = accounts.clientOf(new AccountToken(account, own, clock));
          return options.leaderElect ? leader.alongside(client) : client;
        }),
      discovery,
      clock,
      random,
      logger,
      queueMetrics: createQueueMetrics(metrics),
      metrics,
      emulation,
      timeZone: localTimeZone(),
      volumeFolders:
        options.volumeFolder === "" ? undefined : (options.fakeVolumes ? fakeVolumes : openVolumeFolders)(options.volumeFolder),
      localPaths: options.localPathNodeRoot === "" ? undefined : openLocalPaths(options.localPathNodeRoot, options.localPathMount),
    },
    configOf(options),
    options.controllers,
  );
  health.register("informer-sync", () => {
    // Other resources may be unavailable for good, such as one whose conversion webhook is down.
    const unsynced = manager.unsynced().filter((resource) => ["pods", "nodes", "services", "namespaces"].includes(resource));
    if (unsynced.length > 0) throw new Error(`Not synced: ${unsynced.join(", ")}`);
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
          journal: manager.journal,
          tls: { ...(await serverIdentity(options, clock.wallMs())), ca: clientConfig.caData },
          access: new DelegatedAccess({ allowAnonymous: true, reviewTokens: true }, { client, clock }),
        });
  const tasks = new TaskGroup();
  if (options.leaderElect)
    tasks.run("leader election", (signal) =>
      runAsLeader({ ...candidacy(options, { client, clock, random, logger }), onRenewed: leader.leadUntil }, () => manager.start(), signal),
    );
  else manager.start();
  return {
    failed: Promise.race([tasks.failed, manager.failed]),
    // Work ends before the lease is released: two active controller-managers would undo each other's work.
    close: async () => {
      await manager.close();
      await tasks.close();
      await server?.close();
      await discovery.close();
      await accounts?.close();
      await client.close();
    },
  };
}

/** The first use of Intl costs a process 5 MB, so a zone that is always UTC is not looked up. */
function localTimeZone(): string | undefined {
  const isUTC = [0, 6].every((month) => new Date(new Date().getFullYear(), month).getTimezoneOffset() === 0);
  return isUTC ? undefined : new Intl.DateTimeFormat().resolvedOptions().timeZone;
}

function candidacy(
  options: ControllerManagerOptions,
  dependencies: Pick<ControllerManagerPorts, "client" | "clock" | "random" | "logger">,
): LeaderElectorOptions {
  return {
    ...dependencies,
    config: {
      namespace: options.leaderElectResourceNamespace,
      name: options.leaderElectResourceName,
      identity: `${hostname()}_${Buffer.from(dependencies.random.bytes(16)).toString("hex")}`,
      leaseDurationMs: options.leaderElectLeaseDuration,
      renewDeadlineMs: options.leaderElectRenewDeadline,
      retryPeriodMs: options.leaderElectRetryPeriod,
    },
    onNewLeader: (identity) => dependencies.logger.info("New leader elected", { identity }),
  };
}

export const component: ComponentDefinition<typeof flags> = {
  name: "lenj-controller-manager",
  description: "Runs the control loops that bring the cluster to its desired state.",
  flags,
  emulates: true,
  validate: validateOptions,
  start,
};
