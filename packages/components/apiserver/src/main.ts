// The api-server: flags → settings → server, until a signal.
import { hostname, networkInterfaces } from "node:os";
import { generateUID } from "@lenj/apimachinery";
import { kubernetesRelease } from "@lenj/base";
import type { ComponentContext } from "@lenj/component-base";
import { createClientMetrics, type RunningComponent, readTLSFiles, runComponent, watchTLSFiles } from "@lenj/component-base";
import { createEtcdClient } from "@lenj/etcd-client";
import { parseApiFaultSet } from "@lenj/faults";
import { loadDescriptions } from "@lenj/proto/k8s-schema";
import { createAuth } from "./auth/index.js";
import type { ClusterAuthentication } from "./bootstrap/cluster-authentication.js";
import { identityLeaseHook } from "./bootstrap/identity-lease.js";
import { isGlobalUnicast, parseIPRange } from "./core/ip-range.js";
import { keptEncodings, keptEncodingsAgeMs } from "./core/kept-encodings.js";
import { parsePortRange } from "./core/port-bitmap.js";
import { readAdmissionConfiguration } from "./drivers/files/open-admission.js";
import { openAudit } from "./drivers/files/open-audit.js";
import type { ServerTLS } from "./drivers/http/server.js";
import { componentChecks } from "./drivers/outbound/component-checks.js";
import { WebhookClient } from "./drivers/outbound/webhook-client.js";
import { compactionRecord } from "./drivers/store/compaction-record.js";
import { runCompactor } from "./drivers/store/compactor.js";
import { openStorage } from "./drivers/store/open-storage.js";
import { createYAMLParser } from "./drivers/yaml-parser.js";
import { checkRuntimeConfig, emulatedAPI } from "./emulation/index.js";
import { type APIServerOptions, apiserverFlags, validateOptions } from "./options.js";
import type { KubeletAccess } from "./proxy/subresource-proxies.js";
import type { StorageMediaType } from "./resources/schema-codec.js";
import { type ServerSettings, startServer } from "./server.js";

void runComponent({
  name: "lenj-apiserver",
  description: "Serves the Kubernetes API over REST and gRPC, backed by an etcd v3 store.",
  flags: apiserverFlags,
  emulates: (options, emulation) => checkRuntimeConfig(emulation, options.runtimeConfig),
  validate: (options) => validateOptions(options),
  start,
});

async function start(options: APIServerOptions, context: ComponentContext): Promise<RunningComponent> {
  const { logger, clock, random, emulation = { release: kubernetesRelease, gates: {} } } = context;
  const client = createEtcdClient({ endpoints: options.etcdServers, tls: storeTLS(options), logger });
  const tlsFiles = servingFiles(options);
  const keyRoot = `${options.etcdPrefix.replace(/\/+$/, "")}/`;
  const { storage, close: closeStorage } = openStorage(client, options, keyRoot, context);
  const apiAudiences = options.apiAudiences.length > 0 ? options.apiAudiences : options.serviceAccountApiAudiences;
  const audit = await openAudit(options, context);
  const server = await startServer(
    {
      ...emulatedAPI(emulation, options.runtimeConfig),
      responseCompression: emulation.gates["APIResponseCompression"],
      loadDescriptions,
      parseLargeYAML: createYAMLParser(context.logger),
      storage,
      keyRoot,
      storageMediaType: options.storageMediaType as StorageMediaType,
      address: options.bindAddress,
      port: options.securePort,
      tls: serverTLS(readTLSFiles(tlsFiles), options),
      createAuth: async ({ reader }) => {
        const auth = await createAuth({ options: { ...options, apiAudiences }, reader, clock, random, logger, emulation });
        const address = isGlobalUnicast(options.bindAddress) ? options.bindAddress : "";
        return { ...auth, hooks: [...auth.hooks, identityLeaseHook({ hostname: hostname(), address, runID: generateUID(random) }, clock)] };
      },
      admission: {
        ...(await readAdmissionConfiguration(options.admissionControlConfigFile)),
        emulation,
        enabled: options.enableAdmissionPlugins,
        disabled: options.disableAdmissionPlugins,
        deniesPrivileged: !options.allowPrivileged,
        tolerationSeconds: {
          notReady: options.defaultNotReadyTolerationSeconds,
          unreachable: options.defaultUnreachableTolerationSeconds,
        },
      },
      ...(audit !== undefined && { auditor: audit.auditor }),
      ...(options.apiFaults !== "" && { apiFaults: parseApiFaultSet(options.apiFaults) }),
      allowAnonymous: options.anonymousAuth,
      // They stand in for the role system:public-info-viewer until the roles are read.
      alwaysAllowPaths: options.authorizationMode.includes("RBAC") ? options.authorizationAlwaysAllowPaths : [],
      maxRequestsInFlight: options.maxRequestsInflight,
      maxMutatingRequestsInFlight: options.maxMutatingRequestsInflight,
      isFair: options.enablePriorityAndFairness,
      requestTimeoutMs: options.requestTimeout,
      advertiseAddress: advertiseAddress(options),
      grpcPort: options.grpcPort === 0 ? undefined : options.grpcPort,
      kubelets: kubeletAccess(options),
      proxyClient: proxyClient(options),
      createWebhooks: (reader) => new WebhookClient(reader, createClientMetrics(context.metrics)),
      components: componentChecks(options.componentHealthUrls, options.etcdServers, client),
      clusterAuthentication: clusterAuthentication(options),
      serviceRanges: options.serviceClusterIpRange.split(",").map((range) => parseIPRange(range)),
      nodePortRange: parsePortRange(options.serviceNodePortRange),
      kubernetesServiceNodePort: options.kubernetesServiceNodePort,
      compact:
        options.etcdCompactionInterval === 0
          ? undefined
          : (signal, isPaused) =>
              runCompactor(
                { isPaused, client, clock, logger, intervalMs: options.etcdCompactionInterval, record: compactionRecord(client, clock) },
                signal,
              ),
      shutdownDelayMs: options.shutdownDelayDuration,
      eventTTLSeconds: Math.ceil(options.eventTtl / 1_000),
      build: {
        commit: "",
        buildDate: "1970-01-01T00:00:00Z",
        runtimeVersion: process.version,
        platform: `${process.platform}/${process.arch === "x64" ? "amd64" : process.arch}`,
      },
    },
    context,
  );
  const stopWatching = watchTLSFiles(tlsFiles, (material) => server.replaceCertificate(serverTLS(material, options)));
  const aging = setInterval(() => keptEncodings.forgetOlder(), keptEncodingsAgeMs);
  return {
    failed: server.failed,
    close: async () => {
      clearInterval(aging);
      stopWatching();
      await server.close();
      closeStorage();
      await audit?.close();
      await client.close();
    },
  };
}

function storeTLS(options: APIServerOptions): NonNullable<Parameters<typeof createEtcdClient>[0]["tls"]> {
  const { ca, cert, key } = readTLSFiles({ caFile: options.etcdCafile, certFile: options.etcdCertfile, keyFile: options.etcdKeyfile });
  return { ...(ca !== undefined && { ca }), ...(cert !== undefined && { cert }), ...(key !== undefined && { key }) };
}

function kubeletAccess(options: APIServerOptions): KubeletAccess {
  const { cert, key, ca } = readTLSFiles({
    certFile: options.kubeletClientCertificate,
    keyFile: options.kubeletClientKey,
    caFile: options.kubeletCertificateAuthority,
  });
  return { preferredAddressTypes: options.kubeletPreferredAddressTypes, cert, key, ca, connectTimeoutMs: options.kubeletTimeout };
}

function proxyClient(options: APIServerOptions): NonNullable<ServerSettings["proxyClient"]> {
  const { cert, key } = readTLSFiles({ certFile: options.proxyClientCertFile, keyFile: options.proxyClientKeyFile });
  return { cert, key };
}

function clusterAuthentication(options: APIServerOptions): ClusterAuthentication {
  const { ca: clientCA } = readTLSFiles({ caFile: options.clientCaFile });
  const { ca: frontProxyCA } = readTLSFiles({ caFile: options.requestheaderClientCaFile });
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

function servingFiles(options: APIServerOptions): { certFile: string; keyFile: string; caFile: string } {
  return {
    certFile: options.tlsCertFile !== "" ? options.tlsCertFile : `${options.certDir}/apiserver.crt`,
    keyFile: options.tlsPrivateKeyFile !== "" ? options.tlsPrivateKeyFile : `${options.certDir}/apiserver.key`,
    caFile: options.clientCaFile,
  };
}

function serverTLS(material: ReturnType<typeof readTLSFiles>, options: APIServerOptions): ServerTLS {
  if (material.cert === undefined || material.key === undefined) throw new Error("Cannot serve: certificate or key is missing");
  return {
    cert: material.cert,
    key: material.key,
    clientCA: material.ca,
    minVersion: options.tlsMinVersion === "VersionTLS13" ? "TLSv1.3" : "TLSv1.2",
    cipherSuites: options.tlsCipherSuites,
  };
}

/** The address under which others reach this server. */
function advertiseAddress(options: APIServerOptions): string {
  if (options.advertiseAddress !== "") return options.advertiseAddress;
  if (options.bindAddress !== "0.0.0.0" && options.bindAddress !== "::") return options.bindAddress;
  const addresses = Object.values(networkInterfaces()).flatMap((list) => list ?? []);
  return addresses.find(({ family, internal }) => family === "IPv4" && !internal)?.address ?? "127.0.0.1";
}
