import { groupKind } from "../api/resource-types.js";
import type { Target } from "../api/targets.js";
import type { Invocation } from "../cli/invocation.js";
import * as config from "./config.js";
import { describeEvents } from "./events.js";
import { describeGeneric } from "./generic.js";
import { type Lines, render } from "./lines.js";
import { describeIngress, describeNetworkPolicy, describeService } from "./network.js";
import { describeNode } from "./node.js";
import { describePod } from "./pod.js";
import { describeBinding, describeRole, describeServiceAccount } from "./rbac.js";
import { describeClaim, describeStorageClass, describeVolume } from "./storage.js";
import * as workloads from "./workloads.js";

/** Each function takes the kind that its key names. */
type Describers = Readonly<Record<string, (object: never, call: Invocation) => Lines | Promise<Lines>>>;

const withEvents: Describers = {
  Pod: describePod,
  Node: describeNode,
  Service: describeService,
  ServiceAccount: describeServiceAccount,
  ConfigMap: config.describeConfigMap,
  PersistentVolume: describeVolume,
  PersistentVolumeClaim: describeClaim,
  "StorageClass.storage.k8s.io": describeStorageClass,
  "Ingress.networking.k8s.io": describeIngress,
  "Deployment.apps": workloads.describeDeployment,
  "ReplicaSet.apps": workloads.describeReplicaSet,
  "StatefulSet.apps": workloads.describeStatefulSet,
  "DaemonSet.apps": workloads.describeDaemonSet,
  "Job.batch": workloads.describeJob,
  "CronJob.batch": workloads.describeCronJob,
  "HorizontalPodAutoscaler.autoscaling": config.describeAutoscaler,
  "PodDisruptionBudget.policy": config.describeDisruptionBudget,
};

const withoutEvents: Describers = {
  Secret: config.describeSecret,
  Namespace: config.describeNamespace,
  ResourceQuota: config.describeQuota,
  LimitRange: config.describeLimitRange,
  "NetworkPolicy.networking.k8s.io": describeNetworkPolicy,
  "Role.rbac.authorization.k8s.io": describeRole,
  "ClusterRole.rbac.authorization.k8s.io": describeRole,
  "RoleBinding.rbac.authorization.k8s.io": describeBinding,
  "ClusterRoleBinding.rbac.authorization.k8s.io": describeBinding,
};

export async function describeObject(call: Invocation, target: Target): Promise<string> {
  const kind = groupKind(target.type);
  const describe = withEvents[kind] ?? withoutEvents[kind] ?? describeGeneric;
  const showEvents = !(kind in withoutEvents) && call.flags.is("show-events", true);
  return render([await describe(target.object as never, call), showEvents && (await describeEvents(call, target))]);
}
