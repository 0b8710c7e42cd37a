// The status of a lab, and the messages of its start.
import type { FailingReconcile } from "@lenj/base/journal";
import type { Fault, FaultCaveats, LinkQuality, PowerCut } from "@lenj/faults";
import type { ProcessPhase } from "../backends/namespaces/process-state.js";
import type { ProblemCode } from "../status/problem-codes.js";
import type { StoreStatus } from "../status/store-status.js";

export type BackendName = "namespaces" | "process" | "compose" | "in-process" | "virtual";

export interface ProcessStatus {
  readonly name: string;
  readonly kind: string;
  readonly state: ProcessPhase;
  /** As the asking program's pid namespace sees it; null while not running. */
  readonly pid: number | null;
  readonly restarts: number;
  /** Store replicas only: "leader", "follower", "candidate", "preCandidate" or "unknown". */
  readonly role?: string;
  /** Store replicas that answer. `lag`: entries that another one knows to be committed and this one has not applied. */
  readonly store?: StoreStatus & { readonly lag: number };
  readonly lastExit?: string;
  /** How many times in a row it has exited by itself soon after its start. */
  readonly quickExits?: number;
}

export interface NodeStatus {
  readonly name: string;
  readonly power: "on" | "off";
  readonly ready: boolean;
  readonly address: string;
  /** Its label topology.kubernetes.io/zone, as last read. */
  readonly zone?: string;
}

/** One observation that readiness depends on. */
export interface Condition {
  /** "APIServer", "Scheduler", "Controllers", "ServiceAccount", "Node", "PodNetwork", "Proxy", "DNS", "DNSService", "SystemPods", "Egress" or "Started". */
  readonly type: string;
  /** Of the problem that the lab has if it is not met. */
  readonly code: ProblemCode;
  /** The process or node that has to meet it. */
  readonly subject: string;
  readonly isMet: boolean;
  /** Why it is not met. */
  readonly message: string;
  /** The lab can be ready without it, for example because a flag disables its controller. */
  readonly isOptional?: boolean;
  /** Of the process that is at fault, since it was last started. `time` is in the format of its log. */
  readonly lastError?: { readonly process: string; readonly text: string; readonly time: string };
}

export interface Problem {
  readonly code: ProblemCode;
  /** A process, a node, "kube-dns" or "lab". */
  readonly subject: string;
  readonly message: string;
  /** What the user can do. It may be empty. */
  readonly remedy: string;
  /** Whether it keeps the lab from being ready. Otherwise it is a warning. */
  readonly isBlocking: boolean;
  /** The active faults that it describes. */
  readonly faultIds?: readonly string[];
}

/** A fault that is or was in effect, as the lab has observed it. */
export interface ActiveFault extends FaultCaveats {
  /** Empty for a fault that ends by itself, such as a restart. */
  readonly id: string;
  readonly fault: Fault;
  /** Milliseconds since 1970. */
  readonly injectedAtMs: number;
  /** Absent: it lasts until it is cleared or its session ends. */
  readonly durationMs?: number;
  readonly session?: string;
  /** Why the last attempt to clear it failed. The lab retries every second. */
  readonly clearError?: string;
  /** The packets, requests, lookups or calls that it has affected. Absent if the fault has none, or the backend cannot count them. */
  readonly hits?: number;
  /** These three are absent while it is in effect. */
  readonly endedAtMs?: number;
  /** "Completed" after its duration; "Interrupted" by something else, such as the deletion of its pod. */
  readonly endReason?: "Completed" | "Cleared" | "SessionEnded" | "Interrupted";
  readonly endMessage?: string;
  /** What a power-off did to the node's volumes. Absent if they kept their cache. */
  readonly cut?: PowerCut;
}

export interface LabStatus {
  readonly id: string;
  readonly backend?: BackendName;
  /** HOST:PORT of the lab API for gRPC clients, with TLS. */
  readonly labApi?: string;
  readonly faults?: readonly ActiveFault[];
  /** The ten that ended last. */
  readonly endedFaults?: readonly ActiveFault[];
  /** "starting" until everything was Ready once. */
  readonly phase: "starting" | "ready" | "failed";
  readonly processes: readonly ProcessStatus[];
  readonly nodes: readonly NodeStatus[];
  /** Whether the api-server answers; while it does not, nobody knows how the nodes are. */
  readonly apiAnswers: boolean;
  /** Present while the file system of the state directory has no free space. */
  readonly isDiskFull?: true;
  /** Two hosts that do not hear each other; with "one-way", only the second does not hear the first. */
  readonly cuts: readonly (readonly [string, string, "one-way"?])[];
  /** Hosts whose link was made slow, lossy or narrow. */
  readonly links: readonly ({ readonly host: string } & LinkQuality)[];
  /** What else is hard on purpose, and for whom: "store-1", "has a disk that is full". */
  readonly hardships?: readonly (readonly [string, string])[];
  /** The hosts that a partition or a link fault can name. Absent: every process and node is a host, as in a Compose lab. */
  readonly hosts?: readonly string[];
  /** One sentence for each fault whose undo failed and is being retried. */
  readonly failedUndos?: readonly string[];
  /** Absent while the api-server does not respond, and where the backend does not observe them. */
  readonly conditions?: readonly Condition[];
  /** Whether the start has finished and no problem is blocking. */
  readonly isReady?: boolean;
  /** One sentence for each thing that is wrong. In a lab that is ready, they are warnings. */
  readonly problems?: readonly string[];
  /** The same problems as values. */
  readonly problemDetails?: readonly Problem[];
  /** From the controller manager's journal. `lenj status` adds it; `LabClient.status()` does not. */
  readonly failingReconciles?: readonly FailingReconcile[];
  /** Why that journal could not be read. */
  readonly failingReconcilesError?: string;
}

/** One step of coming up. The last event of a start is "ready" or "failed". */
export type ProgressEvent =
  | { readonly type: "step"; readonly text: string; readonly elapsedMs: number }
  | { readonly type: "ready"; readonly elapsedMs: number }
  | { readonly type: "failed"; readonly error: string };

/** What `up` tells the supervisor it starts. */
export interface SupervisorStart {
  readonly type: "start";
  readonly state: string;
  /** Names of the listeners handed over, in the order of the messages that follow. */
  readonly listeners: readonly string[];
}
