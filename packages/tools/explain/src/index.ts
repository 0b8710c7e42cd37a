// `lenj why`: from an object that is not as it should be to what holds it up, link by link. Pure.
import { type GroupVersionResource, type KubeObject, objectName, resources } from "@lenj/client";
import { isReady } from "@lenj/client/object-state";
import type { appsv1, autoscalingv2, batchv1, corev1 } from "@lenj/proto/k8s";
import { byController, type Cause, conditionCause, conditionCauses, warningCauses } from "./cause.js";
import { whyClaim } from "./claim.js";
import { daemonSetFit } from "./daemon-set.js";
import { withFailingReconciles } from "./failing-reconciles.js";
import { whyIngress } from "./ingress.js";
import { whyNamespace } from "./namespace.js";
import { labCauses, unmeasuredCauses, whyNode } from "./node.js";
import { isLive, podCauses, whyPod } from "./pod.js";
import { ownerProgress } from "./progress.js";
import { gatewayResources, whyGateway, whyRoute } from "./route.js";
import { whyService } from "./service.js";
import { stuckPodCauses } from "./stateful-set.js";
import type { ClusterView } from "./view.js";

interface Kind {
  readonly resource: GroupVersionResource;
  readonly names: readonly string[];
  readonly isClusterScoped?: true;
  readonly hasNoRules?: true;
  /** Further resources that the view must have, if they are installed. */
  readonly custom?: readonly GroupVersionResource[];
  readonly why: (object: never, view: ClusterView) => Cause;
}

const custom = Object.values(gatewayResources);
const kinds: readonly Kind[] = [
  { resource: resources.pods, names: ["pod", "pods", "po"], why: whyPod },
  { resource: resources.deployments, names: ["deployment", "deployments", "deploy"], why: whyDeployment },
  { resource: resources.replicaSets, names: ["replicaset", "replicasets", "rs"], why: whyOwner("ReplicaSet") },
  { resource: resources.statefulSets, names: ["statefulset", "statefulsets", "sts"], why: whyOwner("StatefulSet") },
  { resource: resources.daemonSets, names: ["daemonset", "daemonsets", "ds"], why: whyOwner("DaemonSet") },
  { resource: resources.jobs, names: ["job", "jobs"], why: whyJob },
  { resource: resources.persistentVolumeClaims, names: ["persistentvolumeclaim", "persistentvolumeclaims", "pvc"], why: whyClaimAndPod },
  { resource: resources.services, names: ["service", "services", "svc"], why: whyService },
  {
    resource: resources.horizontalPodAutoscalers,
    names: ["horizontalpodautoscaler", "horizontalpodautoscalers", "hpa"],
    why: whyAutoscaler,
  },
  { resource: resources.ingresses, names: ["ingress", "ingresses", "ing"], why: whyIngress },
  { resource: gatewayResources.httpRoutes, names: ["httproute", "httproutes"], custom, why: whyRoute },
  { resource: gatewayResources.grpcRoutes, names: ["grpcroute", "grpcroutes"], custom, why: whyRoute },
  { resource: gatewayResources.gateways, names: ["gateway", "gateways", "gtw"], custom, why: whyGateway },
  { resource: resources.nodes, names: ["node", "nodes", "no"], isClusterScoped: true, why: whyNode },
  { resource: resources.namespaces, names: ["namespace", "namespaces", "ns"], isClusterScoped: true, why: whyNamespace },
  otherKind(resources.cronJobs, "cronjob", "cj"),
  otherKind(resources.replicationControllers, "replicationcontroller", "rc"),
  otherKind(resources.podDisruptionBudgets, "poddisruptionbudget", "pdb"),
  otherKind(resources.resourceQuotas, "resourcequota", "quota"),
  otherKind(resources.serviceAccounts, "serviceaccount", "sa"),
  otherKind(resources.configMaps, "configmap", "cm"),
  { ...otherKind(resources.persistentVolumes, "persistentvolume", "pv"), isClusterScoped: true },
];

/** For a kind that has no rules here: its warnings, to which `explain` adds its failing reconciles. */
function otherKind(resource: GroupVersionResource, name: string, shortName: string): Kind {
  const why = (object: KubeObject, view: ClusterView): Cause => ({
    code: "state",
    text: `${name} ${objectName(object)} exists`,
    causes: warningCauses(object, view),
    notChecked: "anything but its warning events and failing reconciles",
  });
  return { resource, names: [name, resource.resource, shortName], custom: [resource], hasNoRules: true, why };
}

/** `about`: "pod/web-0", or "deployment.apps/web" as kubectl prints it. Throws an Error that says what is wrong with it. */
export function parseAbout(about: string): { readonly kind: Kind; readonly name: string } {
  const [kindName = "", name = "", ...more] = about.split("/");
  const wanted = kindName.toLowerCase();
  const kind = kinds.find(({ names, resource }) => names.some((known) => known === wanted || `${known}.${resource.group}` === wanted));
  if (kind === undefined || name === "" || more.length > 0)
    throw new Error(
      `Cannot explain ${JSON.stringify(about)}: must be KIND/NAME${more.length > 0 ? " (give the namespace with -n)" : ""}, with one of the kinds ${kinds.map(({ names }) => names[0]).join(", ")}`,
    );
  return { kind, name };
}

/** Throws Error if there is no such object. */
export function explain(about: string, namespace: string, view: ClusterView): Cause {
  const { kind, name } = parseAbout(about);
  const object = view.get(kind.resource, kind.isClusterScoped ? undefined : namespace, name);
  if (object === undefined)
    throw new Error(
      `No ${kind.names[0]} ${JSON.stringify(name)}${kind.isClusterScoped ? "" : ` in namespace ${JSON.stringify(namespace)}`}`,
    );
  return withFailingReconciles(kind.why(object as never, view), kind.names[0] ?? "", object, view);
}

function whyDeployment(deployment: appsv1.Deployment, view: ClusterView): Cause {
  const { spec, status, metadata } = deployment;
  const wanted = spec?.replicas ?? 1;
  const sets = [...view.ownedBy<appsv1.ReplicaSet>(resources.replicaSets, deployment)];
  const revisionOf = (set: appsv1.ReplicaSet): number => Number(set.metadata?.annotations?.["deployment.kubernetes.io/revision"] ?? 0);
  const newest = sets.sort((a, b) => revisionOf(b) - revisionOf(a))[0];
  const { replicas = 0, updatedReplicas = 0, availableReplicas = 0, observedGeneration = 0 } = status ?? {};
  const isSeen = observedGeneration >= (metadata?.generation ?? 0);
  // Those that are available may all be old ones.
  const isDone = isSeen && replicas === wanted && updatedReplicas === wanted && availableReplicas >= wanted;
  const old = replicas > updatedReplicas ? `, ${replicas - updatedReplicas} old` : "";
  const text = `deployment ${metadata?.name ?? ""}: ${updatedReplicas} of ${wanted} pods are up to date${old}, ${availableReplicas} available`;
  const paused: Cause[] = spec?.paused === true ? [{ code: "blocked", text: "it is paused: continue with kubectl rollout resume" }] : [];
  if (isDone) {
    // The status is stale while the controller-manager is down, so the pods are checked too.
    const pods = sets.flatMap((set) => view.ownedBy<corev1.Pod>(resources.pods, set)).filter(isActive);
    const missing: Cause[] =
      pods.length < wanted ? [{ code: "unreconciled", text: `that status is outdated: it has only ${pods.length} pods` }] : [];
    return { code: "state", text, causes: [...paused, ...missing, ...podCauses(pods, view)] };
  }
  return {
    code: "state",
    text,
    decidedBy: byController("Deployment", deployment),
    causes: [
      ...(isSeen
        ? []
        : [
            {
              code: "unreconciled" as const,
              text: "the controller-manager has not reconciled its last change",
              causes: labCauses("controller-manager-1", view),
            },
          ]),
      ...paused,
      ...conditionCauses(status?.conditions, { ReplicaFailure: "True", Progressing: "False", Available: "False" }),
      ...(newest === undefined
        ? [{ code: "unreconciled" as const, text: "it has no ReplicaSet yet" }]
        : [whyOwner("ReplicaSet")(newest, view)]),
    ],
  };
}

type Owner = appsv1.ReplicaSet | appsv1.StatefulSet | appsv1.DaemonSet;

function whyOwner(kind: string): (owner: Owner, view: ClusterView) => Cause {
  return (owner, view) => {
    const pods = view.ownedBy<corev1.Pod>(resources.pods, owner).filter(isLive);
    const fit = kind === "DaemonSet" ? daemonSetFit(owner as appsv1.DaemonSet, view) : undefined;
    const desired = fit?.desired ?? (owner as appsv1.ReplicaSet).spec?.replicas ?? 1;
    const ready = pods.filter(isReady).length;
    const text = `${kind.toLowerCase()} ${owner.metadata?.name ?? ""} has ${pods.length} of ${desired} pods, ${ready} ready`;
    const stuck = kind === "StatefulSet" ? stuckPodCauses(owner as appsv1.StatefulSet, pods) : [];
    const causes = [...(fit?.causes ?? []), ...stuck, ...podCauses(pods, view)];
    // Old warnings and log lines would only mislead about a workload that is healthy now.
    if (ready === desired && pods.length === desired) return { code: "state", text, causes };
    return {
      code: "state",
      text,
      decidedBy: byController(kind, owner),
      causes: [...warningCauses(owner, view, { since: () => ownerProgress(pods) }), ...causes],
    };
  };
}

const isActive = (pod: corev1.Pod): boolean => isLive(pod) && pod.metadata?.deletionTimestamp === undefined;

function whyJob(job: batchv1.Job, view: ClusterView): Cause {
  const { status, spec, metadata } = job;
  const pods = view.ownedBy<corev1.Pod>(resources.pods, job);
  const text = `job ${metadata?.name ?? ""}: ${status?.succeeded ?? 0} of ${spec?.completions ?? 1} completions, ${status?.failed ?? 0} pods failed`;
  return {
    code: "state",
    text,
    ...(status?.completionTime === undefined && { decidedBy: byController("Job", job) }),
    causes: [
      ...conditionCauses(status?.conditions, { Failed: "True", FailureTarget: "True", Suspended: "True" }),
      ...warningCauses(job, view, { since: () => ownerProgress(pods) }),
      ...podCauses(pods, view),
    ],
  };
}

function whyClaimAndPod(claim: corev1.PersistentVolumeClaim, view: ClusterView): Cause {
  return whyClaim(claim, view, (pod) => whyPod(pod, view));
}

/** What it scales is asked as well: pods that never become ready are no reason to add more. */
function whyAutoscaler(autoscaler: autoscalingv2.HorizontalPodAutoscaler, view: ClusterView): Cause {
  const { metadata, spec, status } = autoscaler;
  const text = `autoscaler ${metadata?.name ?? ""}: ${status?.currentReplicas ?? 0} pods, ${status?.desiredReplicas ?? 0} desired, between ${spec?.minReplicas ?? 1} and ${spec?.maxReplicas ?? 1}`;
  const { kind = "", name = "" } = spec?.scaleTargetRef ?? {};
  const known = kinds.find(({ names }) => names.includes(kind.toLowerCase()));
  const target = known && view.get(known.resource, metadata?.namespace, name);
  const about = `${kind.toLowerCase()} ${name}`;
  return {
    code: "state",
    text,
    decidedBy: byController("HorizontalPodAutoscaler", autoscaler),
    causes: [
      ...metricCauses(autoscaler),
      ...(spec?.metrics?.some(({ type }) => type.endsWith("Resource")) ? unmeasuredCauses(view) : []),
      ...(status?.conditions ?? []).map(conditionCause),
      ...(known !== undefined && target === undefined
        ? [{ code: "missing" as const, text: `it scales ${about}, which does not exist` }]
        : []),
      ...(known !== undefined && target !== undefined ? [known.why(target as never, view)] : []),
      ...warningCauses(autoscaler, view),
    ],
  };
}

/** What was measured last beside what is wanted. */
function metricCauses({ spec, status }: autoscalingv2.HorizontalPodAutoscaler): Cause[] {
  const nameOf = ({
    resource,
    containerResource: container,
    pods,
    object,
    external,
  }: autoscalingv2.MetricSpec | autoscalingv2.MetricStatus): string =>
    container === undefined
      ? (resource?.name ?? (pods ?? object ?? external)?.metric.name ?? "")
      : `${container.name} of container ${container.container}`;
  const format = ({ averageUtilization, averageValue, value }: autoscalingv2.MetricValueStatus): string => {
    if (averageUtilization !== undefined) return `${averageUtilization}% of the request`;
    return averageValue === undefined ? (value ?? "") : `${averageValue} a pod`;
  };
  return (spec?.metrics ?? []).flatMap((metric) => {
    const shown = status?.currentMetrics?.find((other) => other.type === metric.type && nameOf(other) === nameOf(metric));
    const current = (shown?.resource ?? shown?.containerResource ?? shown?.pods ?? shown?.object ?? shown?.external)?.current;
    const target = (metric.resource ?? metric.containerResource ?? metric.pods ?? metric.object ?? metric.external)?.target;
    return current === undefined || target === undefined
      ? []
      : { code: "state", text: `${nameOf(metric)} is ${format(current)}; its target is ${format(target)}` };
  });
}
