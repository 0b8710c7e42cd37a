// What a scheduler plugin is. Extension points and their meaning are kube-scheduler's.
import type { GroupVersionResource, ObjectKey } from "@lenj/client";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import type { Hints } from "./cluster-events.js";
import type { DeviceUse, DeviceView, NodeInfo, NodeSnapshot, PlacedPod, VolumeView } from "./node-snapshot.js";

/** Why a node, or every node, is not feasible for a pod. `isResolvable`: preemption on the node could help. */
export interface Rejection {
  readonly plugin: string;
  readonly isResolvable: boolean;
  /** In upstream's words; a node may have several. */
  readonly reasons: readonly string[];
  /** It is about the pod, the same for every node. */
  readonly isPodWide?: boolean;
  /** The plugin could not decide, which fails the whole attempt. */
  readonly isError?: boolean;
}

/** Returned by preFilter when no node can be feasible until the cluster changes. */
export class PodRefusal {
  constructor(readonly reason: string) {}
}

/** From preScore: the plugin gives every node this, after normalization. */
export class SameScore {
  constructor(readonly score: number) {}
}

/** A change of a claim's status, worked out from what the claim is when it is written. */
export interface ClaimWrite {
  readonly claim: resourcev1.ResourceClaim;
  /** That has to be there first. */
  readonly finalizer?: string;
  /** The fields that change, `time` being that of the write. Throws when the change does not fit any more. */
  status(now: resourcev1.ResourceClaim, time: string): object;
}

/** A claim that is made for the pod, whose status then names it. */
export interface NewClaim {
  readonly pod: corev1.Pod;
  readonly claim: resourcev1.ResourceClaim;
  readonly mappings: readonly corev1.ContainerExtendedResourceRequest[];
  /** What becomes of it once it is there. */
  write(made: resourcev1.ResourceClaim): ClaimWrite;
}

/** The work to do before the pod can be bound: upstream's Reserve and PreBind. */
export interface Preparation {
  readonly plugin: string;
  readonly newClaim?: NewClaim;
  /** Devices that are taken from now on, by the uid of the claim that gets them. */
  readonly devices?: ReadonlyMap<string, readonly DeviceUse[]>;
  readonly claimWrites?: readonly ClaimWrite[];
  /** Volumes and claims as the writes will leave them. Later decisions count on that. */
  readonly volumes: readonly (corev1.PersistentVolume | corev1.PersistentVolumeClaim)[];
  /** Merge patches. */
  readonly writes: readonly { readonly resource: GroupVersionResource; readonly key: ObjectKey; readonly body: object }[];
  /** Whether the pod can be bound now. Throws if it never can. */
  isReady(view: VolumeView, cached: { readonly hasNode: boolean; readonly hasPod: boolean }): boolean;
  /** How long to wait for `isReady`, in milliseconds. Default: ten minutes. */
  readonly waitMaxMs?: number;
  /** The error after that time. */
  readonly timeoutMessage: string;
  /** Drivers have to prepare the devices for the node. */
  readonly awaitsConditions?: boolean;
}

/** What a plugin does about a pod for which no node is feasible. */
export interface Release {
  readonly message: string;
  /** Preemption is not tried. */
  readonly isError?: boolean;
  readonly write?: ClaimWrite;
  readonly deletion?: resourcev1.ResourceClaim;
}

/** How raw scores are mapped to 0..100: unchanged, relative to the highest, or the reverse of that. */
export type Normalization = "none" | "max" | "reversed" | ((scores: readonly number[]) => number[]);

export interface Plugin<State = unknown> {
  readonly name: string;
  readonly weight: number;
  /** True if its result for a node depends only on the pod and that node, which allows caching. */
  readonly isLocal?: boolean;
  /** The events that requeue a pod which this plugin rejected, each with its hint: upstream's EventsToRegister. */
  readonly wakesOn: Hints;
  /** Returns a reason to keep the pod out of the active queue. */
  preEnqueue?(pod: corev1.Pod, devices?: DeviceView): string | undefined;
  /** Restricts filtering to these nodes. Undefined: all nodes. */
  nodeNames?(pod: PlacedPod): ReadonlySet<string> | undefined;
  /** Runs once per cycle and computes the state for `filter`. "skip" disables the filter for this pod. */
  preFilter?(pod: PlacedPod, snapshot: NodeSnapshot): State | "skip" | PodRefusal;
  /** The state as if `other` were added to the node (1) or removed (-1): upstream's AddPod and RemovePod. */
  suppose?(state: State, pod: PlacedPod, other: PlacedPod, node: NodeInfo, sign: 1 | -1, snapshot: NodeSnapshot): State;
  filter?(pod: PlacedPod, node: NodeInfo, state: State): Omit<Rejection, "plugin"> | undefined;
  /** Why the nodes cannot be scored for the pod. That fails the attempt, unless only one node is feasible. */
  scoreError?(pod: PlacedPod): string | undefined;
  /** Once a cycle, after filtering. "skip" leaves the plugin's score out. */
  preScore?(pod: PlacedPod, nodes: readonly NodeInfo[], snapshot: NodeSnapshot): State | "skip" | SameScore;
  score?(pod: PlacedPod, node: NodeInfo, state: State): number;
  readonly normalize?: Normalization;
  /** Runs once the node is chosen. Undefined: the pod can be bound immediately. */
  prepare?(pod: PlacedPod, node: NodeInfo, snapshot: NodeSnapshot): Preparation | undefined;
  /** Runs if no node is feasible (PostFilter), and may deallocate a ResourceClaim whose devices the pod cannot use. */
  release?(pod: PlacedPod, snapshot: NodeSnapshot, rejections: ReadonlyMap<string, Rejection>): Release | undefined;
}

export const scoreMax = 100;

export function normalizeScores(scores: readonly number[], normalization: Normalization): number[] {
  if (typeof normalization === "function") return normalization(scores);
  if (normalization === "none") return [...scores];
  const largest = Math.max(0, ...scores);
  if (largest === 0) return scores.map(() => (normalization === "reversed" ? scoreMax : 0));
  return scores.map((score) => {
    const share = Math.floor((score * scoreMax) / largest);
    return normalization === "reversed" ? scoreMax - share : share;
  });
}

export interface PreemptionPlan {
  readonly node: string;
  readonly victims: readonly corev1.Pod[];
  /** Victims that a disruption budget would have kept. */
  readonly violations: number;
}
