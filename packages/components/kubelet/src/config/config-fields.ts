// Fields of KubeletConfiguration (kubelet.config.k8s.io/v1beta1): those that act here, and those that do not yet.
// Source: k8s.io/kubelet config/v1beta1/types.go.
import type { KubeletOptions } from "../options.js";

export type FieldType =
  | "string"
  | "int32"
  | "bool"
  | "metav1.Duration"
  | "[]string"
  | "map[string]string"
  | "thresholds"
  | "[]v1.Taint"
  | "[]v1beta1.ShutdownGracePeriodByPodPriority"
  | "[]v1beta1.MemoryReservation";

export interface ActingField {
  readonly option: keyof KubeletOptions;
  readonly type: FieldType;
  /** Zero, false and "" are values of their own; elsewhere they mean the default. */
  readonly hasZero?: true;
}

/** By path. */
export const actingFields: Readonly<Record<string, ActingField>> = {
  address: { option: "address", type: "string" },
  port: { option: "port", type: "int32" },
  healthzBindAddress: { option: "healthzBindAddress", type: "string" },
  healthzPort: { option: "healthzPort", type: "int32", hasZero: true },
  clusterDNS: { option: "clusterDns", type: "[]string" },
  clusterDomain: { option: "clusterDomain", type: "string" },
  resolvConf: { option: "resolvConf", type: "string", hasZero: true },
  tlsCertFile: { option: "tlsCertFile", type: "string" },
  tlsPrivateKeyFile: { option: "tlsPrivateKeyFile", type: "string" },
  rotateCertificates: { option: "rotateCertificates", type: "bool" },
  serverTLSBootstrap: { option: "rotateServerCertificates", type: "bool" },
  staticPodPath: { option: "podManifestPath", type: "string" },
  podLogsDir: { option: "podLogDir", type: "string" },
  fileCheckFrequency: { option: "fileCheckFrequency", type: "metav1.Duration" },
  maxPods: { option: "maxPods", type: "int32" },
  podPidsLimit: { option: "podMaxPids", type: "int32", hasZero: true },
  syncFrequency: { option: "syncFrequency", type: "metav1.Duration" },
  nodeStatusUpdateFrequency: { option: "nodeStatusUpdateFrequency", type: "metav1.Duration" },
  nodeStatusReportFrequency: { option: "nodeStatusReportFrequency", type: "metav1.Duration" },
  nodeLeaseDurationSeconds: { option: "nodeLeaseDurationSeconds", type: "int32" },
  serializeImagePulls: { option: "serializeImagePulls", type: "bool", hasZero: true },
  imageGCHighThresholdPercent: { option: "imageGcHighThreshold", type: "int32", hasZero: true },
  imageGCLowThresholdPercent: { option: "imageGcLowThreshold", type: "int32", hasZero: true },
  containerLogMaxSize: { option: "containerLogMaxSize", type: "string" },
  containerLogMaxFiles: { option: "containerLogMaxFiles", type: "int32", hasZero: true },
  containerRuntimeEndpoint: { option: "containerRuntimeEndpoint", type: "string" },
  cgroupDriver: { option: "cgroupDriver", type: "string" },
  cgroupsPerQOS: { option: "cgroupsPerQos", type: "bool", hasZero: true },
  registerNode: { option: "registerNode", type: "bool", hasZero: true },
  registerWithTaints: { option: "registerWithTaints", type: "[]v1.Taint" },
  evictionHard: { option: "evictionHard", type: "thresholds" },
  evictionSoft: { option: "evictionSoft", type: "thresholds" },
  evictionSoftGracePeriod: { option: "evictionSoftGracePeriod", type: "map[string]string" },
  evictionMaxPodGracePeriod: { option: "evictionMaxPodGracePeriod", type: "int32" },
  evictionPressureTransitionPeriod: { option: "evictionPressureTransitionPeriod", type: "metav1.Duration" },
  singleProcessOOMKill: { option: "singleProcessOomKill", type: "bool", hasZero: true },
  seccompDefault: { option: "seccompDefault", type: "bool", hasZero: true },
  shutdownGracePeriod: { option: "shutdownGracePeriod", type: "metav1.Duration" },
  shutdownGracePeriodCriticalPods: { option: "shutdownGracePeriodCriticalPods", type: "metav1.Duration" },
  shutdownGracePeriodByPodPriority: { option: "shutdownGracePeriodByPodPriority", type: "[]v1beta1.ShutdownGracePeriodByPodPriority" },
  allowedUnsafeSysctls: { option: "allowedUnsafeSysctls", type: "[]string" },
  cpuManagerPolicy: { option: "cpuManagerPolicy", type: "string" },
  cpuManagerReconcilePeriod: { option: "cpuManagerReconcilePeriod", type: "metav1.Duration" },
  memoryManagerPolicy: { option: "memoryManagerPolicy", type: "string" },
  reservedMemory: { option: "reservedMemory", type: "[]v1beta1.MemoryReservation" },
  reservedSystemCPUs: { option: "reservedCpus", type: "string" },
  kubeReserved: { option: "kubeReserved", type: "map[string]string" },
  systemReserved: { option: "systemReserved", type: "map[string]string" },
  "memorySwap.swapBehavior": { option: "memorySwapBehavior", type: "string" },
  "authentication.x509.clientCAFile": { option: "clientCaFile", type: "string" },
  "authentication.anonymous.enabled": { option: "anonymousAuth", type: "bool", hasZero: true },
  "authentication.webhook.enabled": { option: "authenticationTokenWebhook", type: "bool", hasZero: true },
  "authorization.mode": { option: "authorizationMode", type: "string" },
};

/** Fields that hold acting ones. */
export const groupFields: ReadonlySet<string> = new Set([
  "authentication",
  "authentication.x509",
  "authentication.anonymous",
  "authentication.webhook",
  "authorization",
  "memorySwap",
]);

/** Known to upstream and without effect here, with the value that asks for nothing beside zero. */
export const idleFields: Readonly<Record<string, unknown>> = {
  enableServer: true,
  httpCheckFrequency: "20s",
  staticPodURL: "",
  staticPodURLHeader: "",
  readOnlyPort: 0,
  tlsCipherSuites: "",
  tlsCurvePreferences: "",
  tlsMinVersion: "",
  registryPullQPS: 5,
  registryBurst: 10,
  imagePullCredentialsVerificationPolicy: "",
  preloadedImagesVerificationAllowlist: "",
  eventRecordQPS: 50,
  eventBurst: 100,
  enableDebuggingHandlers: true,
  enableContentionProfiling: false,
  oomScoreAdj: -999,
  streamingConnectionIdleTimeout: "4h",
  imageMinimumGCAge: "2m",
  imageMaximumGCAge: "0s",
  volumeStatsAggPeriod: "1m",
  kubeletCgroups: "",
  systemCgroups: "",
  cgroupRoot: "/",
  cpuManagerPolicyOptions: "",
  topologyManagerPolicy: "none",
  topologyManagerScope: "container",
  topologyManagerPolicyOptions: "",
  qosReserved: "",
  runtimeRequestTimeout: "2m",
  hairpinMode: "promiscuous-bridge",
  podCIDR: "",
  runOnce: false,
  cpuCFSQuota: true,
  cpuCFSQuotaPeriod: "100ms",
  nodeStatusMaxImages: 50,
  maxOpenFiles: 1_000_000,
  contentType: "application/vnd.kubernetes.protobuf",
  kubeAPIQPS: 50,
  kubeAPIBurst: 100,
  maxParallelImagePulls: 1,
  evictionMinimumReclaim: "",
  mergeDefaultEvictionSettings: false,
  podsPerCore: 0,
  enableControllerAttachDetach: true,
  protectKernelDefaults: false,
  makeIPTablesUtilChains: true,
  iptablesMasqueradeBit: 14,
  iptablesDropBit: 15,
  featureGates: "",
  containerLogMaxWorkers: 1,
  containerLogMonitorInterval: "10s",
  configMapAndSecretChangeDetectionStrategy: "Watch",
  showHiddenMetricsForVersion: "",
  systemReservedCgroup: "",
  kubeReservedCgroup: "",
  enforceNodeAllocatable: "",
  volumePluginDir: "",
  providerID: "",
  kernelMemcgNotification: false,
  logging: "",
  enableSystemLogHandler: true,
  enableSystemLogQuery: false,
  crashLoopBackOff: "",
  failCgroupV1: false,
  failSwapOn: false,
  enableProfilingHandler: true,
  enableDebugFlagsHandler: true,
  memoryThrottlingFactor: 0.9,
  memoryReservationPolicy: "None",
  tracing: "",
  localStorageCapacityIsolation: true,
  imageServiceEndpoint: "",
  userNamespaces: "",
  "authentication.webhook.cacheTTL": "2m",
  "authorization.webhook": "",
};
