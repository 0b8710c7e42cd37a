// Workloads and pods as a tree of owners, with their health and revisions. Pure.
import type { KubeObject } from "@lenj/client";
import { controllerOf } from "@lenj/client/object-state";
import type { appsv1, batchv1, corev1 } from "@lenj/proto/k8s";
import type { PodView } from "./messages.js";
import { createdMsOf, type ObjectRef, parseKind, podRef, refOf, refTo } from "./object-ref.js";
import { compareNames } from "./world.js";

export type Tone = "good" | "busy" | "warn" | "bad" | "muted";

export const workloadKinds = [
  "Deployment.apps",
  "ReplicaSet.apps",
  "StatefulSet.apps",
  "DaemonSet.apps",
  "CronJob.batch",
  "Job.batch",
  "ReplicationController",
  "ControllerRevision.apps",
].map(parseKind);

/** The fields that are read of any of `workloadKinds`. */
export interface Workload extends KubeObject {
  readonly revision?: number;
  /** Of a ControllerRevision: a patch with the pod template. */
  readonly data?: Workload;
  readonly spec?: Partial<Pick<batchv1.JobSpec, "completions" | "suspend"> & Pick<batchv1.CronJobSpec, "jobTemplate">> & {
    readonly replicas?: number;
    readonly paused?: boolean;
    readonly template?: corev1.PodTemplateSpec;
  };
  readonly status?: appsv1.DeploymentStatus & {
    readonly succeeded?: number;
    readonly desiredNumberScheduled?: number;
    readonly numberReady?: number;
  };
}

export interface Revision {
  readonly number: number;
  readonly isCurrent: boolean;
}

export interface Summary {
  readonly tone: Tone;
  readonly status: string;
  /** "2/3". */
  readonly ready: string;
}

export interface TreeNode extends Summary {
  readonly id: string;
  readonly ref: ObjectRef;
  readonly labels: Readonly<Record<string, string>>;
  readonly images: string;
  readonly createdMs: number;
  readonly pod?: PodView;
  readonly children: TreeNode[];
  revision?: Revision | undefined;
}

export interface WorkloadTree {
  readonly roots: readonly TreeNode[];
  readonly byId: ReadonlyMap<string, TreeNode>;
}

const podTones = {
  waiting: "busy",
  starting: "busy",
  running: "warn",
  ready: "good",
  ending: "muted",
  done: "muted",
  failed: "bad",
} as const;

export const toneOfPod = ({ state, trouble }: Pick<PodView, "state" | "trouble">): Tone =>
  trouble !== "" && state !== "ending" ? "bad" : podTones[state];

function summarize({ kind, metadata, spec = {}, status = {} }: Workload): Summary {
  const has = (type: string, value = "True"): boolean =>
    status.conditions?.some((one) => one.type === type && one.status === value) === true;
  const desired = kind === "DaemonSet" ? (status.desiredNumberScheduled ?? 0) : (spec.replicas ?? spec.completions ?? 1);
  const ready = status.readyReplicas ?? status.numberReady ?? status.succeeded ?? 0;
  const as = (tone: Tone, text: string): Summary => ({ tone, status: text, ready: kind === "CronJob" ? "" : `${ready}/${desired}` });
  if (metadata?.deletionTimestamp !== undefined) return as("muted", "Terminating");
  if (spec.suspend) return as("muted", "Suspended");
  if (kind === "CronJob") return as("good", "Scheduled");
  if (kind === "Job") return has("Failed") ? as("bad", "Failed") : has("Complete") ? as("muted", "Complete") : as("good", "Active");
  if (has("ReplicaFailure")) return as("bad", "Replica failure");
  if (has("Progressing", "False")) return as("bad", "Rollout stalled");
  if (desired === 0) return as("muted", "Scaled to 0");
  if (ready < desired) return ready === 0 ? as("bad", "Unavailable") : as("warn", "Degraded");
  if (spec.paused) return as("muted", "Paused");
  return kind === "Deployment" && (status.updatedReplicas ?? 0) < (status.replicas ?? 0)
    ? as("busy", "Rolling out")
    : as("good", "Available");
}

export function buildTree(workloads: readonly Workload[], pods: readonly PodView[]): WorkloadTree {
  const revisions = revisionsOf(workloads);
  const owned = [
    ...workloads.filter(({ kind }) => kind !== "ControllerRevision").map((one) => [workloadNode(one), controllerOf(one)] as const),
    ...pods.map((pod) => [podNode(pod), pod.controller] as const),
  ];
  const byId = new Map(owned.map(([node]) => [node.id, node]));
  const parents = new Map<TreeNode, TreeNode>();
  const isBelow = (node: TreeNode | undefined, top: TreeNode): boolean =>
    node !== undefined && (node === top || isBelow(parents.get(node), top));
  for (const [node, controller] of owned) {
    if (controller === undefined) continue;
    const parent = byId.get(controller.uid) ?? otherOwnerNode(controller.uid, refTo({ ...controller, namespace: node.ref.namespace }));
    // Owner references may form a cycle.
    if (isBelow(parent, node)) continue;
    byId.set(parent.id, parent);
    parents.set(node, parent);
    parent.children.push(node);
    node.revision =
      revisions.get(node.id) ?? revisions.get(parent.id) ?? revisions.get(hashKey(parent.id, node.labels["controller-revision-hash"]));
  }
  for (const { children } of byId.values()) children.sort(compareNodes);
  return { roots: [...byId.values()].filter((node) => !parents.has(node)).sort(compareNodes), byId };
}

/** A StatefulSet labels its pods with the ControllerRevision's name, and a DaemonSet with the hash at the end of that name. */
const hashKey = (owner: string, name = ""): string => `${owner} ${name.slice(name.lastIndexOf("-") + 1)}`;

export const revisionNumberOf = ({ kind, metadata, revision }: Workload): number | undefined =>
  kind === "ReplicaSet" ? Number(metadata?.annotations?.["deployment.kubernetes.io/revision"]) : revision;

/** By the UID of a ReplicaSet, or the `hashKey` of a ControllerRevision. */
function revisionsOf(workloads: readonly Workload[]): Map<string, Revision> {
  const newest = new Map<string, number>();
  const found = workloads.flatMap((workload) => {
    const { kind, metadata } = workload;
    const number = revisionNumberOf(workload);
    const owner = controllerOf(workload)?.uid;
    if (!number || owner === undefined) return [];
    newest.set(owner, Math.max(number, newest.get(owner) ?? 0));
    return [{ key: kind === "ReplicaSet" ? (metadata?.uid ?? "") : hashKey(owner, metadata?.name), owner, number }];
  });
  return new Map(found.map(({ key, owner, number }) => [key, { number, isCurrent: number === newest.get(owner) }]));
}

function workloadNode(workload: Workload): TreeNode {
  const { metadata: { uid = "", labels = {} } = {}, spec } = workload;
  const images = imagesOf((spec?.template ?? spec?.jobTemplate?.spec?.template)?.spec);
  return { ...summarize(workload), id: uid, ref: refOf(workload), labels, images, createdMs: createdMsOf(workload), children: [] };
}

export const imagesOf = (spec: corev1.PodSpec | undefined): string => (spec?.containers ?? []).map(({ image }) => image).join(", ");

function podNode(pod: PodView): TreeNode {
  const { id, status, ready, labels, images, times } = pod;
  return {
    id,
    ref: podRef(pod),
    tone: toneOfPod(pod),
    status,
    ready,
    labels,
    images,
    createdMs: times.created ?? Number.NaN,
    pod,
    children: [],
  };
}

/** An owner that is known only by its reference, such as an operator's custom resource. */
const otherOwnerNode = (id: string, ref: ObjectRef): TreeNode => ({
  id,
  ref,
  tone: "muted",
  status: "",
  ready: "",
  labels: {},
  images: "",
  createdMs: Number.NaN,
  children: [],
});

const compareNodes = (a: TreeNode, b: TreeNode): number =>
  compareNames(a.ref.namespace ?? "", b.ref.namespace ?? "") ||
  (a.pod === undefined ? (b.revision?.number ?? 0) - (a.revision?.number ?? 0) : 0) ||
  compareNames(a.ref.name, b.ref.name);

export interface TreeRow {
  readonly node: TreeNode;
  readonly depth: number;
}

/** The nodes that match, with their owners and all that they own. */
export function flattenTree(
  nodes: readonly TreeNode[],
  matches: (node: TreeNode) => boolean,
  collapsed: ReadonlySet<string>,
  depth = 0,
): TreeRow[] {
  return nodes.flatMap((node) => {
    const isMatch = matches(node);
    const below = flattenTree(node.children, isMatch ? () => true : matches, collapsed, depth + 1);
    return isMatch || below.length > 0 ? [{ node, depth }].concat(collapsed.has(node.id) ? [] : below) : [];
  });
}
