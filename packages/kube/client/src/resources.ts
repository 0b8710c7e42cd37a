// Names of the built-in resources, so that callers do not spell groups and plurals by hand.
import type {
  appsv1,
  authenticationv1,
  authorizationv1,
  autoscalingv2,
  batchv1,
  certificatesv1,
  coordinationv1,
  corev1,
  discoveryv1,
  networkingv1,
  nodev1,
  policyv1,
  rbacv1,
  resourcev1,
  schedulingv1,
  storagemigrationv1beta1,
  storagev1,
} from "@lenj/proto/k8s";
import type { GroupVersionResource, KubeObject, TypedResource } from "./api-client.js";
import type { NamespacedResource } from "./stored.js";

const gvr = <T extends KubeObject>(group: string, version: string, resource: string): TypedResource<T> =>
  Object.freeze({ group, version, resource });
const namespaced: <T extends KubeObject>(group: string, version: string, resource: string) => NamespacedResource<T> = gvr;

/** The common built-in resources, by their plural in camel case. Write any other as `{ group, version, resource }`. */
export const resources = {
  bindings: namespaced<corev1.Binding>("", "v1", "bindings"),
  configMaps: namespaced<corev1.ConfigMap>("", "v1", "configmaps"),
  endpoints: namespaced<corev1.Endpoints>("", "v1", "endpoints"),
  events: namespaced<corev1.Event>("", "v1", "events"),
  limitRanges: namespaced<corev1.LimitRange>("", "v1", "limitranges"),
  namespaces: gvr<corev1.Namespace>("", "v1", "namespaces"),
  nodes: gvr<corev1.Node>("", "v1", "nodes"),
  persistentVolumeClaims: namespaced<corev1.PersistentVolumeClaim>("", "v1", "persistentvolumeclaims"),
  persistentVolumes: gvr<corev1.PersistentVolume>("", "v1", "persistentvolumes"),
  pods: namespaced<corev1.Pod>("", "v1", "pods"),
  podTemplates: namespaced<corev1.PodTemplate>("", "v1", "podtemplates"),
  replicationControllers: namespaced<corev1.ReplicationController>("", "v1", "replicationcontrollers"),
  resourceQuotas: namespaced<corev1.ResourceQuota>("", "v1", "resourcequotas"),
  secrets: namespaced<corev1.Secret>("", "v1", "secrets"),
  serviceAccounts: namespaced<corev1.ServiceAccount>("", "v1", "serviceaccounts"),
  services: namespaced<corev1.Service>("", "v1", "services"),
  controllerRevisions: namespaced<appsv1.ControllerRevision>("apps", "v1", "controllerrevisions"),
  daemonSets: namespaced<appsv1.DaemonSet>("apps", "v1", "daemonsets"),
  deployments: namespaced<appsv1.Deployment>("apps", "v1", "deployments"),
  replicaSets: namespaced<appsv1.ReplicaSet>("apps", "v1", "replicasets"),
  statefulSets: namespaced<appsv1.StatefulSet>("apps", "v1", "statefulsets"),
  tokenReviews: gvr<authenticationv1.TokenReview>("authentication.k8s.io", "v1", "tokenreviews"),
  subjectAccessReviews: gvr<authorizationv1.SubjectAccessReview>("authorization.k8s.io", "v1", "subjectaccessreviews"),
  horizontalPodAutoscalers: namespaced<autoscalingv2.HorizontalPodAutoscaler>("autoscaling", "v2", "horizontalpodautoscalers"),
  cronJobs: namespaced<batchv1.CronJob>("batch", "v1", "cronjobs"),
  jobs: namespaced<batchv1.Job>("batch", "v1", "jobs"),
  certificateSigningRequests: gvr<certificatesv1.CertificateSigningRequest>("certificates.k8s.io", "v1", "certificatesigningrequests"),
  leases: namespaced<coordinationv1.Lease>("coordination.k8s.io", "v1", "leases"),
  endpointSlices: namespaced<discoveryv1.EndpointSlice>("discovery.k8s.io", "v1", "endpointslices"),
  ingresses: namespaced<networkingv1.Ingress>("networking.k8s.io", "v1", "ingresses"),
  ingressClasses: gvr<networkingv1.IngressClass>("networking.k8s.io", "v1", "ingressclasses"),
  networkPolicies: namespaced<networkingv1.NetworkPolicy>("networking.k8s.io", "v1", "networkpolicies"),
  runtimeClasses: gvr<nodev1.RuntimeClass>("node.k8s.io", "v1", "runtimeclasses"),
  podDisruptionBudgets: namespaced<policyv1.PodDisruptionBudget>("policy", "v1", "poddisruptionbudgets"),
  clusterRoleBindings: gvr<rbacv1.ClusterRoleBinding>("rbac.authorization.k8s.io", "v1", "clusterrolebindings"),
  clusterRoles: gvr<rbacv1.ClusterRole>("rbac.authorization.k8s.io", "v1", "clusterroles"),
  roleBindings: namespaced<rbacv1.RoleBinding>("rbac.authorization.k8s.io", "v1", "rolebindings"),
  roles: namespaced<rbacv1.Role>("rbac.authorization.k8s.io", "v1", "roles"),
  resourceClaims: namespaced<resourcev1.ResourceClaim>("resource.k8s.io", "v1", "resourceclaims"),
  resourceSlices: gvr<resourcev1.ResourceSlice>("resource.k8s.io", "v1", "resourceslices"),
  priorityClasses: gvr<schedulingv1.PriorityClass>("scheduling.k8s.io", "v1", "priorityclasses"),
  csiDrivers: gvr<storagev1.CSIDriver>("storage.k8s.io", "v1", "csidrivers"),
  csiNodes: gvr<storagev1.CSINode>("storage.k8s.io", "v1", "csinodes"),
  csiStorageCapacities: namespaced<storagev1.CSIStorageCapacity>("storage.k8s.io", "v1", "csistoragecapacities"),
  storageClasses: gvr<storagev1.StorageClass>("storage.k8s.io", "v1", "storageclasses"),
  volumeAttachments: gvr<storagev1.VolumeAttachment>("storage.k8s.io", "v1", "volumeattachments"),
  storageVersionMigrations: gvr<storagemigrationv1beta1.StorageVersionMigration>(
    "storagemigration.k8s.io",
    "v1beta1",
    "storageversionmigrations",
  ),
} as const satisfies Readonly<Record<string, GroupVersionResource>>;

/** "apps/v1", or "v1" for the core group: the `apiVersion` of objects of this resource. */
export function apiVersionOf(resource: Pick<GroupVersionResource, "group" | "version">): string {
  return resource.group === "" ? resource.version : `${resource.group}/${resource.version}`;
}

/** "deployments.apps", or "pods": how upstream names a resource in messages. */
export function qualifiedResource(resource: Pick<GroupVersionResource, "group" | "resource">): string {
  return resource.group === "" ? resource.resource : `${resource.resource}.${resource.group}`;
}

/** "namespace/name", or "name" for a cluster-scoped object: the key of work queues and caches. */
export function objectName(object: {
  readonly metadata?: { readonly namespace?: string | undefined; readonly name?: string | undefined } | undefined;
}): string {
  const metadata = object.metadata;
  return metadata?.namespace === undefined || metadata.namespace === ""
    ? (metadata?.name ?? "")
    : `${metadata.namespace}/${metadata.name ?? ""}`;
}

/** The reverse of {@link objectName}. */
export function parseObjectName(key: string): { readonly namespace?: string; readonly name: string } {
  const slash = key.indexOf("/");
  return slash < 0 ? { name: key } : { namespace: key.slice(0, slash), name: key.slice(slash + 1) };
}
