import type { RequestRate } from "@lenj/client";

/** Decided settings of the controllers; times in milliseconds. */
export interface ControllerManagerConfig {
  /** Of each controller, and of all informers together. Undefined: no limit. */
  readonly requestRate?: RequestRate | undefined;
  readonly concurrentDeploymentSyncs: number;
  readonly concurrentReplicaSetSyncs: number;
  readonly concurrentRCSyncs: number;
  readonly concurrentStatefulSetSyncs: number;
  readonly concurrentDaemonSetSyncs: number;
  readonly concurrentJobSyncs: number;
  readonly concurrentTTLAfterFinishedSyncs: number;
  readonly concurrentCronJobSyncs: number;
  readonly concurrentHorizontalPodAutoscalerSyncs: number;
  readonly horizontalPodAutoscalerSyncPeriodMs: number;
  readonly horizontalPodAutoscalerTolerance: number;
  readonly horizontalPodAutoscalerDownscaleStabilizationMs: number;
  readonly horizontalPodAutoscalerCPUInitializationPeriodMs: number;
  readonly horizontalPodAutoscalerInitialReadinessDelayMs: number;
  readonly concurrentEndpointSyncs: number;
  readonly concurrentServiceEndpointSyncs: number;
  readonly concurrentNamespaceSyncs: number;
  readonly concurrentGCSyncs: number;
  readonly concurrentServiceAccountTokenSyncs: number;
  readonly maxEndpointsPerSlice: number;
  readonly mirroringConcurrentServiceEndpointSyncs: number;
  /** Addresses of one hand-made Endpoints subset that proxies learn of. */
  readonly mirroringMaxEndpointsPerSubset: number;
  readonly namespaceSyncPeriodMs: number;
  readonly nodeMonitorPeriodMs: number;
  readonly nodeMonitorGracePeriodMs: number;
  readonly nodeStartupGracePeriodMs: number;
  readonly nodeEvictionRate: number;
  readonly secondaryNodeEvictionRate: number;
  readonly unhealthyZoneThreshold: number;
  readonly largeClusterSizeThreshold: number;
  readonly terminatedPodGCThreshold: number;
  /** Empty: node ranges are not allocated. */
  readonly clusterCIDRs: readonly string[];
  /** No node range overlaps them. */
  readonly serviceCIDRs: readonly string[];
  readonly nodeCIDRMaskSize: number;
  readonly nodeCIDRMaskSizeIPv6: number;
  /** Addresses for Services of type LoadBalancer; empty: another controller gives them. */
  readonly loadBalancerRange: string;
  /** Files of the authority that signs CertificateSigningRequests; empty: none are signed. */
  readonly clusterSigningCertFile: string;
  readonly clusterSigningKeyFile: string;
  /** No certificate is valid for longer. */
  readonly clusterSigningDurationMs: number;
  /** Tokens in Secrets that were made for accounts by themselves go when nobody has used them for this long. */
  readonly legacyTokenCleanUpPeriodMs: number;
  /** PEM; empty: not published. */
  readonly rootCA: string;
  /** PEM; empty: tokens for Secrets are not made. */
  readonly serviceAccountPrivateKey: string;
}

export const defaultConfig: ControllerManagerConfig = {
  concurrentDeploymentSyncs: 5,
  concurrentReplicaSetSyncs: 5,
  concurrentRCSyncs: 5,
  concurrentStatefulSetSyncs: 5,
  concurrentDaemonSetSyncs: 2,
  concurrentJobSyncs: 5,
  concurrentTTLAfterFinishedSyncs: 5,
  concurrentCronJobSyncs: 5,
  concurrentHorizontalPodAutoscalerSyncs: 5,
  horizontalPodAutoscalerSyncPeriodMs: 15_000,
  horizontalPodAutoscalerTolerance: 0.1,
  horizontalPodAutoscalerDownscaleStabilizationMs: 300_000,
  horizontalPodAutoscalerCPUInitializationPeriodMs: 300_000,
  horizontalPodAutoscalerInitialReadinessDelayMs: 30_000,
  concurrentEndpointSyncs: 5,
  concurrentServiceEndpointSyncs: 5,
  concurrentNamespaceSyncs: 10,
  concurrentGCSyncs: 20,
  concurrentServiceAccountTokenSyncs: 5,
  maxEndpointsPerSlice: 100,
  mirroringConcurrentServiceEndpointSyncs: 5,
  mirroringMaxEndpointsPerSubset: 1_000,
  namespaceSyncPeriodMs: 300_000,
  nodeMonitorPeriodMs: 5_000,
  nodeMonitorGracePeriodMs: 50_000,
  nodeStartupGracePeriodMs: 60_000,
  nodeEvictionRate: 0.1,
  secondaryNodeEvictionRate: 0.01,
  unhealthyZoneThreshold: 0.55,
  largeClusterSizeThreshold: 50,
  terminatedPodGCThreshold: 12_500,
  clusterCIDRs: [],
  serviceCIDRs: [],
  nodeCIDRMaskSize: 24,
  nodeCIDRMaskSizeIPv6: 64,
  loadBalancerRange: "",
  clusterSigningCertFile: "",
  clusterSigningKeyFile: "",
  clusterSigningDurationMs: 365 * 24 * 3_600_000,
  legacyTokenCleanUpPeriodMs: 31_536_000_000,
  rootCA: "",
  serviceAccountPrivateKey: "",
};
