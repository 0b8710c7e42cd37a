// Whether everything is as its owners want it, told from what the store holds.
import type { KubeObject } from "@lenj/client";
import type { appsv1, batchv1, corev1, discoveryv1 } from "@lenj/proto/k8s";
import { startWallMs } from "@lenj/virtual-world";
import type { ClusterSimulationOptions } from "../cluster-options.js";
import type { Environment } from "../environment/environment.js";
import { idOf, type Ledger, storyOf } from "../environment/ledger.js";
import { type App, autoscaledTo, imageOf } from "../workload/manifests.js";
import { type Operator, operatorName } from "../workload/operator.js";
import type { Tenant } from "../workload/tenant.js";
import { isActive, isGoing, isOver, isReady, ownerOf, replicasOf } from "./facts.js";

export interface Lack {
  readonly text: string;
  readonly about: readonly string[];
}

/** A CronJob of once a minute that ran longer ago is late. */
const lateRunMs = 70_000;

export class Convergence {
  readonly ledger: Ledger;
  readonly options: ClusterSimulationOptions;

  constructor(
    readonly env: Environment,
    readonly tenants: readonly Tenant[],
    readonly operator: Operator,
  ) {
    this.ledger = env.ledger;
    this.options = env.options;
  }

  nowMs(): number {
    return this.env.loop.nowMs;
  }

  /** The first thing that is not as it has to be. */
  lacks(): Lack | undefined {
    const late = this.tenants.find(({ isSettled }) => !isSettled);
    if (late !== undefined) return { text: `${late.namespace} has no response`, about: [late.namespace] };
    if (!this.operator.isSettled) return { text: "the operator has no response", about: [operatorName] };
    return this.#lostNode() ?? this.#remains() ?? this.#wrongApp();
  }

  #lostNode(): Lack | undefined {
    const nodes = this.ledger.list<corev1.Node>("Node");
    // Pressure ends minutes after its cause; until then other pods run there as ever.
    const isIll = ({ spec, status }: corev1.Node): boolean =>
      !isReady({ status } as corev1.Pod) ||
      (spec?.taints ?? []).some(({ key }) => key !== "node.kubernetes.io/memory-pressure") ||
      spec?.unschedulable === true;
    const ill = nodes.find(isIll);
    if (ill !== undefined) return lack(ill, `has not recovered: ${JSON.stringify([ill.spec?.taints, ill.status?.conditions])}`);
    return nodes.length === this.options.nodes ? undefined : { text: `there are ${nodes.length} nodes`, about: ["Node"] };
  }

  /** Objects that are going or whose owner is gone. */
  #remains(): Lack | undefined {
    const all = this.ledger.kinds().flatMap((kind) => this.ledger.list(kind));
    const uids = new Set(all.map(({ metadata }) => metadata?.uid));
    for (const object of all) {
      if (isGoing(object)) return lack(object, `is still terminating, with finalizers ${JSON.stringify(object.metadata?.finalizers)}`);
      const owners = object.metadata?.ownerReferences ?? [];
      if (owners.length > 0 && owners.every(({ uid }) => !uids.has(uid))) return lack(object, "is an orphan");
      const claim = (object as corev1.PersistentVolume).spec?.claimRef;
      if (object.kind === "PersistentVolume" && !uids.has(claim?.uid)) return lack(object, `is left over from ${claim?.name}`);
    }
    return undefined;
  }

  #wrongApp(): Lack | undefined {
    for (const { namespace, wanted } of this.tenants)
      for (const [name, app] of wanted) {
        const found = app === undefined ? this.#isThere(namespace, name) : this.#isWrong(app);
        if (found !== undefined) return found;
      }
    return undefined;
  }

  #isThere(namespace: string, name: string): Lack | undefined {
    const isOfApp = new RegExp(`(^|-)${name}(-|$)`);
    const rest = this.ledger
      .kinds()
      .filter((kind) => kind !== "Event")
      .flatMap((kind) => this.ledger.list(kind))
      .find(({ metadata }) => metadata?.namespace === namespace && isOfApp.test(metadata.name ?? ""));
    return rest === undefined ? undefined : lack(rest, "exists, but is not in the desired state");
  }

  #isWrong(app: App): Lack | undefined {
    switch (app.kind) {
      case "Deployment":
        return this.#isWrongDeployment(app);
      case "Job":
        return this.#isWrongJob(app);
      case "CronJob":
        return this.#isWrongCronJob(app);
      default:
        return this.#isWrongSet(app);
    }
  }

  #isWrongJob({ namespace, name, replicas, retries, keptSeconds }: App): Lack | undefined {
    const id = `Job ${namespace}/${name}`;
    const last = this.ledger.versions(id).findLast(({ after }) => after !== undefined)?.after as batchv1.Job | undefined;
    const job = this.ledger.get<batchv1.Job>(id) ?? (keptSeconds === undefined ? undefined : last);
    if (job === undefined) return { text: `${id} is not there`, about: [`${namespace}/${name}`] };
    const { conditions = [], succeeded = 0, failed = 0, completedIndexes } = job.status ?? {};
    const isTrue = (wanted: string): boolean => conditions.some(({ type, status }) => type === wanted && status === "True");
    const isRight = isTrue("Complete") ? succeeded === replicas : isTrue("Failed") && failed > retries;
    if (!isRight) return lack(job, `wants ${replicas} completions and says ${JSON.stringify(job.status)}`);
    if (isTrue("Complete") && job.spec?.completionMode === "Indexed" && completedIndexes !== allIndexes(replicas))
      return lack(job, `is complete with indexes ${completedIndexes}`);
    const kept = this.#podsOf(job).find(({ metadata }) => (metadata?.finalizers ?? []).length > 0);
    return kept === undefined
      ? undefined
      : lack(kept, `still has finalizers ${String(kept.metadata?.finalizers)}, although its Job is over`);
  }

  /** It runs on time, and keeps what it may keep. */
  #isWrongCronJob({ namespace, name }: App): Lack | undefined {
    const cronJob = this.ledger.get<batchv1.CronJob>(`CronJob ${namespace}/${name}`);
    if (cronJob === undefined) return { text: `CronJob ${namespace}/${name} is not there`, about: [`${namespace}/${name}`] };
    const lastMs = Date.parse(cronJob.status?.lastScheduleTime ?? "") - startWallMs;
    if (!(lastMs > this.nowMs() - lateRunMs)) return lack(cronJob, `ran last at ${cronJob.status?.lastScheduleTime}`);
    const jobs = this.ledger.list<batchv1.Job>("Job").filter((job) => ownerOf(job)?.uid === cronJob.metadata?.uid);
    const complete = jobs.filter(({ status }) => status?.conditions?.some(({ type }) => type === "Complete"));
    return complete.length === 1 ? undefined : lack(cronJob, `keeps ${complete.length} complete Jobs, and shall keep 1`);
  }

  #isWrongSet(app: App): Lack | undefined {
    const { namespace, name, kind, version } = app;
    const set = this.ledger.get<appsv1.StatefulSet>(`${kind} ${namespace}/${name}`);
    if (set === undefined) return { text: `${kind} ${namespace}/${name} is not there`, about: [`${namespace}/${name}`] };
    const replicas = kind === "DaemonSet" ? this.options.nodes : app.replicas;
    const pods = this.#podsOf(set);
    const good = pods.filter((pod) => isActive(pod) && isReady(pod) && pod.spec?.containers?.[0]?.image === imageOf(version));
    if (good.length !== replicas || pods.length !== replicas)
      return lack(set, `has ${good.length} healthy pods of ${pods.length}, and ${replicas} are desired`);
    const places = new Set(good.map(({ metadata, spec }) => (kind === "DaemonSet" ? spec?.nodeName : metadata?.name)));
    if (places.size !== replicas) return lack(set, `has its pods at ${[...places].join(", ")}`);
    const { status } = set as appsv1.StatefulSet & appsv1.DaemonSet;
    const told = kind === "DaemonSet" ? status?.numberAvailable : status?.availableReplicas;
    if ((told ?? 0) !== replicas || status?.observedGeneration !== set.metadata?.generation)
      return lack(set, `says ${JSON.stringify(status)}`);
    return this.#isUnreachable(app, good);
  }

  #podsOf(owner: KubeObject): corev1.Pod[] {
    return this.ledger.list<corev1.Pod>("Pod").filter((pod) => ownerOf(pod)?.uid === owner.metadata?.uid);
  }

  #isWrongDeployment(app: App): Lack | undefined {
    const { namespace, name, version } = app;
    const deployment = this.ledger.get<appsv1.Deployment>(`Deployment ${namespace}/${name}`);
    if (deployment === undefined) return { text: `Deployment ${namespace}/${name} is not there`, about: [`${namespace}/${name}`] };
    const replicas = app.isAutoscaled ? autoscaledTo(app.replicas, replicasOf(deployment)) : app.replicas;
    const sets = this.ledger.list<appsv1.ReplicaSet>("ReplicaSet").filter((set) => ownerOf(set)?.uid === deployment.metadata?.uid);
    const active = sets.filter((set) => replicasOf(set) > 0);
    // As upstream, no rollout goes on while the only ReplicaSet has the desired size, and the annotation of another.
    const sizedFor = Number(active[0]?.metadata?.annotations?.["deployment.kubernetes.io/desired-replicas"] ?? replicas);
    if (String(active.map(replicasOf)) === String(replicas) && sizedFor !== replicas) return undefined;
    const uids = new Set(sets.map(({ metadata }) => metadata?.uid));
    // What a node evicted stays to be read.
    const pods = this.ledger.list<corev1.Pod>("Pod").filter((pod) => uids.has(ownerOf(pod)?.uid) && !isOver(pod));
    const good = pods.filter((pod) => isActive(pod) && isReady(pod) && pod.spec?.containers?.[0]?.image === imageOf(version));
    if (good.length !== replicas || pods.length !== replicas)
      return lack(deployment, `has ${good.length} healthy pods of ${pods.length}, and ${replicas} are desired`);
    const { status } = deployment;
    const told = [status?.replicas, status?.updatedReplicas, status?.availableReplicas].map((count) => count ?? 0);
    if (told.some((count) => count !== replicas) || status?.observedGeneration !== deployment.metadata?.generation)
      return lack(deployment, `says ${JSON.stringify(status)}`);
    if (active.length > 1) return lack(deployment, `has ${active.length} ReplicaSets with pods`);
    return this.#isUnreachable(app, good);
  }

  #isUnreachable({ namespace, name }: App, pods: readonly corev1.Pod[]): Lack | undefined {
    const slices = this.ledger
      .list<discoveryv1.EndpointSlice>("EndpointSlice")
      .filter(({ metadata }) => metadata?.namespace === namespace && metadata.labels?.["kubernetes.io/service-name"] === name);
    const told = slices.flatMap(({ endpoints }) => (endpoints ?? []).flatMap(({ addresses = [] }) => addresses)).sort();
    const real = pods.map(({ status }) => status?.podIP ?? "").sort();
    if (String(told) === String(real)) return undefined;
    return {
      text: `Service ${namespace}/${name} leads to ${String(told)}, and its pods are ${String(real)}`,
      about: [`${namespace}/${name}`],
    };
  }
}

/** As a Job's status tells them. */
const allIndexes = (count: number): string => (count <= 2 ? ["", "0", "0,1"][count] : `0-${count - 1}`) as string;

function lack(object: KubeObject, text: string): Lack {
  return { text: `${idOf(object.kind ?? "", object)} ${text}`, about: [storyOf(object)] };
}
