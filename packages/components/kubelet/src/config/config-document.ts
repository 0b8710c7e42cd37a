// The configuration this kubelet runs with, as /configz shows it: upstream's KubeletConfiguration with the fields that act here.
import { splitThresholds } from "../eviction/core/thresholds.js";
import type { KubeletOptions } from "../options.js";

export function configDocument(options: KubeletOptions): unknown {
  return {
    kubeletconfig: {
      enableServer: true,
      address: options.address,
      port: options.port,
      staticPodPath: options.podManifestPath,
      fileCheckFrequency: duration(options.fileCheckFrequency),
      syncFrequency: duration(options.syncFrequency),
      tlsCertFile: options.tlsCertFile,
      tlsPrivateKeyFile: options.tlsPrivateKeyFile,
      authentication: {
        x509: { clientCAFile: options.clientCaFile },
        webhook: { enabled: options.authenticationTokenWebhook, cacheTTL: "2m0s" },
        anonymous: { enabled: options.anonymousAuth },
      },
      authorization: { mode: options.authorizationMode, webhook: { cacheAuthorizedTTL: "5m0s", cacheUnauthorizedTTL: "30s" } },
      healthzPort: options.healthzPort,
      healthzBindAddress: options.healthzBindAddress,
      clusterDomain: options.clusterDomain,
      clusterDNS: options.clusterDns,
      nodeStatusUpdateFrequency: duration(options.nodeStatusUpdateFrequency),
      nodeStatusReportFrequency: duration(options.nodeStatusReportFrequency),
      nodeLeaseDurationSeconds: options.nodeLeaseDurationSeconds,
      cgroupsPerQOS: options.cgroupsPerQos,
      cgroupDriver: options.cgroupDriver,
      maxPods: options.maxPods,
      podPidsLimit: options.podMaxPids,
      resolvConf: options.resolvConf,
      serializeImagePulls: options.serializeImagePulls,
      evictionHard: Object.fromEntries(splitThresholds(options.evictionHard)),
      kubeReserved: options.kubeReserved,
      systemReserved: options.systemReserved,
      cpuManagerPolicy: options.cpuManagerPolicy,
      memoryManagerPolicy: options.memoryManagerPolicy,
      containerLogMaxSize: options.containerLogMaxSize,
      containerLogMaxFiles: options.containerLogMaxFiles,
      registerNode: options.registerNode,
      seccompDefault: options.seccompDefault,
      containerRuntimeEndpoint: options.containerRuntimeEndpoint,
    },
  };
}

/** Milliseconds as Go writes durations: "1m0s", "10s". */
function duration(ms: number): string {
  const seconds = ms / 1000;
  const [hours, minutes] = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60];
  const rest = `${Number((seconds - hours * 3600 - minutes * 60).toFixed(3))}s`;
  if (hours > 0) return `${hours}h${minutes}m${rest}`;
  return minutes > 0 ? `${minutes}m${rest}` : rest;
}
