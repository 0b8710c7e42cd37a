// Upstream's feature gates, and what Lenj does about each.
//
// A row has the gate's name, its state in each of `kubernetesReleases`, and Lenj's support.
//
//   .  does not exist     0  off by default     1  on by default     F, T  locked to false or true, or removed after that
//
//   on        Lenj has the feature, and its components cannot turn it off.
//   off       Lenj does not have the feature.
//   api       The gate switches fields, rules or resources in the API server. A release after it is the first in which Lenj can turn it on.
//   both      The component that has the feature follows the gate.
//   internal  The gate changes only how upstream's components are implemented, or applies only to Windows.
//
// Whatever the support, the API server accepts what the release accepts with the gate in that state.
//
// Source: test/compatibility_lifecycle/reference of Kubernetes 1.35 to 1.37, the metrics of kube-apiserver 1.33 and 1.34, client-go/features.
export const gateRows: string = `
AllAlpha 00000 off
AggregatedDiscoveryRemoveBetaType 11TTT on
AllowDNSOnlyNodeCSR 00000 off
AllowInsecureKubeletCertificateSigningRequests 00000 off
AllowOverwriteTerminationGracePeriodSeconds 00FFF off
AllowParsingUserUIDFromCertAuth 11111 on
AllowServiceExternalIPs ...11 on
AllowServiceLBStatusOnNonLB 00... off
AllowUnsafeMalformedObjectDeletion 00001 off
AnonymousAuthConfigurableEndpoints 1TTTT on
AnyVolumeDataSource TTTTT on
APIResponseCompression 11111 both
APIServerIdentity 11111 off
APIServerTracing 1TTTT on
APIServerWebhookAuthenticationToken ....0 off
APIServingWithRoutine 00000 internal
AtomicFIFO ...11 internal
AtomicWriteVolumeUserFields ....0 off
AuthorizeNodeWithSelectors 1TTTT on
AuthorizePodWebsocketUpgradeCreatePermission ..111 on
AuthorizeWithSelectors 1TTTT on
BtreeWatchCache TTTTT on
CBORServingAndStorage 00000 off
ChangeContainerStatusOnKubeletRestart ..000 off
ClearingNominatedNodeNameAfterBinding .0111 on
ClientsAllowCARotation ...11 off
ClientsAllowCBOR 00000 off
ClientsAllowTLSCacheGC ...11 internal
ClientsPreferCBOR 00000 off
CloudControllerManagerWatchBasedRoutesReconciliation ..000 off
CloudControllerManagerWebhook 00000 off
ClusterTrustBundle 00001 off
ClusterTrustBundleProjection 00001 off
ComponentFlagz 00011 both
ComponentSLIs TTTTT on
ComponentStatusz 00011 both
CompositePodGroup ....0 off
ConcurrentWatchObjectDecode 00001 internal
ConsistentListFromCache 1TTTT internal
ConsistentListFromCacheSkipTimeoutFallback ....0 internal
ConstrainedImpersonation ..011 api
ContainerCheckpoint 11111 off
ContainerRestartRules .0111 api
ContainerStopSignals 00000 api
ContextualLogging 11111 internal
ControllerManagerReleaseLeaderElectionLockOnExit ...00 off
CoordinatedLeaderElection 00000 off
CPUManagerPolicyAlphaOptions 00000 off
CPUManagerPolicyBetaOptions 11111 off
CPUManagerPolicyOptions TTTTT off
CRDObservedGenerationTracking ..011 off
CRDValidationRatcheting TTTTT on
CRIListStreaming ...00 internal
CronJobsScheduledAnnotation TTTTT on
CrossNamespaceVolumeDataSource 00000 off
CSIMigrationPortworx TTTTT off
CSIServiceAccountTokenSecrets ..1TT api
CSIVolumeHealth 00000 off
CustomCPUCFSQuotaPeriod 00011 off
CustomResourceFieldSelectors TTTTT on
DeclarativeValidation 111TT internal
DeclarativeValidationBeta ...11 internal
DeclarativeValidationTakeover 0000F internal
DefaultPodSysctls ....0 off
DeploymentReplicaSetTerminatingReplicas 00111 api
DetectCacheInconsistency .1111 both
DevicePluginCDIDevices TTTTT on
DisableAllocatorDualWrite 01TTT internal
DisableCPUQuotaWithExclusiveCPUs 1111T on
DisableNodeKubeProxyVersion 111TT on
DRAAdminAccess 011TT api 1.34
DRAConsumableCapacity .0011 api 1.34
DRADerivedAttributes ....0 off
DRADeviceBindingConditions .0011 api 1.34
DRADeviceCompatibilityGroups ....0 off
DRADeviceTaintRules ..001 off
DRADeviceTaints 00011 api 1.34
DRAExtendedResource .001T api 1.34
DRAFractionalCapacityRange ....1 off
DRAListTypeAttributes ...00 off
DRANodeAllocatableResources ...00 off
DRAOptionalNodeOperations ....0 off
DRAPartitionableDevices 00011 api 1.34
DRAPartitionableDevicesType ....0 off
DRAPrioritizedList 0111T api 1.34
DRAResourceClaimDeviceStatus 1111T api 1.34
DRAResourceClaimGranularStatusAuthorization ...11 on
DRAResourcePoolStatus ...00 off
DRASchedulerFilterTimeout .1111 both
DRAWorkloadResourceClaims ...00 off
DynamicResourceAllocation 01TTT api 1.34
ElasticIndexedJob TTTTT on
EmptyDirVolumeMode ....0 off
EnvFiles .0111 api
EtcdRangeStream ....1 internal
EventedPLEG 00000 internal
EvictionRequestAPI ....0 off
ExcludeAdmissionWebhookVirtualResources ....1 off
ExecProbeTimeout 11TTT on
ExtendWebSocketsToKubelet ...11 on
ExternalServiceAccountTokenSigner 011TT off
GangScheduling ..00. off
GenericWorkload ..000 off
GitRepoVolumeDriver 000FF off
GracefulNodeShutdown 11111 on
GracefulNodeShutdownBasedOnPodPriority 11111 on
GRPCContainerProbeTLS ....0 off
H2CContainerProbe ....0 off
HonorPVReclaimPolicy TTTTT on
HostnameOverride .011T api
HPAConfigurableTolerance 0011T api
HPAGeneration ....1 api
HPAOptimizedSelectorStore ....1 internal
HPAScaleToZero 00001 api
HugepageAwareEviction ....1 off
ImageMaximumGCAge 11TTT off
ImageVolume 001TT api
ImageVolumeWithDigest ...00 off
InformerResourceVersion 00111 internal
InOrderInformers 111TT internal
InOrderInformersBatchProcess ..111 internal
InPlacePodLevelResourcesVerticalScaling ..011 api
InPlacePodVerticalScaling 11TTT on
InPlacePodVerticalScalingAllocatedStatus 000.. off
InPlacePodVerticalScalingExclusiveCPUs 00000 off
InPlacePodVerticalScalingExclusiveMemory .0000 off
InPlacePodVerticalScalingInitContainers ...1T api
InPlacePodVerticalScalingMemoryBackedVolumes ....0 off
InPlacePodVerticalScalingSchedulerPreemption ....0 off
InterPodAffinityHostnameFastPath ....0 internal
InTreePluginPortworxUnregister 000.. off
JobBackoffLimitPerIndex TTTTT on
JobManagedBy 11TTT both
JobPodReplacementPolicy 1TTTT both
JobSuccessPolicy TTTTT on
KMSv1 00000 off
KubeletAllocatedPodsEndpoint ....0 off
KubeletCgroupDriverFromCRI 1TTTT on
KubeletCrashLoopBackOffMax 00111 off
KubeletEnsureSecretPulledImages 00111 on
KubeletFineGrainedAuthz 111TT on
KubeletInUserNamespace 00001 internal
KubeletPodResourcesDynamicResources 011TT off
KubeletPodResourcesGet 011TT off
KubeletPodResourcesListUseActivePods .1111 off
KubeletPSI 011TT off
KubeletRegistrationGetOnExistsOnly 00000 off
KubeletSeparateDiskGC 11111 off
KubeletServiceAccountTokenForCredentialProviders 01111 off
KubeletTracing 1TTTT off
KubeProxyIPVS ....1 off
KubeProxyNFTablesLocalhostNodePorts ....0 off
LegacySidecarContainers 0.... off
ListFromCacheSnapshot 01111 internal
LoadBalancerIPMode TTTTT on
LocalStorageCapacityIsolationFSQuotaMonitoring 00000 off
LogarithmicScaleDown TTTTT on
LoggingAlphaOptions 00000 off
LoggingBetaOptions 11111 off
ManifestBasedAdmissionControlConfig ...01 off
MatchLabelKeysInPodAffinity TTTTT on
MatchLabelKeysInPodTopologySpread 11111 on
MatchLabelKeysInPodTopologySpreadSelectorMerge .1111 api
MaxUnavailableStatefulSet 00001 api
MemoryManager TTTTT on
MemoryQoS 00001 off
MultiCIDRServiceAllocator 1TTTT on
MutableCSINodeAllocatableCount 001TT api
MutablePodResourcesForSuspendedJobs ..011 api
MutablePVNodeAffinity ..000 off
MutableSchedulingDirectivesForSuspendedJobs ..011 api
MutatingAdmissionPolicy 00011 api 1.36
NativeHistograms ...01 off
NFTablesNetlink ....1 internal
NFTablesProxyMode TTTTT on
NodeControllerLeaseCircuitBreaker ....1 off
NodeDeclaredFeatures ..01T api
NodeInclusionPolicyInPodTopologySpread TTTTT on
NodeLifecycleConditions ....0 off
NodeLogQuery 000TT off
NodeSwap 1TTTT on
NominatedNodeNameForExpectation .0111 on
OpenAPIEnums 11111 on
OpportunisticBatching ..111 internal
OrderedNamespaceDeletion 1TTTT on
PersistentVolumeClaimUnusedSinceTime ...01 off
PLEGOnDemandRelist ...1T internal
PodAndContainerStatsFromCRI 00000 off
PodCertificateRequest .0001 off
PodDeletionCost 11111 both
PodDisruptionConditions TTTTT on
PodGroupPreemptionPolicy ....0 off
PodIndexLabel TTTTT on
PodLevelResourceManagers ...00 off
PodLevelResources 01111 api
PodLevelResourcesFixDefaulting ....1 api
PodLevelResourcesFixKubeletQOSClass ....1 off
PodLifecycleSleepAction 1TTTT on
PodLifecycleSleepActionAllowZero 1TTTT on
PodLogsQuerySplitStreams 00000 off
PodObservedGenerationTracking 01TTT api
PodReadyToStartContainersCondition 1111T on
PodsAPI ...01 off
PodSchedulingReadiness TTTTT on
PodTopologyLabelsAdmission 00111 on
PortForwardWebsockets 11111 on
PreferSameTrafficDistribution 01TTT api
PreventStaticPodAPIReferences .111. on
ProbeHostPodSecurityStandards .TTTT on
ProcMountType 111TT on
QOSReserved 00000 off
RecoverVolumeExpansionFailure 1TTTT on
RecursiveReadOnlyMounts TTTTT on
ReduceDefaultCrashLoopBackOffDecay 00000 off
RelaxedDNSSearchValidation 1TTTT on
RelaxedEnvironmentVariableValidation 1TTTT on
RelaxedServiceNameValidation .001T api
ReloadKubeletClientCAFile ...11 on
ReloadKubeletServerCertificateFile 11111 on
RemoteRequestHeaderUID 11111 on
ResilientWatchCacheInitialization 1TTTT internal
ResourceHealthStatus 00011 on
ResourceHealthStatusMessage ...11 on
RestartAllContainersOnContainerExits ..011 api
RetryGenerateName TTTTT on
RotateKubeletServerCertificate 11111 on
RuntimeClassInImageCriApi 00000 off
SchedulerAsyncAPICalls .0000 internal
SchedulerAsyncPreemption 11111 internal
SchedulerPopFromBackoffQ 11111 internal
SchedulerPreQueueingHints ....0 internal
SchedulerQueueingHints 1TTTT internal
SELinuxChangePolicy 111TT off
SELinuxMount 00001 off
SELinuxMountReadWriteOncePod 111TT off
SeparateCacheWatchRPC 000FF internal
SeparateTaintEvictionController 1TTTT internal
ServiceAccountNodeAudienceRestriction 11111 on
ServiceAccountTokenJTI TTTTT on
ServiceAccountTokenNodeBinding TTTTT on
ServiceAccountTokenNodeBindingValidation TTTTT on
ServiceAccountTokenPodNodeInfo TTTTT on
ServiceCIDRStatusFieldWiping ...11 api
ServiceTrafficDistribution TTTTT on
ShardedListAndWatch ...00 off
SidecarContainers TTTTT on
SizeBasedListCostEstimate .1111 internal
SizeMemoryBackedVolumes TTTTT on
StaleControllerConsistencyDaemonSet ...11 internal
StaleControllerConsistencyHPA ....1 internal
StaleControllerConsistencyJob ...11 internal
StaleControllerConsistencyReplicaSet ...11 internal
StaleControllerConsistencyStatefulSet ...11 internal
StatefulSetAutoDeletePVC TTTTT on
StatefulSetRecreateStrategy ....0 off
StatefulSetSemanticRevisionComparison .1111 on
StatefulSetStartOrdinal TTTTT on
StorageCapacityScoring 00001 off
StorageNamespaceIndex 11111 internal
StorageVersionAPI 00000 off
StorageVersionHash 11111 on
StorageVersionMigrator 00001 api 1.35
StreamingCollectionEncodingToJSON 1TTTT internal
StreamingCollectionEncodingToProtobuf 1TTTT internal
StrictCostEnforcementForVAP TTTTT on
StrictCostEnforcementForWebhooks TTTTT on
StrictIPCIDRValidation 00011 api
StructuredAuthenticationConfiguration 1TTTT on
StructuredAuthenticationConfigurationEgressSelector .1111 both
StructuredAuthenticationConfigurationJWKSMetrics ..111 off
StructuredAuthorizationConfiguration TTTTT on
SupplementalGroupsPolicy 11TTT on
SystemdWatchdog 11TTT off
TaintTolerationComparisonOperators ..000 off
TokenRequestServiceAccountUIDValidation .1111 on
TopologyAwareHints TTTTT on
TopologyAwareWorkloadScheduling ...00 off
TopologyManagerPolicyAlphaOptions 00000 off
TopologyManagerPolicyBetaOptions 11111 off
TopologyManagerPolicyOptions 111TT off
TranslateStreamCloseWebsocketRequests 11111 on
UnauthenticatedHTTP2DOSMitigation 11111 on
UnknownVersionInteroperabilityProxy 00011 api
UnlockWhileProcessingFIFO ...11 internal
UserNamespacesHostNetworkSupport ..000 off
UserNamespacesPodSecurityStandards 00... off
UserNamespacesSupport 111TT on
VolumeAttributesClass 011TT api 1.34
VolumeBindMountOptions ....0 off
VolumeLimitScaling ..001 off
WatchCacheInitializationPostStartHook 0001T internal
WatchFromStorageWithoutResourceVersion FFFFF off
WatchList 01111 api
WatchListClient 00111 internal
WatchListCompression ....1 off
WebhookRoundTripLoadBalancing ....1 off
WindowsCPUAndMemoryAffinity 00000 internal
WindowsGracefulNodeShutdown 01111 internal
WindowsHostNetwork 00000 internal
WinDSR 1TTTT internal
WinOverlay 1TTTT internal
WorkloadAwarePreemption ...0. off
WorkloadWithJob ...00 off
`;

/** Gates that became GA and were removed before the oldest release. Configuration files still name them. */
export const graduatedGates: string = `
APIListChunking APIPriorityAndFairness APISelfSubjectReview AdmissionWebhookMatchConditions AggregatedDiscoveryEndpoint AppArmor
AppArmorFields BoundServiceAccountTokenVolume CPUManager CSIBlockVolume CSIInlineVolume CSINodeExpandSecret CSIStorageCapacity
CronJobTimeZone CustomResourceValidationExpressions DaemonSetUpdateSurge DevicePlugins EndpointSlice EndpointSliceTerminatingCondition
EphemeralContainers ExpandCSIVolumes ExpandInUsePersistentVolumes ExpandPersistentVolumes ExpandedDNSConfig GRPCContainerProbe
GenericEphemeralVolume HPAContainerMetrics IPv6DualStack IndexedJob JobMutableNodeSchedulingDirectives JobPodFailurePolicy JobReadyPods
JobTrackingWithFinalizers KMSv2 KubeletCredentialProviders LegacyServiceAccountTokenNoAutoGeneration LocalStorageCapacityIsolation
MinDomainsInPodTopologySpread MixedProtocolLBService NetworkPolicyEndPort NodeOutOfServiceVolumeDetach OpenAPIV3
PDBUnhealthyPodEvictionPolicy PersistentVolumeLastPhaseTransitionTime PodHostIPs PodOverhead PodSecurity ProbeTerminationGracePeriod
ProxyTerminatingEndpoints ReadWriteOncePod SeccompDefault ServerSideApply ServerSideFieldValidation ServiceInternalTrafficPolicy
StartupProbe StatefulSetMinReadySeconds SuspendJob TTLAfterFinished TokenRequest TokenRequestProjection ValidatingAdmissionPolicy
VolumeSnapshotDataSource
`;
