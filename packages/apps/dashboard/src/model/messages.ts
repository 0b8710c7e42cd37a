// The items of the `watchLab` stream.
import type { LabStatus } from "@lenj/lab";
import type { metav1 } from "@lenj/proto/k8s";
import type { Freshness } from "./freshness.js";
import type { Happening } from "./story.js";

export type DashboardMessage =
  | ({ readonly type: "look" } & Look)
  | { readonly type: "pods"; readonly changed: readonly PodView[]; readonly gone: readonly string[] }
  | { readonly type: "nodes"; readonly nodes: readonly NodeView[] }
  | { readonly type: "story"; readonly happenings: readonly Happening[] };

/** The lab at one moment. */
export interface Look {
  readonly atMs: number;
  /** Absent while the lab is down. */
  readonly status?: LabStatus;
  /** Of the nodes and pods that have been sent. */
  readonly objects: Freshness;
  /** In words, with the command that helps. */
  readonly problems: readonly { readonly text: string; readonly subject: string }[];
  /** The IDs of the active faults that `problems` describes. */
  readonly describedFaults?: readonly string[];
  readonly rates: readonly HostRate[];
}

export interface HostRate {
  readonly from: string;
  readonly to: string;
  readonly bytesPerSecond: number;
}

export interface NodeView {
  readonly name: string;
  readonly isReady: boolean;
  /** Conditions such as "DiskPressure". */
  readonly pressures: readonly string[];
  readonly allocatable: Readonly<Record<"cpu" | "memory" | "pods", number>>;
  readonly isCordoned: boolean;
  readonly isFake: boolean;
}

export type PodState = "waiting" | "starting" | "running" | "ready" | "ending" | "failed" | "done";

/** In the order in which a pod goes through them. */
export const podSteps = ["created", "scheduled", "sandbox", "started", "ready"] as const;
export type PodStep = (typeof podSteps)[number];

export interface PodView {
  readonly id: string;
  readonly namespace: string;
  readonly name: string;
  /** Empty until it has one. */
  readonly node: string;
  readonly state: PodState;
  /** "ReplicaSet web-5d9c"; empty for a pod of nobody. */
  readonly owner: string;
  readonly controller: metav1.OwnerReference | undefined;
  readonly labels: Readonly<Record<string, string>>;
  readonly images: string;
  /** The columns of `kubectl get pods`. */
  readonly ready: string;
  readonly status: string;
  readonly restarts: number;
  /** In CPUs and bytes. */
  readonly requests: Readonly<Record<"cpu" | "memory", number>>;
  /** The names of its PVCs. */
  readonly claims: readonly string[];
  /** When the grace period of a deleted pod ends. */
  readonly deletionMs: number | undefined;
  /** Why it does not go on, in the cluster's words. */
  readonly trouble: string;
  /** When it took each step, in milliseconds since 1970. */
  readonly times: Readonly<Partial<Record<PodStep, number>>>;
}

/** How one write went through the cluster; times in milliseconds since the request left. */
export interface WriteTrace {
  readonly command: string;
  readonly key: string;
  readonly revision: string;
  readonly leader: string;
  /** Replicas in the order in which they had it; none where they cannot be asked (containers). */
  readonly replicas: readonly { readonly name: string; readonly atMs: number }[];
  readonly answeredMs: number;
  /** When a client that watches was told by the api-server. */
  readonly watchedMs: number;
}
