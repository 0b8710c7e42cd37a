// The pods that a cluster's controllers would still make: what manifests of workloads ask for. Pure.
import { findKind } from "@lenj/api";
import { compileLabelSelector } from "@lenj/apimachinery";
import { type GroupVersionResource, type KubeObject, objectName, resources } from "@lenj/client";
import { claimsOf, daemonPod, fitsOf, memberPod, nodeOf } from "@lenj/controller-manager/core";
import type { appsv1, batchv1, corev1 } from "@lenj/proto/k8s";
import { admitted } from "./admission.js";
import { isLive } from "./pod.js";
import type { ClusterView } from "./view.js";

/** Pods that the workloads of one call may add. */
const podsMax = 20_000;

const isOwned = ({ metadata }: KubeObject): boolean => metadata?.ownerReferences?.some(({ controller }) => controller === true) === true;

/** The cluster with them, each without a node yet, and with their claims. Throws an Error for one that would be refused. */
export function withPodsToCome(view: ClusterView): ClusterView {
  const roots = <T extends KubeObject>(resource: GroupVersionResource): readonly T[] =>
    view.list<T>(resource).filter((object) => !isOwned(object));
  let count = 0;
  const reserve = (owner: KubeObject, wanted: number, existing: number): void => {
    const about = `${owner.kind ?? ""} ${objectName(owner)}`;
    if (wanted < 0) throw new Error(`Cannot place ${about}: it requests ${wanted} pods`);
    count += Math.max(0, wanted - existing);
    if (count > podsMax) throw new Error(`Cannot place ${about}: with it there are ${count} pods to place; the limit is ${podsMax}`);
  };
  const missing = (
    owner: KubeObject,
    template: corev1.PodTemplateSpec | undefined,
    wanted: number,
    live: readonly corev1.Pod[],
  ): corev1.Pod[] => {
    reserve(owner, wanted, live.length);
    return missingPods(owner, template, wanted, live);
  };
  const replicated = [resources.deployments, resources.replicaSets].flatMap((resource) =>
    roots<appsv1.Deployment | appsv1.ReplicaSet>(resource).flatMap((owner) => {
      const { replicas = 1, selector, template } = owner.spec ?? {};
      return missing(owner, template, replicas, livePods(view, owner, selector));
    }),
  );
  const controlled = roots<corev1.ReplicationController>(resources.replicationControllers).flatMap((owner) => {
    const { replicas = 1, selector = {}, template } = owner.spec ?? {};
    return missing(owner, template, replicas, livePods(view, owner, { matchLabels: selector }));
  });
  const members = roots<appsv1.StatefulSet>(resources.statefulSets).flatMap((set) => {
    const { replicas = 1, ordinals, selector, template = {} } = set.spec ?? {};
    const there = new Set(livePods(view, set, selector).map(({ metadata }) => metadata?.name));
    reserve(set, replicas, there.size);
    return Array.from({ length: replicas }, (_, offset) => (ordinals?.start ?? 0) + offset)
      .filter((ordinal) => !there.has(`${set.metadata?.name ?? ""}-${ordinal}`))
      .map((ordinal) => ({
        pod: ready(memberPod(set, ordinal, { template, revision: "" }), set, String(ordinal)),
        claims: [...claimsOf(set, ordinal).values()],
      }));
  });
  const claims = members
    .flatMap((member) => member.claims)
    .filter(({ metadata }) => view.get(resources.persistentVolumeClaims, metadata?.namespace, metadata?.name ?? "") === undefined);
  const worked = roots<batchv1.Job>(resources.jobs).flatMap((job) => {
    const { parallelism = 1, completions = parallelism, suspend, template } = job.spec ?? {};
    const { succeeded = 0, conditions = [] } = job.status ?? {};
    const isOver =
      suspend === true || conditions.some(({ type, status }) => (type === "Complete" || type === "Failed") && status === "True");
    const running = view.ownedBy<corev1.Pod>(resources.pods, job).filter(isLive);
    return missing(job, template, isOver ? 0 : Math.min(parallelism, Math.max(0, completions - succeeded)), running);
  });
  const daemons = roots<appsv1.DaemonSet>(resources.daemonSets).flatMap((set) => {
    const taken = new Set(livePods(view, set, set.spec?.selector).map(nodeOf));
    const fits = fitsOf(set);
    const nodes = view.list<corev1.Node>(resources.nodes).filter((node) => fits(node).shouldRun && !taken.has(node.metadata?.name));
    reserve(set, nodes.length, 0);
    return nodes.map(({ metadata: { name = "" } = {} }) => ready(daemonPod(set, name, ""), set, name));
  });
  const pods = [...replicated, ...controlled, ...members.map(({ pod }) => pod), ...worked, ...daemons];
  return admitted(view.adding(resources.pods, pods).adding(resources.persistentVolumeClaims, claims));
}

function livePods(view: ClusterView, owner: KubeObject, selector: appsv1.ReplicaSetSpec["selector"] | undefined): corev1.Pod[] {
  const { kind = "", metadata } = owner;
  // An empty selector would count every pod of the namespace as its own.
  if (Object.keys(selector?.matchLabels ?? {}).length + (selector?.matchExpressions ?? []).length === 0)
    throw new Error(`Cannot place ${kind} ${objectName(owner)}: spec.selector is required`);
  const matches = compileLabelSelector(selector ?? {});
  return view.list<corev1.Pod>(resources.pods, metadata?.namespace).filter((pod) => isLive(pod) && matches.matches(pod.metadata?.labels));
}

function missingPods(
  owner: KubeObject,
  template: corev1.PodTemplateSpec | undefined,
  wanted: number,
  live: readonly corev1.Pod[],
): corev1.Pod[] {
  const taken = new Set(live.map(({ metadata }) => metadata?.name));
  const names = Array.from({ length: wanted }, (_, ordinal) => String(ordinal)).filter(
    (ordinal) => !taken.has(`${owner.metadata?.name ?? ""}-${ordinal}`),
  );
  return names.slice(0, Math.max(0, wanted - live.length)).map((ordinal) => ready({ ...template }, owner, ordinal));
}

/** With what the api-server would fill in. */
function ready(pod: corev1.Pod, { kind = "", metadata }: KubeObject, ending: string): corev1.Pod {
  if (!pod.spec?.containers?.length)
    throw new Error(`Cannot place ${kind} ${objectName({ metadata: metadata ?? {} })}: its pod template has no containers`);
  const made = structuredClone({
    apiVersion: "v1",
    kind: "Pod",
    ...pod,
    metadata: { ...pod.metadata, name: `${metadata?.name ?? ""}-${ending}`, namespace: metadata?.namespace ?? "default" },
  }) as corev1.Pod;
  findKind("", "v1", "Pod")?.defaults?.(made as never);
  return made;
}
