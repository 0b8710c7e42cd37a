// What a campaign found. It is plain JSON, and all that reports read.

export const injectableFaults = [
  "crash-before",
  "crash-after",
  "lost-response",
  "conflict",
  "throttle",
  "server-error",
  "stale-restart",
  "missed-states",
  "lagging-watch",
  "expired-watch",
  "two-leaders",
] as const;

export type FaultKind = "none" | (typeof injectableFaults)[number];

export type Oracle =
  | "crash"
  | "hot-loop"
  | "invariant"
  | "stuck-finalizer"
  | "extra-deletion"
  | "duplicate"
  | "orphan"
  | "end-state"
  | "status"
  | "step-failed";

export interface PlanSummary {
  /** The argument of `--replay`. It is the same in every campaign, and needs no quoting in a shell. */
  readonly id: string;
  readonly kind: FaultKind;
  /** An index into `steps`. The operator's start counts as part of step 0. */
  readonly step: number;
  /** "The operator crashes after its request to delete statefulsets/web". */
  readonly description: string;
}

export interface Symptom {
  /** Also the code of its message. */
  readonly oracle: Oracle;
  /** "unevaluable": the invariant gave an error. "protected": the finalizer is one with which Kubernetes protects an object in use. */
  readonly cause?: "unevaluable" | "protected";
  /** "StatefulSet/default/web", an invariant's name, a step's title, or "operator". */
  readonly subject: string;
  /** A whole statement: "StatefulSet/default/web was deleted 2 times, but 1 time without the fault". */
  readonly message: string;
  /** A value is missing where the field is not set. */
  readonly fields: readonly { readonly path: string; readonly expected?: string | undefined; readonly actual?: string | undefined }[];
}

export interface StoryEntry {
  /** "gap" stands for entries that were left out. */
  readonly type: "step" | "fault" | "write" | "log" | "process" | "gap";
  readonly text: string;
}

export interface Finding {
  /** Identifies the cause across campaigns, for baselines. */
  readonly fingerprint: string;
  /** The most telling first. Never empty. */
  readonly symptoms: readonly Symptom[];
  /** The plan that `symptoms` and `story` are from. Its kind is "none" if the bug needs no fault. */
  readonly plan: PlanSummary;
  /** Other plans with the same main symptom. */
  readonly otherPlans: readonly PlanSummary[];
  /** What some of them show in addition. Each symptom and field is listed once. */
  readonly furtherResults?: readonly Pick<Finding, "plan" | "symptoms">[];
  readonly story: readonly StoryEntry[];
}

export interface PlanResult extends PlanSummary {
  /** "undecided": the budget ended before the operator had time to recover. "unconfirmed": symptoms did not repeat. "not-triggered": the fault's moment never came. "left-out": see `reason`. */
  readonly outcome: "passed" | "failed" | "undecided" | "unconfirmed" | "not-triggered" | "left-out";
  readonly reason?: string;
  /** It was left out because its run failed, so the campaign cannot pass. */
  readonly isBroken?: boolean;
  /** That of the finding, if the plan failed. */
  readonly fingerprint?: string;
  readonly durationMs: number;
}

/** Entries read "create apps/statefulsets". */
export interface PermissionReport {
  readonly missing: readonly string[];
  readonly unused: readonly string[];
}

export interface MaskedField {
  /** "SUBJECT PATH", or "SUBJECT" for whole objects. */
  readonly field: string;
  readonly reason: "built-in" | "timestamp" | "varies" | "unstable" | "drifts" | "ignored" | "accepted";
}

/** The longest times after which the operator sent a request by itself. They are 0 if it sent none. */
export interface Delays {
  /** In runs without faults. */
  readonly resyncMs: number;
  /** In runs that recovered from their fault. */
  readonly retryMs: number;
}

export interface CampaignResult {
  /** As the user gave it. */
  readonly file: string;
  /** The command that replays a plan if its ID is appended. */
  readonly replayCommand: readonly string[];
  /** Titles. */
  readonly steps: readonly string[];
  readonly findings: readonly Finding[];
  readonly plans: readonly PlanResult[];
  /** How many more plans were equivalent to one of `plans`. */
  readonly prunedCount: number;
  /** With reference runs and repetitions. */
  readonly runCount: number;
  /** Fields that differ between reference runs, and are not compared. */
  readonly learnedFields: readonly string[];
  /** Everything in the reference states whose value is not compared. */
  readonly maskedFields: readonly MaskedField[];
  /** Kinds of request of the operator, such as "get secrets", that no injected fault reached. */
  readonly unreachedRequests: readonly string[];
  readonly delays: Delays;
  /** Undefined if the setup grants the operator no role, so that it ran as an administrator. */
  readonly permissions: PermissionReport | undefined;
  /** Limits of this campaign that the user should know, as sentences. */
  readonly notes: readonly string[];
  readonly durationMs: number;
}
