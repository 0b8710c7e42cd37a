// Flags of the controller-manager, named and defaulted like kube-controller-manager's.
import { readFileSync } from "node:fs";
import { isIPv4 } from "node:net";
import { requestRateOf } from "@lenj/client";
import { boolFlag, durationFlag, type FlagValues, floatFlag, intFlag, listFlag, stringFlag, validateTLSFiles } from "@lenj/component-base";
import { type ControllerManagerConfig, defaultConfig } from "./config.js";
import { unknownControllers } from "./controller-registry.js";

export const flags = {
  kubeconfig: stringFlag("Path to the kubeconfig for the api-server"),
  "kube-api-qps": floatFlag("Requests per second of each controller; 0 is no limit, or 20 if --kube-api-burst is set", 0),
  "kube-api-burst": intFlag("Requests that each controller may send at once under --kube-api-qps; 0 is 30", 0),
  controllers: listFlag("Controllers to run: '*' all on by default, 'foo' on, '-foo' off", ["*"]),
  "bind-address": stringFlag("Address on which to serve health and metrics", "0.0.0.0"),
  "secure-port": intFlag("Port on which to serve HTTPS; 0 serves nothing", 10257),
  "tls-cert-file": stringFlag("Serving certificate; without it a self-signed certificate is generated"),
  "tls-private-key-file": stringFlag("File with the key of --tls-cert-file"),
  "leader-elect": boolFlag("Run controllers only while holding the leader lease", true),
  "leader-elect-lease-duration": durationFlag("How long candidates wait after the last renewal before they take over the lease", 15_000),
  "leader-elect-renew-deadline": durationFlag("How long the leader tries to renew before it gives up", 10_000),
  "leader-elect-retry-period": durationFlag("Interval between attempts to acquire or renew the lease", 2_000),
  "leader-elect-resource-namespace": stringFlag("Namespace of the leader lease", "kube-system"),
  "leader-elect-resource-name": stringFlag("Name of the leader lease", "kube-controller-manager"),
  "root-ca-file": stringFlag("File with the root certificate published to every namespace"),
  "cluster-signing-cert-file": stringFlag("CA certificate that signs CertificateSigningRequests"),
  "cluster-signing-key-file": stringFlag("File with the key of --cluster-signing-cert-file"),
  "cluster-signing-duration": durationFlag(
    "Maximum lifetime of signed certificates; a request may ask for less",
    defaultConfig.clusterSigningDurationMs,
  ),
  "service-account-private-key-file": stringFlag("File with the PEM key that signs service-account tokens"),
  "use-service-account-credentials": boolFlag("Run each controller with its own service account and permissions"),
  "allocate-node-cidrs": boolFlag("Allocate a pod CIDR to each node"),
  "cluster-cidr": listFlag("Address ranges of the cluster's pods"),
  "service-cluster-ip-range": listFlag("Address ranges of the cluster's Services, which no pod CIDR overlaps"),
  "node-cidr-mask-size": intFlag("Size of a node's IPv4 pod range", defaultConfig.nodeCIDRMaskSize),
  "node-cidr-mask-size-ipv6": intFlag("Size of a node's IPv6 pod range", defaultConfig.nodeCIDRMaskSizeIPv6),
  "load-balancer-range": stringFlag("IPv4 CIDR to allocate LoadBalancer Service addresses from; empty leaves that to another controller"),
  "node-monitor-period": durationFlag("Interval between node health checks", defaultConfig.nodeMonitorPeriodMs),
  "node-monitor-grace-period": durationFlag(
    "Time without a heartbeat after which a node is marked not ready",
    defaultConfig.nodeMonitorGracePeriodMs,
  ),
  "node-startup-grace-period": durationFlag(
    "Like --node-monitor-grace-period, for a node that has never been ready",
    defaultConfig.nodeStartupGracePeriodMs,
  ),
  "node-eviction-rate": floatFlag("Nodes per second whose pods may be evicted in a healthy zone", defaultConfig.nodeEvictionRate),
  "secondary-node-eviction-rate": floatFlag(
    "Nodes per second whose pods may be evicted in an unhealthy zone",
    defaultConfig.secondaryNodeEvictionRate,
  ),
  "unhealthy-zone-threshold": floatFlag("Fraction of not-ready nodes at which a zone is unhealthy", defaultConfig.unhealthyZoneThreshold),
  "large-cluster-size-threshold": intFlag(
    "Number of nodes at which eviction treats a cluster as large",
    defaultConfig.largeClusterSizeThreshold,
  ),
  "terminated-pod-gc-threshold": intFlag(
    "Finished pods kept before the oldest are deleted; 0 keeps all",
    defaultConfig.terminatedPodGCThreshold,
  ),
  "namespace-sync-period": durationFlag("Interval between attempts to delete a terminating namespace", defaultConfig.namespaceSyncPeriodMs),
  "max-endpoints-per-slice": intFlag("Endpoints in one EndpointSlice, 1 to 1000", defaultConfig.maxEndpointsPerSlice),
  "mirroring-concurrent-service-endpoint-syncs": intFlag(
    "Endpoints objects mirrored to EndpointSlices at once",
    defaultConfig.mirroringConcurrentServiceEndpointSyncs,
  ),
  "mirroring-max-endpoints-per-subset": intFlag(
    "Addresses mirrored of one Endpoints subset, 1 to 1000",
    defaultConfig.mirroringMaxEndpointsPerSubset,
  ),
  "concurrent-deployment-syncs": intFlag("Number of Deployments reconciled concurrently", defaultConfig.concurrentDeploymentSyncs),
  "concurrent-replicaset-syncs": intFlag("Number of ReplicaSets reconciled concurrently", defaultConfig.concurrentReplicaSetSyncs),
  "concurrent-rc-syncs": intFlag("Number of ReplicationControllers reconciled concurrently", defaultConfig.concurrentRCSyncs),
  "concurrent-statefulset-syncs": intFlag("Number of StatefulSets reconciled concurrently", defaultConfig.concurrentStatefulSetSyncs),
  "concurrent-daemonset-syncs": intFlag("Number of DaemonSets reconciled concurrently", defaultConfig.concurrentDaemonSetSyncs),
  "fake-volumes": boolFlag("Provision volumes without creating their directories, for a cluster that has only fake nodes"),
  "volume-folder": stringFlag("Directory, at the same path on all nodes, in which the provisioner lenj.dev/folder creates volumes", ""),
  "local-path-node-root": stringFlag(
    "Root directory of each node, with {node} for its name; enables the provisioner rancher.io/local-path",
  ),
  "local-path-mount": {
    ...listFlag(
      "NODE=DIRECTORY that the node mounts at /var/local-path-provisioner, without DIRECTORY if it is read-only; may be repeated",
    ),
    // A path may contain commas.
    parse: (text: string, previous: readonly string[] | undefined): readonly string[] => [...(previous ?? []), text],
  },
  "concurrent-job-syncs": intFlag("Number of Jobs reconciled concurrently", defaultConfig.concurrentJobSyncs),
  "concurrent-ttl-after-finished-syncs": intFlag(
    "Number of finished Jobs whose TTL is checked concurrently",
    defaultConfig.concurrentTTLAfterFinishedSyncs,
  ),
  "concurrent-cron-job-syncs": intFlag("Number of CronJobs reconciled concurrently", defaultConfig.concurrentCronJobSyncs),
  "concurrent-horizontal-pod-autoscaler-syncs": intFlag(
    "Number of HorizontalPodAutoscalers reconciled concurrently",
    defaultConfig.concurrentHorizontalPodAutoscalerSyncs,
  ),
  "horizontal-pod-autoscaler-sync-period": durationFlag(
    "Interval between reconciles of a HorizontalPodAutoscaler",
    defaultConfig.horizontalPodAutoscalerSyncPeriodMs,
  ),
  "horizontal-pod-autoscaler-tolerance": floatFlag(
    "Fraction by which a metric may differ from its target without scaling",
    defaultConfig.horizontalPodAutoscalerTolerance,
  ),
  "horizontal-pod-autoscaler-downscale-stabilization": durationFlag(
    "Stabilization window: the autoscaler keeps the highest replica count recommended within it",
    defaultConfig.horizontalPodAutoscalerDownscaleStabilizationMs,
  ),
  "horizontal-pod-autoscaler-cpu-initialization-period": durationFlag(
    "Period after a pod starts during which its CPU samples may be ignored",
    defaultConfig.horizontalPodAutoscalerCPUInitializationPeriodMs,
  ),
  "horizontal-pod-autoscaler-initial-readiness-delay": durationFlag(
    "Period after a pod starts during which an unready pod counts as still initializing",
    defaultConfig.horizontalPodAutoscalerInitialReadinessDelayMs,
  ),
  "concurrent-endpoint-syncs": intFlag("Number of Endpoints reconciled concurrently", defaultConfig.concurrentEndpointSyncs),
  "concurrent-service-endpoint-syncs": intFlag(
    "Number of Services whose EndpointSlices are reconciled concurrently",
    defaultConfig.concurrentServiceEndpointSyncs,
  ),
  "concurrent-namespace-syncs": intFlag("Number of namespaces deleted concurrently", defaultConfig.concurrentNamespaceSyncs),
  "concurrent-gc-syncs": intFlag("Number of garbage collector workers", defaultConfig.concurrentGCSyncs),
  "legacy-service-account-token-clean-up-period": durationFlag(
    "Time after which unused, auto-generated service account token Secrets are cleaned up",
    defaultConfig.legacyTokenCleanUpPeriodMs,
  ),
  "concurrent-serviceaccount-token-syncs": intFlag(
    "Number of service account token Secrets reconciled concurrently",
    defaultConfig.concurrentServiceAccountTokenSyncs,
  ),
} as const;

export type ControllerManagerOptions = FlagValues<typeof flags>;

/** Everything wrong with the options. */
export function validateOptions(options: ControllerManagerOptions): string[] {
  const problems = validateTLSFiles(
    { certFile: options.tlsCertFile, keyFile: options.tlsPrivateKeyFile },
    { cert: "tls-cert-file", key: "tls-private-key-file" },
  );
  if (options.kubeconfig === "") problems.push("--kubeconfig is required");
  if (options.kubeApiBurst < 0) problems.push("--kube-api-burst must not be negative");
  if (options.securePort < 0 || options.securePort > 65535)
    problems.push(`--secure-port ${options.securePort} must be between 0 and 65535, inclusive`);
  if (options.leaderElectLeaseDuration <= options.leaderElectRenewDeadline)
    problems.push("--leader-elect-lease-duration must be greater than --leader-elect-renew-deadline");
  if (options.leaderElectRenewDeadline <= options.leaderElectRetryPeriod * 1.2)
    problems.push("--leader-elect-renew-deadline must be greater than --leader-elect-retry-period times 1.2");
  if (options.maxEndpointsPerSlice < 1 || options.maxEndpointsPerSlice > 1000)
    problems.push("--max-endpoints-per-slice must be between 1 and 1000");
  if (options.mirroringMaxEndpointsPerSubset < 1 || options.mirroringMaxEndpointsPerSubset > 1000)
    problems.push("--mirroring-max-endpoints-per-subset must be between 1 and 1000");
  if (options.allocateNodeCidrs && options.clusterCidr.length === 0)
    problems.push("--cluster-cidr must be given when --allocate-node-cidrs is true");
  for (const name of unknownControllers(options.controllers))
    problems.push(`--controllers: ${JSON.stringify(name)} is not in the list of known controllers`);
  if (options.loadBalancerRange !== "" && !isIPv4Range(options.loadBalancerRange))
    problems.push(`--load-balancer-range must be an IPv4 range such as 10.200.64.0/18, got ${JSON.stringify(options.loadBalancerRange)}`);
  if (options.nodeMonitorGracePeriod <= options.nodeMonitorPeriod)
    problems.push("--node-monitor-grace-period must be greater than --node-monitor-period");
  if ((options.clusterSigningCertFile === "") !== (options.clusterSigningKeyFile === ""))
    problems.push("--cluster-signing-cert-file and --cluster-signing-key-file must be given together");
  if (options.leaderElectRetryPeriod <= 0) problems.push("--leader-elect-retry-period must be greater than 0");
  if (options.legacyServiceAccountTokenCleanUpPeriod <= 0)
    problems.push("--legacy-service-account-token-clean-up-period must be greater than 0");
  if (options.nodeMonitorPeriod <= 0) problems.push("--node-monitor-period must be greater than 0");
  if (options.clusterSigningDuration <= 0) problems.push("--cluster-signing-duration must be greater than 0");
  for (const [flag, file] of [
    ["cluster-signing-cert-file", options.clusterSigningCertFile],
    ["cluster-signing-key-file", options.clusterSigningKeyFile],
    ["root-ca-file", options.rootCaFile],
    ["service-account-private-key-file", options.serviceAccountPrivateKeyFile],
  ] as const) {
    if (file !== "" && readOrProblem(file) instanceof Error) problems.push(`--${flag}: ${(readOrProblem(file) as Error).message}`);
  }
  return problems;
}

export function configOf(options: ControllerManagerOptions): ControllerManagerConfig {
  return Object.freeze({
    requestRate: requestRateOf(options.kubeApiQps, options.kubeApiBurst, { qps: 20, burst: 30 }),
    concurrentDeploymentSyncs: options.concurrentDeploymentSyncs,
    concurrentReplicaSetSyncs: options.concurrentReplicasetSyncs,
    concurrentRCSyncs: options.concurrentRcSyncs,
    concurrentStatefulSetSyncs: options.concurrentStatefulsetSyncs,
    concurrentDaemonSetSyncs: options.concurrentDaemonsetSyncs,
    concurrentJobSyncs: options.concurrentJobSyncs,
    concurrentTTLAfterFinishedSyncs: options.concurrentTtlAfterFinishedSyncs,
    concurrentCronJobSyncs: options.concurrentCronJobSyncs,
    concurrentHorizontalPodAutoscalerSyncs: options.concurrentHorizontalPodAutoscalerSyncs,
    horizontalPodAutoscalerSyncPeriodMs: options.horizontalPodAutoscalerSyncPeriod,
    horizontalPodAutoscalerTolerance: options.horizontalPodAutoscalerTolerance,
    horizontalPodAutoscalerDownscaleStabilizationMs: options.horizontalPodAutoscalerDownscaleStabilization,
    horizontalPodAutoscalerCPUInitializationPeriodMs: options.horizontalPodAutoscalerCpuInitializationPeriod,
    horizontalPodAutoscalerInitialReadinessDelayMs: options.horizontalPodAutoscalerInitialReadinessDelay,
    concurrentEndpointSyncs: options.concurrentEndpointSyncs,
    concurrentServiceEndpointSyncs: options.concurrentServiceEndpointSyncs,
    concurrentNamespaceSyncs: options.concurrentNamespaceSyncs,
    concurrentGCSyncs: options.concurrentGcSyncs,
    concurrentServiceAccountTokenSyncs: options.concurrentServiceaccountTokenSyncs,
    maxEndpointsPerSlice: options.maxEndpointsPerSlice,
    mirroringConcurrentServiceEndpointSyncs: options.mirroringConcurrentServiceEndpointSyncs,
    mirroringMaxEndpointsPerSubset: options.mirroringMaxEndpointsPerSubset,
    namespaceSyncPeriodMs: options.namespaceSyncPeriod,
    nodeMonitorPeriodMs: options.nodeMonitorPeriod,
    nodeMonitorGracePeriodMs: options.nodeMonitorGracePeriod,
    nodeStartupGracePeriodMs: options.nodeStartupGracePeriod,
    nodeEvictionRate: options.nodeEvictionRate,
    secondaryNodeEvictionRate: options.secondaryNodeEvictionRate,
    unhealthyZoneThreshold: options.unhealthyZoneThreshold,
    largeClusterSizeThreshold: options.largeClusterSizeThreshold,
    terminatedPodGCThreshold: options.terminatedPodGcThreshold,
    clusterCIDRs: options.allocateNodeCidrs ? options.clusterCidr : [],
    serviceCIDRs: options.serviceClusterIpRange,
    nodeCIDRMaskSize: options.nodeCidrMaskSize,
    nodeCIDRMaskSizeIPv6: options.nodeCidrMaskSizeIpv6,
    loadBalancerRange: options.loadBalancerRange,
    clusterSigningCertFile: options.clusterSigningCertFile,
    clusterSigningKeyFile: options.clusterSigningKeyFile,
    clusterSigningDurationMs: options.clusterSigningDuration,
    legacyTokenCleanUpPeriodMs: options.legacyServiceAccountTokenCleanUpPeriod,
    rootCA: options.rootCaFile === "" ? "" : readFileSync(options.rootCaFile, "utf8"),
    serviceAccountPrivateKey: options.serviceAccountPrivateKeyFile === "" ? "" : readFileSync(options.serviceAccountPrivateKeyFile, "utf8"),
  });
}

function isIPv4Range(text: string): boolean {
  const [address = "", size = "", ...rest] = text.split("/");
  return isIPv4(address) && /^\d{1,2}$/.test(size) && Number(size) <= 32 && rest.length === 0;
}

function readOrProblem(file: string): string | Error {
  try {
    return readFileSync(file, "utf8");
  } catch (error) {
    return error as Error;
  }
}
