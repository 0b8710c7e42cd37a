// The api-server: flags → settings → server, until a signal.

import { isIPv6 } from "node:net";
import { hostname, networkInterfaces } from "node:os";
import { generateUID } from "@lenj/apimachinery";
import { kubernetesRelease, TaskGroup } from "@lenj/base";
import type { ComponentContext } from "@lenj/component-base";
import { createClientMetrics, type RunningComponent, runComponent } from "@lenj/component-base";
import { type Emulation, isGateOn } from "@lenj/component-base/emulation";
import { parseApiFaultSet } from "@lenj/faults";
import { loadDescriptions } from "@lenj/proto/k8s-schema";
import { createAuth } from "./auth/index.js";
import type { ClusterAuthentication } from "./bootstrap/cluster-authentication.js";
import { identityLeaseHook, leaseNameOf } from "./bootstrap/identity-lease.js";
import { isGlobalUnicast, parseIPRange } from "./core/ip-range.js";
import { keptEncodings, keptEncodingsAgeMs } from "./core/kept-encodings.js";
import { parsePortRange } from "./core/port-bitmap.js";
import { createAuthorizationMetrics } from "./drivers/authorization-metrics.js";
import { ConfigurationMetrics } from "./drivers/configuration-metrics.js";
import { debugPages } from "./drivers/debug-pages.js";
import { Certificates } from "./drivers/files/certificates.js";
import { readAdmissionConfiguration } from "./drivers/files/open-admission.js";
import { openAudit } from "./drivers/files/open-audit.js";
import { readEgress } from "./drivers/files/open-egress.js";
import { readTextFile } from "./drivers/files/text-file.js";
import { socketRelay } from "./drivers/http/relay.js";
import { metricsPage } from "./drivers/metrics-page.js";
import { componentChecks } from "./drivers/outbound/component-checks.js";
import { createLoopback } from "./drivers/outbound/loopback.js";
import { openCollector } from "./drivers/outbound/trace-collector.js";
import { WebhookClient } from "./drivers/outbound/webhook-client.js";
import {
  countCertificateDurations,
  createPodSecurityMetrics,
  createWebhookMetrics,
  registerProcessMetrics,
} from "./drivers/server-metrics.js";
import { openStores } from "./drivers/store/open-stores.js";
import { createYAMLParser } from "./drivers/yaml-parser.js";
import { allResources, checkRuntimeConfig, emulatedAPI } from "./emulation/index.js";
import { type APIServerOptions, apiserverFlags, validateOptions } from "./options.js";
import type { KubeletAccess } from "./proxy/subresource-proxies.js";
import { createTracer } from "./request/tracer.js";
import { runCacheChecks } from "./resources/cache-checks.js";
import type { StorageMediaType } from "./resources/schema-codec.js";
import { type RunningServer, startServer } from "./server.js";

const peerGate = "UnknownVersionInteroperabilityProxy";

void runComponent({
  name: "lenj-apiserver",
  description: "Serves the Kubernetes API over REST and gRPC, backed by an etcd v3 store.",
  flags: apiserverFlags,
  emulates: (options, emulation) => [...checkRuntimeConfig(emulation, options.runtimeConfig), ...peerProblems(options, emulation)],
  validate: (options) => validateOptions(options),
  start,
});

const build = {
  commit: "",
  buildDate: "1970-01-01T00:00:00Z",
  runtimeVersion: process.version,
  platform: `${process.platform}/${process.arch === "x64" ? "amd64" : process.arch}`,
};

async function start(options: APIServerOptions, context: ComponentContext): Promise<RunningComponent> {
  const { logger, clock, random, emulation = { release: kubernetesRelease, gates: {} } } = context;
  const certificates = new Certificates(options);
  const address = isGlobalUnicast(options.bindAddress) ? options.bindAddress : "";
  const serverID = leaseNameOf(hostname() + address);
  const metrics = new ConfigurationMetrics(context.metrics, serverID);
  const egress = readEgress(options.egressSelectorConfigFile);
  const collector = openCollector(options.tracingConfigFile, egress, serverID, context);
  const stores = openStores(options, metrics, context);
  const { client } = stores;
  const loopback = createLoopback(options.bindAddress, () => server.port);
  const peerCA = readTextFile(options.peerCaFile);
  const peerIP = options.peerAdvertiseIp || advertiseAddress(options);
  const peerAddress = (): string =>
    `${isIPv6(peerIP) ? `[${peerIP}]` : peerIP}:${options.peerAdvertisePort || options.securePort || server.port}`;
  const identity = { hostname: hostname(), address, peerAddress: isGateOn(peerGate, emulation) ? peerAddress : undefined };
  const apiAudiences = options.apiAudiences.length > 0 ? options.apiAudiences : options.serviceAccountApiAudiences;
  const audit = await openAudit(options, egress, context);
  registerProcessMetrics(context.metrics, client);
  const server: RunningServer = await startServer(
    {
      ...emulatedAPI(emulation, options.runtimeConfig),
      responseCompression: emulation.gates["APIResponseCompression"],
      loadDescriptions,
      parseLargeYAML: createYAMLParser(context.logger),
      ...stores.settings,
      storageMediaType: options.storageMediaType as StorageMediaType,
      address: options.bindAddress,
      port: options.securePort,
      tls: certificates.tls,
      hsts: options.strictTransportSecurityDirectives.join("; "),
      pages: debugPages(options, emulation, build),
      createAuth: async ({ reader }) => {
        const auth = await createAuth({
          options: { ...options, apiAudiences },
          certificates,
          egress,
          reader,
          clock,
          random,
          logger,
          metrics,
          observerOf: createAuthorizationMetrics(context.metrics),
          loopback: loopback.authenticator,
          emulation,
        });
        context.signal.addEventListener("abort", countCertificateDurations(context.metrics, reader));
        return { ...auth, hooks: [...auth.hooks, identityLeaseHook({ ...identity, runID: generateUID(random) }, clock)] };
      },
      admission: {
        ...(await readAdmissionConfiguration(options.admissionControlConfigFile)),
        emulation,
        enabled: options.enableAdmissionPlugins,
        disabled: options.disableAdmissionPlugins,
        onPodSecurity: createPodSecurityMetrics(context.metrics),
        onWebhookCall: createWebhookMetrics(context.metrics),
        deniesPrivileged: !options.allowPrivileged,
        tolerationSeconds: {
          notReady: options.defaultNotReadyTolerationSeconds,
          unreachable: options.defaultUnreachableTolerationSeconds,
        },
      },
      ...(audit !== undefined && { auditor: audit.auditor }),
      startSpan: createTracer(collector, clock, random),
      relay: socketRelay(egress.cluster),
      ...(options.apiFaults !== "" && { apiFaults: parseApiFaultSet(options.apiFaults) }),
      allowAnonymous: options.anonymousAuth && !options.authorizationMode.includes("AlwaysAllow"),
      maxRequestsInFlight: options.maxRequestsInflight,
      maxMutatingRequestsInFlight: options.maxMutatingRequestsInflight,
      isFair: options.enablePriorityAndFairness,
      requestTimeoutMs: options.requestTimeout,
      ...(options.minRequestTimeout > 0 && { minRequestTimeoutMs: options.minRequestTimeout * 1_000 }),
      hasWatchCache: options.watchCache,
      advertiseAddress: advertiseAddress(options),
      grpcPort: options.grpcPort === 0 ? undefined : options.grpcPort,
      kubelets: kubeletAccess(options, certificates),
      proxyClient: certificates.proxyClient,
      createWebhooks: (reader) => loopback.around(new WebhookClient(reader, egress, createClientMetrics(context.metrics))),
      peers:
        peerCA === undefined
          ? undefined
          : {
              ca: peerCA,
              relay: socketRelay(egress.controlplane),
              builtinVersions: new Set(allResources.map(({ gvk }) => `${gvk.group}/${gvk.version}`)),
            },
      metricsPage: metricsPage(context.metrics, options.allowMetricLabels),
      components: componentChecks(options.componentHealthUrls, options.etcdServers, client),
      clusterAuthentication: () => clusterAuthentication(options, certificates),
      serviceRanges: options.serviceClusterIpRange.split(",").map((range) => parseIPRange(range)),
      nodePortRange: parsePortRange(options.serviceNodePortRange),
      kubernetesServiceNodePort: options.kubernetesServiceNodePort,
      shutdownDelayMs: options.shutdownDelayDuration,
      eventTTLSeconds: Math.ceil(options.eventTtl / 1_000),
      build,
    },
    context,
  );
  const stopWatching = certificates.watch(() => server.replaceCertificate(certificates.tls));
  const aging = setInterval(() => keptEncodings.forgetOlder(), keptEncodingsAgeMs);
  const tasks = new TaskGroup();
  if (isGateOn("DetectCacheInconsistency", emulation))
    tasks.run("cache checks", (signal) => runCacheChecks(server.handlerContext.resources, context, signal));
  return {
    failed: server.failed,
    close: async () => {
      clearInterval(aging);
      stopWatching();
      await tasks.close();
      await server.close();
      await collector?.close();
      await audit?.close();
      await stores.close();
    },
  };
}

function peerProblems({ peerCaFile, peerAdvertiseIp, peerAdvertisePort }: APIServerOptions, emulation: Emulation): string[] {
  const flags = { "peer-ca-file": peerCaFile, "peer-advertise-ip": peerAdvertiseIp, "peer-advertise-port": peerAdvertisePort };
  const given = Object.entries(flags).filter(([, value]) => value && !isGateOn(peerGate, emulation));
  return given.map(([flag]) => `--${flag} requires ${peerGate} feature to be turned on`);
}

function kubeletAccess(options: APIServerOptions, { kubeletClient }: Certificates): KubeletAccess {
  return {
    preferredAddressTypes: options.kubeletPreferredAddressTypes,
    connectTimeoutMs: options.kubeletTimeout,
    get cert() {
      return kubeletClient().cert;
    },
    get key() {
      return kubeletClient().key;
    },
    get ca() {
      return kubeletClient().ca;
    },
  };
}

function clusterAuthentication(options: APIServerOptions, certificates: Certificates): ClusterAuthentication {
  const [clientCA, frontProxyCA] = [certificates.clientCA()?.pem, certificates.frontProxyCA()?.pem];
  if (frontProxyCA === undefined) return { clientCA, requestHeader: undefined };
  return {
    clientCA,
    requestHeader: {
      clientCA: frontProxyCA,
      allowedNames: options.requestheaderAllowedNames,
      usernameHeaders: options.requestheaderUsernameHeaders,
      uidHeaders: options.requestheaderUidHeaders,
      groupHeaders: options.requestheaderGroupHeaders,
      extraHeaderPrefixes: options.requestheaderExtraHeadersPrefix,
    },
  };
}

/** The address under which others reach this server. */
function advertiseAddress(options: APIServerOptions): string {
  if (options.advertiseAddress !== "") return options.advertiseAddress;
  if (options.bindAddress !== "0.0.0.0" && options.bindAddress !== "::") return options.bindAddress;
  const addresses = Object.values(networkInterfaces()).flatMap((list) => list ?? []);
  return addresses.find(({ family, internal }) => family === "IPv4" && !internal)?.address ?? "127.0.0.1";
}
