// Names of the controllers, how they are chosen by --controllers, and as whom they work. Names, aliases and accounts are upstream's.
import type { RequestRate } from "@lenj/client";
import { Gauge } from "@lenj/component-base/metrics";
import type { Controller, ControllerContext, ControllerFactory } from "./controller-context.js";
import { createBootstrapSigner } from "./controllers/bootstrap-signer/controller.js";
import { createCSRApprover, createCSRCleaner, createCSRSigner } from "./controllers/certificates/controllers.js";
import { createClusterRoleAggregationController } from "./controllers/cluster-role-aggregation/controller.js";
import { createCronJobController } from "./controllers/cronjob/controller.js";
import { createDaemonSetController } from "./controllers/daemonset/controller.js";
import { createDeploymentController } from "./controllers/deployment/controller.js";
import { createDeviceTaintEvictionController } from "./controllers/device-taint-eviction/controller.js";
import { createDisruptionController } from "./controllers/disruption/controller.js";
import { createEndpointsController } from "./controllers/endpoints/controller.js";
import { createEndpointSliceController } from "./controllers/endpointslice/controller.js";
import { createEndpointSliceMirroringController } from "./controllers/endpointslice-mirroring/controller.js";
import { createEphemeralVolumeController } from "./controllers/ephemeral-volumes/controller.js";
import { createGarbageCollector } from "./controllers/garbage-collector/controller.js";
import { createHorizontalPodAutoscaler } from "./controllers/horizontal-pod-autoscaler/controller.js";
import { createJobController } from "./controllers/job/controller.js";
import { createLegacyTokenCleaner } from "./controllers/legacy-token-cleaner/controller.js";
import { createLocalPathProvisioner } from "./controllers/local-path/controller.js";
import { createVolumeFolderProvisioner } from "./controllers/local-provisioner/controller.js";
import { createNamespaceController } from "./controllers/namespace/controller.js";
import { createNodeIPAMController } from "./controllers/node-ipam/controller.js";
import { createNodeLifecycleController } from "./controllers/node-lifecycle/controller.js";
import { createNodeTTLController } from "./controllers/node-ttl/controller.js";
import { createPersistentVolumeBinder } from "./controllers/persistent-volumes/controller.js";
import { createPodGCController } from "./controllers/pod-gc/controller.js";
import { createPolicyStatusController } from "./controllers/policy-status/controller.js";
import { createReplicaSetController } from "./controllers/replicaset/controller.js";
import { createReplicationController } from "./controllers/replication/controller.js";
import { createResourceClaimController } from "./controllers/resource-claim/controller.js";
import { createResourceQuotaController } from "./controllers/resourcequota/controller.js";
import { createRootCAPublisher } from "./controllers/root-ca-publisher/controller.js";
import { createServiceAccountController } from "./controllers/service-account/controller.js";
import { createTokenController } from "./controllers/service-account-token/controller.js";
import { createServiceCIDRController } from "./controllers/service-cidr/controller.js";
import { createServiceLBController } from "./controllers/service-lb/controller.js";
import { createStatefulSetController } from "./controllers/statefulset/controller.js";
import { createStorageVersionMigrator } from "./controllers/storage-version-migration/controller.js";
import { createTaintEvictionController } from "./controllers/taint-eviction/controller.js";
import { createTokenCleaner } from "./controllers/token-cleaner/controller.js";
import { createTTLAfterFinishedController } from "./controllers/ttl-after-finished/controller.js";
import { createVolumeAttachmentController } from "./controllers/volume-attachment/controller.js";
import { createVolumeExpansionController } from "./controllers/volume-expansion/controller.js";
import {
  createAttributesClassProtectionController,
  createClaimProtectionController,
  createVolumeProtectionController,
} from "./controllers/volume-protection/controller.js";
import { createVolumeSnapshotController } from "./controllers/volume-snapshots/controller.js";

interface RegistryEntry {
  readonly name: string;
  readonly alias: string;
  /** The service account in kube-system whose rights it needs; undefined: those of the controller-manager itself. */
  readonly account?: string;
  readonly create: ControllerFactory;
  /** By how much its client's limit exceeds the configured one. */
  readonly rateFactors?: RequestRate;
  /** False: the settings leave it nothing to do. */
  readonly isConfigured?: (context: ControllerContext) => boolean;
}

/** In order of creation. The garbage collector is last: it reduces what only it watches, and shares what others made. */
export const controllerRegistry: readonly RegistryEntry[] = [
  {
    name: "serviceaccount-token-controller",
    alias: "serviceaccount-token",
    create: createTokenController,
    isConfigured: ({ config }) => config.serviceAccountPrivateKey !== "",
  },
  {
    name: "serviceaccount-controller",
    alias: "serviceaccount",
    account: "service-account-controller",
    create: createServiceAccountController,
  },
  {
    name: "legacy-serviceaccount-token-cleaner-controller",
    alias: "legacy-service-account-token-cleaner",
    account: "legacy-service-account-token-cleaner",
    create: createLegacyTokenCleaner,
  },
  {
    name: "root-ca-certificate-publisher-controller",
    alias: "root-ca-cert-publisher",
    account: "root-ca-cert-publisher",
    create: createRootCAPublisher,
    isConfigured: ({ config }) => config.rootCA !== "",
  },
  {
    name: "node-ipam-controller",
    alias: "nodeipam",
    account: "node-controller",
    create: createNodeIPAMController,
    isConfigured: ({ config }) => config.clusterCIDRs.length > 0,
  },
  { name: "node-lifecycle-controller", alias: "nodelifecycle", account: "node-controller", create: createNodeLifecycleController },
  { name: "ttl-controller", alias: "ttl", account: "ttl-controller", create: createNodeTTLController },
  { name: "bootstrap-signer-controller", alias: "bootstrapsigner", account: "bootstrap-signer", create: createBootstrapSigner },
  { name: "token-cleaner-controller", alias: "tokencleaner", account: "token-cleaner", create: createTokenCleaner },
  {
    name: "taint-eviction-controller",
    alias: "taint-eviction-controller",
    account: "node-controller",
    create: createTaintEvictionController,
  },
  {
    name: "device-taint-eviction-controller",
    alias: "device-taint-eviction-controller",
    account: "device-taint-eviction-controller",
    create: createDeviceTaintEvictionController,
  },
  { name: "pod-garbage-collector-controller", alias: "podgc", account: "pod-garbage-collector", create: createPodGCController },
  {
    name: "certificatesigningrequest-approving-controller",
    alias: "csrapproving",
    account: "certificate-controller",
    create: createCSRApprover,
  },
  {
    name: "certificatesigningrequest-signing-controller",
    alias: "csrsigning",
    account: "certificate-controller",
    create: createCSRSigner,
    isConfigured: ({ config, notary }) => config.clusterSigningCertFile !== "" || notary !== undefined,
  },
  {
    name: "certificatesigningrequest-cleaner-controller",
    alias: "csrcleaner",
    account: "certificate-controller",
    create: createCSRCleaner,
  },
  {
    name: "clusterrole-aggregation-controller",
    alias: "clusterrole-aggregation",
    account: "clusterrole-aggregation-controller",
    create: createClusterRoleAggregationController,
  },
  {
    name: "service-cidr-controller",
    alias: "service-cidr-controller",
    account: "service-cidrs-controller",
    create: createServiceCIDRController,
  },
  {
    name: "validatingadmissionpolicy-status-controller",
    alias: "validatingadmissionpolicy-status-controller",
    account: "validatingadmissionpolicy-status-controller",
    create: createPolicyStatusController,
  },
  { name: "disruption-controller", alias: "disruption", account: "disruption-controller", create: createDisruptionController },
  { name: "endpoints-controller", alias: "endpoint", account: "endpoint-controller", create: createEndpointsController },
  { name: "deployment-controller", alias: "deployment", account: "deployment-controller", create: createDeploymentController },
  { name: "replicaset-controller", alias: "replicaset", account: "replicaset-controller", create: createReplicaSetController },
  { name: "daemonset-controller", alias: "daemonset", account: "daemon-set-controller", create: createDaemonSetController },
  { name: "statefulset-controller", alias: "statefulset", account: "statefulset-controller", create: createStatefulSetController },
  {
    name: "horizontal-pod-autoscaler-controller",
    alias: "horizontalpodautoscaling",
    account: "horizontal-pod-autoscaler",
    create: createHorizontalPodAutoscaler,
  },
  { name: "job-controller", alias: "job", account: "job-controller", create: createJobController },
  { name: "cronjob-controller", alias: "cronjob", account: "cronjob-controller", create: createCronJobController },
  {
    name: "ttl-after-finished-controller",
    alias: "ttl-after-finished",
    account: "ttl-after-finished-controller",
    create: createTTLAfterFinishedController,
  },
  {
    name: "persistentvolume-binder-controller",
    alias: "persistentvolume-binder",
    account: "persistent-volume-binder",
    create: createPersistentVolumeBinder,
  },
  {
    name: "persistentvolume-expander-controller",
    alias: "persistentvolume-expander",
    account: "expand-controller",
    create: createVolumeExpansionController,
  },
  {
    name: "volume-folder-provisioner",
    alias: "volume-folder-provisioner",
    account: "volume-folder-provisioner",
    create: createVolumeFolderProvisioner,
    isConfigured: ({ volumeFolders }) => volumeFolders !== undefined,
  },
  {
    name: "local-path-provisioner",
    alias: "local-path-provisioner",
    account: "volume-folder-provisioner",
    create: createLocalPathProvisioner,
    isConfigured: ({ localPaths }) => localPaths !== undefined,
  },
  {
    name: "volume-snapshot-controller",
    alias: "volume-snapshot-controller",
    account: "volume-folder-provisioner",
    create: createVolumeSnapshotController,
    isConfigured: ({ volumeFolders }) => volumeFolders !== undefined,
  },
  {
    name: "persistentvolumeclaim-protection-controller",
    alias: "pvc-protection",
    account: "pvc-protection-controller",
    create: createClaimProtectionController,
  },
  {
    name: "persistentvolume-protection-controller",
    alias: "pv-protection",
    account: "pv-protection-controller",
    create: createVolumeProtectionController,
  },
  {
    name: "volumeattributesclass-protection-controller",
    alias: "volumeattributesclass-protection-controller",
    account: "volumeattributesclass-protection-controller",
    create: createAttributesClassProtectionController,
  },
  {
    name: "persistentvolume-attach-detach-controller",
    alias: "attachdetach",
    account: "attachdetach-controller",
    create: createVolumeAttachmentController,
  },
  {
    name: "ephemeral-volume-controller",
    alias: "ephemeral-volume",
    account: "ephemeral-volume-controller",
    create: createEphemeralVolumeController,
  },
  {
    name: "replicationcontroller-controller",
    alias: "replicationcontroller",
    account: "replication-controller",
    create: createReplicationController,
  },
  {
    name: "service-lb-controller",
    alias: "service",
    account: "service-controller",
    create: createServiceLBController,
    isConfigured: ({ config }) => config.loadBalancerRange !== "",
  },
  { name: "endpointslice-controller", alias: "endpointslice", account: "endpointslice-controller", create: createEndpointSliceController },
  {
    name: "endpointslice-mirroring-controller",
    alias: "endpointslicemirroring",
    account: "endpointslicemirroring-controller",
    create: createEndpointSliceMirroringController,
  },
  {
    name: "resourceclaim-controller",
    alias: "resource-claim-controller",
    account: "resource-claim-controller",
    create: createResourceClaimController,
  },
  {
    name: "storage-version-migrator-controller",
    alias: "svm",
    account: "storage-version-migrator-controller",
    create: createStorageVersionMigrator,
    rateFactors: { qps: 20, burst: 100 },
  },
  { name: "resourcequota-controller", alias: "resourcequota", account: "resourcequota-controller", create: createResourceQuotaController },
  {
    name: "namespace-controller",
    alias: "namespace",
    account: "namespace-controller",
    create: createNamespaceController,
    rateFactors: { qps: 20, burst: 100 },
  },
  {
    name: "garbage-collector-controller",
    alias: "garbagecollector",
    account: "generic-garbage-collector",
    create: createGarbageCollector,
    rateFactors: { qps: 2, burst: 1 },
  },
];

/** As whom a controller works; undefined: as the controller-manager. */
export function accountOf(create: ControllerFactory): string | undefined {
  return controllerRegistry.find((entry) => entry.create === create)?.account;
}

/** Upstream's others, by name and alias: command lines made for it may name them. */
const upstreamOthers: readonly string[] = [
  ...["cloud-node-lifecycle-controller", "cloud-node-lifecycle", "node-route-controller", "route"],
  "kube-apiserver-serving-clustertrustbundle-publisher-controller",
  ...["podcertificaterequest-cleaner-controller", "podgroup-protection-controller", "resourcepoolstatusrequest-controller"],
  ...["selinux-warning-controller", "storageversion-garbage-collector-controller", "storage-version-gc"],
];

/** Entries of a selection that name no controller. */
export function unknownControllers(selection: readonly string[]): string[] {
  const known = new Set(["*", ...upstreamOthers, ...controllerRegistry.flatMap(({ name, alias }) => [name, alias])]);
  return selection.filter((entry) => !known.has(entry.replace(/^-/, "")));
}

/** `selection`: "*" for all, "name" to add, "-name" to leave out. `contextOf`: what a controller of that account and request rate is given. */
export function createControllers(
  contextOf: (account: string | undefined, rate?: RequestRate) => ControllerContext,
  selection: readonly string[],
): Controller[] {
  const isSelected = ({ name, alias }: RegistryEntry): boolean => {
    if (selection.includes(`-${name}`) || selection.includes(`-${alias}`)) return false;
    return selection.includes("*") || selection.includes(name) || selection.includes(alias);
  };
  const running = controllerRegistry.filter((entry) => isSelected(entry) && (entry.isConfigured?.(contextOf(entry.account)) ?? true));
  const {
    metrics,
    config: { requestRate: rate },
  } = contextOf(undefined);
  if (metrics !== undefined) {
    const started = new Gauge({
      name: "running_managed_controllers",
      help: "Indicates where instances of a controller are currently running",
      labelNames: ["name", "manager"],
      registers: [metrics],
    });
    for (const { alias } of running) started.set({ name: alias, manager: "kube-controller-manager" }, 1);
  }
  return running.map(({ create, account, rateFactors: { qps, burst } = { qps: 1, burst: 1 } }) =>
    create(contextOf(account, rate && { qps: rate.qps * qps, burst: rate.burst * burst })),
  );
}
