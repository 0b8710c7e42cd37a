// What a scheduler plugin is. Extension points and their meaning are kube-scheduler's.
import type { GroupVersionResource, ObjectKey } from "@lenj/client";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import type { DeviceUse, NodeInfo, NodeSnapshot, PlacedPod, VolumeView } from "./node-snapshot.js";

/** Why a node (or every node) does not take a pod. Resolvable: evicting pods from the node could help. */
export interface Rejection {
  readonly plugin: string;
  readonly isResolvable: boolean;
  /** In upstream's words; a node may have several. */
  readonly reasons: readonly string[];
  /** It is about the pod, the same for every node. */
  readonly isPodWide?: boolean;
}

/** From preFilter: no node will do, as long as nothing changes. */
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

/** What has to be true before the pod may be bound to its node. */
export interface Preparation {
  readonly newClaim?: NewClaim;
  /** Devices that are taken from now on, by the uid of the claim that gets them. */
  readonly devices?: ReadonlyMap<string, readonly DeviceUse[]>;
  readonly claimWrites?: readonly ClaimWrite[];
  /** Volumes that are taken from now on. */
  readonly volumes: readonly string[];
  /** Merge patches. */
  readonly writes: readonly { readonly resource: GroupVersionResource; readonly key: ObjectKey; readonly body: object }[];
  /** Throws when it will never be. */
  isReady(view: VolumeView): boolean;
  /** How long the pod waits for that; absent: ten minutes. */
  readonly waitMaxMs?: number;
}

/** Changes in the cluster that may make a rejected pod schedulable. */
export type ClusterEvent =
  | "NodeAdd"
  | "NodeAllocatable"
  | "NodeLabel"
  | "NodeTaint"
  | "PodDelete"
  | "PodLabel"
  | "PodUpdate"
  | "ResourceClaim"
  | "Volume"
  | "Other";

/** What an event is about: the node as it is now, or the pod that came, changed or went. */
export interface EventSubject {
  readonly node?: corev1.Node;
  readonly pod?: corev1.Pod;
  /** Of a node where room became free: false where it is not enough for the pod, beside what is kept for others. */
  hasRoomFor?(pod: corev1.Pod): boolean;
}

/** Scores of the nodes, in their order, brought to 0..100: as they are, by share of the largest, or the reverse of that. */
export type Normalization = "none" | "max" | "reversed" | ((scores: readonly number[]) => number[]);

export interface Plugin<State = unknown> {
  readonly name: string;
  readonly weight: number;
  /** What it says of a node depends on the pod and that node alone. */
  readonly isLocal?: boolean;
  /** Events worth another try after this plugin rejected a pod. */
  readonly wakesOn: readonly ClusterEvent[];
  /** Whether one of these events may help this pod, which the plugin rejected. Absent: it always may. */
  isHelpedBy?(pod: corev1.Pod, event: ClusterEvent, subject: EventSubject): boolean;
  /** Keeps a pod out of the queue: it is not even tried. */
  preEnqueue?(pod: corev1.Pod): string | undefined;
  /** Names of the only nodes that come into question, where the pod names them; undefined: all do. */
  nodeNames?(pod: PlacedPod): ReadonlySet<string> | undefined;
  /** Once a cycle, before the nodes: what filtering needs to know. "skip" leaves the plugin's filter out. */
  preFilter?(pod: PlacedPod, snapshot: NodeSnapshot): State | "skip" | PodRefusal;
  /** That knowledge as if `other` came to the node (1) or left it (-1). Absent: it does not depend on placed pods. */
  suppose?(state: State, pod: PlacedPod, other: PlacedPod, node: NodeInfo, sign: 1 | -1, snapshot: NodeSnapshot): State;
  filter?(pod: PlacedPod, node: NodeInfo, state: State): Omit<Rejection, "plugin"> | undefined;
  /** Once a cycle, after filtering. "skip" leaves the plugin's score out. */
  preScore?(pod: PlacedPod, nodes: readonly NodeInfo[], snapshot: NodeSnapshot): State | "skip" | SameScore;
  score?(pod: PlacedPod, node: NodeInfo, state: State): number;
  readonly normalize?: Normalization;
  /** Once the node is chosen; undefined: the pod may be bound at once. */
  prepare?(pod: PlacedPod, node: NodeInfo, snapshot: NodeSnapshot): Preparation | undefined;
  /** After no node took the pod: a claim whose devices it cannot use, given back; undefined: there is none. */
  release?(pod: PlacedPod, snapshot: NodeSnapshot): ClaimWrite | undefined;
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
