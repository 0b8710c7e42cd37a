// Wiring of the process: options to configuration, the api client, the kubelet, its servers.

import { dirname } from "node:path";
import { componentAgent, TaskGroup } from "@lenj/base";
import { type ApiClient, createApiClient, loadKubeconfig } from "@lenj/client";
import type { ComponentContext, RunningComponent } from "@lenj/component-base";
import { createClientMetrics, readTLSFiles, serveHealth, serverIdentity, watchTLSFiles } from "@lenj/component-base";
import { decideConfig } from "./config/config.js";
import { configDocument } from "./config/config-document.js";
import { withConfigFile } from "./config/drivers/config-source.js";
import { type HostKubelet, startKubelet } from "./drivers/host-kubelet.js";
import { isIdle, splitThresholds } from "./eviction/core/thresholds.js";
import { bootstrapIdentity, keepIdentity, keepServingCertificate } from "./identity/drivers/bootstrap.js";
import { ReplaceableClient } from "./identity/replaceable-client.js";
import { delayShutdown } from "./node/drivers/logind.js";
import { onPowerSignal } from "./node/drivers/power-signal.js";
import { nameProcess } from "./node/drivers/process-name.js";
import type { KubeletOptions } from "./options.js";
import { Gate } from "./server/drivers/caller.js";
import { type KubeletServer, startKubeletServer } from "./server/drivers/kubelet-server.js";
import { NodeUsageReader } from "./stats/drivers/node-usage.js";
import { readPodUsage } from "./stats/drivers/pod-usage.js";

export async function startProcess(given: KubeletOptions, context: ComponentContext): Promise<RunningComponent> {
  const { clock, random, logger } = context;
  const options = await withConfigFile(given, (message) => logger.warn(message, { file: given.config }));
  for (const [signal, amount] of splitThresholds(`${given.evictionHard},${given.evictionSoft}`))
    if (isIdle(signal, amount)) logger.warn("Ignoring an unsupported eviction threshold", { signal, amount });
  const config = decideConfig(options);
  nameProcess();
  await bootstrapIdentity(options, context);
  const { metrics } = context;
  const onRequest = createClientMetrics(metrics);
  const first = await createApiClient(
    { ...(await loadKubeconfig(options.kubeconfig)), userAgent: componentAgent("kubelet") },
    { clock, logger, onRequest },
  );
  const client = new ReplaceableClient(first, clock);
  const tasks = new TaskGroup();
  if (options.rotateCertificates)
    tasks.run("client certificate", (signal) => keepIdentity(options, { client, clock, random, logger, metrics, onRequest }, signal));
  const host = await startKubelet(config, { client, clock, random, logger, metrics });
  context.health.register("syncloop", () => {
    const problem = host.kubelet.health.observerProblem();
    if (problem !== undefined) throw new Error(problem);
  });
  const server = await startServer(options, { host, client, context });
  if (options.rotateServerCertificates && options.tlsCertFile === "") {
    const show = ({ cert, key }: { cert: string; key: string }): void =>
      server.replaceTLS({ cert, key, ca: readTLSFiles({ caFile: options.clientCaFile }).ca });
    tasks.run("serving certificate", (signal) =>
      keepServingCertificate(options, { client, clock, random, logger, metrics, addresses: config.nodeIPs, show }, signal),
    );
  }
  const files = { certFile: options.tlsCertFile, keyFile: options.tlsPrivateKeyFile, caFile: options.clientCaFile };
  const stopWatching = watchTLSFiles(files, ({ cert, key, ca }) => {
    if (cert !== undefined && key !== undefined) server.replaceTLS({ cert, key, ca });
  });
  const health =
    options.healthzPort === 0
      ? undefined
      : await serveHealth({
          address: options.healthzBindAddress,
          port: options.healthzPort,
          health: context.health,
          metrics: context.metrics,
        });
  let stops: (() => void)[] = [];
  const finished = new Promise<void>((resolve) => {
    const shutDown = (): void => void host.kubelet.shutDown().then(resolve);
    const neededSeconds = config.shutdown.reduce((sum, { graceSeconds }) => sum + graceSeconds, 0);
    stops = [onPowerSignal(shutDown), delayShutdown(neededSeconds, logger, shutDown)];
  });
  return {
    failed: Promise.race([host.failed, tasks.failed]),
    finished,
    close: async () => {
      for (const stop of stops) stop();
      stopWatching();
      await health?.close();
      await server.close();
      await tasks.close();
      await host.close();
      await client.close();
    },
  };
}

/** The kubelet's HTTPS server. Rejects with the listen error. */
export async function startServer(
  options: KubeletOptions,
  owned: {
    readonly host: HostKubelet;
    readonly client: ApiClient;
    readonly context: Pick<ComponentContext, "clock" | "logger" | "health" | "metrics">;
  },
): Promise<KubeletServer> {
  const { host, client, context } = owned;
  const { kubelet, cri, observer } = host;
  const { clock, logger, health, metrics } = context;
  const identity = await serverIdentity(options, clock.wallMs());
  const { ca } = readTLSFiles({ caFile: options.clientCaFile });
  const { nodeName, rootDirectory } = kubelet.config;
  const nowMs = (): number => clock.wallMs();
  const usage = new NodeUsageReader({ nodeName, rootDirectory, memoryBytes: kubelet.facts.memoryBytes, nowMs });
  const known = { pods: () => kubelet.pods(), runtimeOf: (uid: string) => observer.get(uid) };
  return startKubeletServer(
    { address: options.address, port: options.port, tls: { ...identity, ca } },
    {
      cri,
      logger,
      health,
      metrics,
      ...known,
      findContainer: (id) =>
        [...observer.all().flatMap((pod) => pod.containers), ...(kubelet.systemPods?.containers ?? [])].find((one) => one.id === id),
      streamRefusalOf: (uid) => kubelet.systemPods?.refusalOf(uid),
      addressOf: (uid) => kubelet.systemPods?.addressOf(uid),
      nowMs,
      // /var/log, unless the pods' logs were put elsewhere.
      logRoot: dirname(kubelet.config.podLogRoot),
      gate: new Gate(
        {
          nodeName,
          allowAnonymous: options.anonymousAuth,
          reviewTokens: options.authenticationTokenWebhook,
          alwaysAllow: options.authorizationMode === "AlwaysAllow",
        },
        { client, clock },
      ),
      nodeUsage: () => usage.read(),
      podUsage: async () => [...(await readPodUsage({ cri, groups: host.cgroups, ...known })), ...(kubelet.systemPods?.usage ?? [])],
      volumeUsage: host.volumeUsage,
      probeMetrics: () => kubelet.probes.counts.metrics(),
      configuration: () => configDocument(options),
    },
  );
}
