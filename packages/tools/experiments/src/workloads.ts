// The health of the user's workloads, before an experiment and after it. Pure.
import { compileLabelSelector } from "@lenj/apimachinery";
import { type KubeObject, objectName } from "@lenj/client";
import { controllerOf, isReady } from "@lenj/client/object-state";
import type { appsv1, corev1, metav1 } from "@lenj/proto/k8s";
import { type Problem, unhealthy } from "./problems.js";

export interface WorkloadObjects {
  readonly deployments: readonly appsv1.Deployment[];
  readonly statefulSets: readonly appsv1.StatefulSet[];
  readonly daemonSets: readonly appsv1.DaemonSet[];
  /** Those without a Deployment, and ReplicationControllers in the same form. */
  readonly replicaSets?: readonly appsv1.ReplicaSet[];
  readonly namespaces: readonly corev1.Namespace[];
  readonly pods: readonly corev1.Pod[];
}

export interface Workload {
  /** "deployment default/web" */
  readonly name: string;
  readonly uid: string;
  readonly ready: number;
  readonly desired: number;
  /** False for a bare pod or the pods of an operator: `desired` is then only the number of pods that exist. */
  readonly hasSpec: boolean;
  /** What an operator manages it for. Without a spec, that is the owner of the pods. */
  readonly owner?: metav1.OwnerReference | undefined;
  /** Of all revisions. */
  readonly pods?: readonly corev1.Pod[];
  /** The rest only with a spec. */
  readonly isRollingOut?: boolean;
  /** The pod template in JSON, if no pod has it: the workload may be paused, or have a partition or the strategy OnDelete. */
  readonly unusedTemplate?: string;
  readonly generation?: unknown;
  /** Why its controller cannot create pods, such as a quota. */
  readonly refusal?: string | undefined;
}

export const isHealthy = ({ ready, desired }: Workload): boolean => ready >= desired;

/** Counts Ready pods itself: a workload's status is stale while its controller is down. Jobs are meant to end, and are left out. */
export function observeWorkloads({
  deployments,
  statefulSets,
  daemonSets,
  replicaSets = [],
  namespaces,
  pods,
}: WorkloadObjects): Workload[] {
  const terminating = new Set(namespaces.filter(isDeleted).map(({ metadata }) => metadata?.name));
  const isKept = (object: KubeObject): boolean => !isDeleted(object) && !terminating.has(object.metadata?.namespace);
  const kept = pods.filter(isKept);
  const selected = new Set<corev1.Pod>();
  const byUID = new Map([...statefulSets, ...daemonSets, ...replicaSets].map((one) => [one.metadata?.uid, one]));
  const byName = new Map(deployments.map((one) => [objectName(one), one]));
  /** Selectors may overlap, as with a canary. Undefined for a ReplicaSet that a Deployment has adopted. */
  const workloadOf = (pod: corev1.Pod): object | undefined => {
    const { kind, name = "", uid = "" } = controllerOf(pod) ?? {};
    const deployment = name.replace(`-${pod.metadata?.labels?.["pod-template-hash"]}`, "");
    return byUID.get(uid) ?? (kind === "ReplicaSet" ? byName.get(`${pod.metadata?.namespace}/${deployment}`) : undefined);
  };
  const withSpec = (
    kind: string,
    owner: appsv1.Deployment | appsv1.StatefulSet | appsv1.DaemonSet | appsv1.ReplicaSet,
    desired: number,
  ): Workload => {
    const selector = compileLabelSelector(owner.spec?.selector ?? {});
    const ownerKind = kind === "Deployment" ? "ReplicaSet" : kind;
    const own = kept.filter(
      (pod) =>
        pod.metadata?.namespace === owner.metadata?.namespace &&
        controllerOf(pod)?.kind === ownerKind &&
        selector.matches(pod.metadata?.labels) &&
        (workloadOf(pod) ?? owner) === owner,
    );
    for (const pod of own) selected.add(pod);
    const name = `${kind.toLowerCase()} ${objectName(owner)}`;
    const { uid = "", generation } = owner.metadata ?? {};
    const hasRollouts = !kind.startsWith("Replica");
    const isUnused = hasRollouts ? countUpdated(owner) === 0 : !own.some((pod) => includes(pod.spec, owner.spec?.template?.spec));
    return {
      name,
      uid,
      ready: own.filter(isReady).length,
      desired,
      hasSpec: true,
      owner: ownerOf(owner),
      generation,
      pods: own,
      refusal: owner.status?.conditions?.find(({ type }) => type === "ReplicaFailure")?.message,
      isRollingOut: hasRollouts && hasOpenRollout(owner as appsv1.Deployment, desired),
      ...(own.length > 0 && isUnused && { unusedTemplate: JSON.stringify(owner.spec?.template) }),
    };
  };
  const declared = [
    ...deployments.filter(isKept).map((one) => withSpec("Deployment", one, one.spec?.replicas ?? 1)),
    ...statefulSets.filter(isKept).map((one) => withSpec("StatefulSet", one, one.spec?.replicas ?? 1)),
    ...daemonSets.filter(isKept).map((one) => withSpec("DaemonSet", one, one.status?.desiredNumberScheduled ?? 0)),
    ...replicaSets.filter(isKept).map((one) => withSpec(one.kind ?? "ReplicaSet", one, one.spec?.replicas ?? 1)),
  ];
  const others = new Map<string, Workload>();
  for (const pod of kept) {
    const owner = ownerOf(pod);
    if (selected.has(pod) || owner?.kind === "Job" || (owner !== undefined && pod.status?.phase === "Failed")) continue;
    const { uid = "", name = "", kind = "pod" } = owner ?? { ...pod.metadata, kind: "pod" };
    const { ready = 0, desired = 0, pods: siblings = [] } = others.get(uid) ?? {};
    const isFine = isReady(pod) || pod.status?.phase === "Succeeded";
    const about = `${kind.toLowerCase()} ${pod.metadata?.namespace ?? ""}/${name}`;
    others.set(uid, {
      name: about,
      uid,
      ready: ready + Number(isFine),
      desired: desired + 1,
      hasSpec: false,
      owner,
      pods: [...siblings, pod],
    });
  }
  return [...declared, ...others.values()];
}

/** A ReplicaSet does not record which template a pod has, and admission adds to a pod. */
function includes(whole: unknown, part: unknown): boolean {
  if (Array.isArray(part)) return part.every((wanted) => Array.isArray(whole) && whole.some((one) => includes(one, wanted)));
  if (typeof part !== "object" || part === null) return whole === part;
  return Object.entries(part).every(([key, value]) => includes((whole as Record<string, unknown> | undefined)?.[key], value));
}

function countUpdated({ status }: { readonly status?: unknown }): number {
  const { updatedReplicas, updatedNumberScheduled } = (status ?? {}) as appsv1.DeploymentStatus & appsv1.DaemonSetStatus;
  return updatedReplicas ?? updatedNumberScheduled ?? 0;
}

const heldBack = "no pod got its new template. It may be a ReplicaSet, be paused, or have a partition or the strategy OnDelete";

/** Whether pods of the newest revision are missing, or older ones remain. A rollout that the spec holds back does not count. */
function hasOpenRollout({ metadata, spec, status }: appsv1.Deployment | appsv1.StatefulSet | appsv1.DaemonSet, desired: number): boolean {
  const { paused, updateStrategy } = (spec ?? {}) as appsv1.DeploymentSpec & appsv1.StatefulSetSpec;
  const { observedGeneration = 0, replicas = 0 } = (status ?? {}) as appsv1.DeploymentStatus;
  if (paused || updateStrategy?.type === "OnDelete") return false;
  const held = updateStrategy?.rollingUpdate?.partition ?? 0;
  return Number(observedGeneration) < Number(metadata?.generation) || countUpdated({ status }) + held < Math.max(desired, replicas);
}

/** The container ID of a system pod whose component, such as "dns-1", has a host of its own. */
const outsideNodes = /^lenj-lab:\/\/[^/]+$/;

/**
 * After a short power loss the API still shows a node's pods as Ready, until its kubelet reports again. This marks a pod as not Ready
 * while its status names a container that ran on one of `nodes` in `before`.
 */
export function withoutDeadContainers(now: WorkloadObjects, before: WorkloadObjects, nodes: ReadonlySet<string>): WorkloadObjects {
  const idsOf = ({ status }: corev1.Pod): string[] => (status?.containerStatuses ?? []).flatMap(({ containerID }) => containerID ?? []);
  const ids = before.pods.filter(({ spec }) => nodes.has(spec?.nodeName ?? "")).flatMap(idsOf);
  const dead = new Set(ids.filter((id) => !outsideNodes.test(id)));
  const pods = now.pods.map((pod) => (idsOf(pod).some((id) => dead.has(id)) ? { ...pod, status: { ...pod.status, conditions: [] } } : pod));
  return { ...now, pods };
}

/** A pod that ended because one of the `signalled` containers exited has not done its work, whatever the exit code. This marks it as Failed. */
export function withoutFalseCompletions(now: WorkloadObjects, signalled: ReadonlySet<string>): WorkloadObjects {
  const wasStopped = ({ status }: corev1.Pod): boolean =>
    status?.phase === "Succeeded" && (status.containerStatuses ?? []).some(({ containerID = "" }) => signalled.has(containerID));
  return { ...now, pods: now.pods.map((pod) => (wasStopped(pod) ? { ...pod, status: { ...pod.status, phase: "Failed" } } : pod)) };
}

/** 0, SIGKILL and SIGTERM. */
const orderlyExitCodes = [0, 137, 143];
const hasCrashed = ({ lastState }: corev1.ContainerStatus): boolean =>
  lastState?.terminated?.reason === "OOMKilled" || !orderlyExitCodes.includes(lastState?.terminated?.exitCode ?? 0);

/** Whether a container has crashed by itself since `before`. If it is Ready now, it may be between two crashes. */
export function hasCrashedSince(before: WorkloadObjects, now: WorkloadObjects): boolean {
  const crashesOf = ({ pods }: WorkloadObjects): string[] =>
    pods.flatMap(({ metadata, status }) =>
      [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? []).filter(({ state }) => state?.running !== undefined)]
        .filter((container) => container.ready && hasCrashed(container))
        .map(({ name, restartCount }) => `${metadata?.uid} ${name} ${restartCount}`),
    );
  const known = new Set(crashesOf(before));
  return crashesOf(now).some((crash) => !known.has(crash));
}

/** The workloads of the same kind that its owner has started since, as in a blue-green release. */
export const successorsOf = ({ name, owner, hasSpec }: Workload, before: readonly Workload[], now: readonly Workload[]): Workload[] =>
  now.filter(
    (other) =>
      hasSpec &&
      owner !== undefined &&
      other.owner?.uid === owner.uid &&
      other.name.split(" ")[0] === name.split(" ")[0] &&
      other.desired > 0 &&
      !before.find(({ uid }) => uid === other.uid)?.desired,
  );

const findUnready = ({ name, ready, desired, refusal }: Workload): Problem[] =>
  ready >= desired ? [] : [unhealthy(`${name} has ${ready} of ${desired} pods Ready${refusal ? ` (${refusal})` : ""}`)];

/** One problem for each workload of `before` that has not recovered. `explain` rewrites those that may be an operator's intention. */
export function workloadProblems(
  before: readonly Workload[],
  now: readonly Workload[],
  explain = (_earlier: Workload, _podsLeft: number, problem: Problem): Problem[] => [problem],
): Problem[] {
  const byUID = new Map(now.map((workload) => [workload.uid, workload]));
  return before.flatMap((earlier) => {
    const { name, uid, desired, hasSpec, owner } = earlier;
    // An operator or a step may have created it again.
    const current = byUID.get(uid) ?? now.find((other) => other.name === name);
    const adopted = current ? undefined : now.flatMap(({ pods = [] }) => pods).find(({ metadata }) => metadata?.uid === uid);
    if (adopted !== undefined) return isReady(adopted) ? [] : [unhealthy(`${name} has 0 of 1 pods Ready`)];
    if (owner !== undefined && desired === 0 && !current?.desired) return [];
    const successors = current?.desired ? [] : successorsOf(earlier, before, now);
    if (successors.length > 0) return successors.flatMap(findUnready);
    if (current === undefined)
      return explain(earlier, 0, hasSpec || owner === undefined ? { code: "workload-gone", name } : unhealthy(`${name} has no pods left`));
    // An autoscaler may have changed a spec meanwhile.
    const problems = findUnready(hasSpec ? current : { ...current, desired });
    return isHealthy(current) ? problems.flatMap((problem) => explain(earlier, current.ready, problem)) : problems;
  });
}

/** A container that has crashed, or is new, must have run for this long. */
export const stableMs = 10_000;

/** One sentence for each workload that was changed since `before`, or is new and `isOwn`, and has a pod that does not run properly. */
export function unfinishedReleases(
  before: readonly Workload[],
  now: readonly Workload[],
  isOwn: (uid: string) => boolean,
  wallMs: number,
): string[] {
  const generations = new Map(before.map(({ uid, generation }) => [uid, generation]));
  const earlierPods = new Set(before.flatMap(({ pods = [] }) => pods.map(({ metadata }) => metadata?.uid)));
  const hasJustCrashed = (container: corev1.ContainerStatus): boolean =>
    hasCrashed(container) && wallMs - Date.parse(String(container.state?.running?.startedAt)) < stableMs;
  const isFailing = (pod: corev1.Pod): boolean =>
    pod.status?.phase !== "Failed" &&
    pod.status?.phase !== "Succeeded" &&
    (!isReady(pod) || (pod.status?.containerStatuses ?? []).some(hasJustCrashed));
  return now.flatMap(({ name, uid, generation, hasSpec, pods = [], ready, desired, isRollingOut, unusedTemplate, refusal }) => {
    if (!hasSpec) {
      const isNew = isOwn(uid) && desired > (before.find((one) => one.uid === uid)?.desired ?? 0);
      const broken = pods.find((pod) => !earlierPods.has(pod.metadata?.uid) && (isFailing(pod) || pod.status?.phase === "Failed"));
      return isNew && broken ? [`pod ${objectName(broken)} was created during the run, but did not become and stay Ready`] : [];
    }
    if (generations.has(uid) ? generations.get(uid) === generation : !isOwn(uid)) return [];
    const failing = pods.find(isFailing)?.metadata?.name;
    const isHeldBack = unusedTemplate !== undefined && unusedTemplate !== before.find((one) => one.uid === uid)?.unusedTemplate;
    if (failing === undefined && ready >= desired && !isRollingOut)
      return isHeldBack ? [`${name} was changed during the run, but ${heldBack}.`] : [];
    const missing =
      ready < desired ? `only ${ready} of its ${desired} pods exist` : "its rollout did not finish, so older pods still serve";
    const reason = failing === undefined ? missing : `its pod ${failing} did not become and stay Ready`;
    return [`${name} was ${generations.has(uid) ? "changed" : "created"} during the run, but ${reason}${refusal ? ` (${refusal})` : ""}`];
  });
}

/** Whether a pod is Ready, and meant to stay so. */
export const isServing = (pod: corev1.Pod): boolean => isReady(pod) && !isDeleted(pod) && controllerOf(pod)?.kind !== "Job";

/** Some operators do not mark themselves as the controller. */
export const ownerOf = (object: KubeObject): metav1.OwnerReference | undefined =>
  controllerOf(object) ?? object.metadata?.ownerReferences?.[0];

const isDeleted = ({ metadata }: KubeObject): boolean => metadata?.deletionTimestamp !== undefined;
