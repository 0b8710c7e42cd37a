// What a Job's controller may write, the built-in one or another that `managedBy` names. Source: kubernetes pkg/apis/batch/validation.
import { duplicate, type FieldError, FieldPath, immutableMessage, invalid, required, validateNonNegative } from "@lenj/apimachinery";
import type { batchv1 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";
import { checkEach, invalidUnquoted } from "../../../validation/checks.js";
import { countIndexes } from "./policy-validation.js";

type Status = batchv1.JobStatus;
/** A field, and why its value is wrong when the condition holds. */
type Rule = readonly [isBroken: boolean, field: keyof Status, why: string];

const path = FieldPath.of("status");

const has = ({ conditions }: Status, wanted: string, state = "True"): boolean =>
  conditions?.some(({ type, status }) => type === wanted && status === state) === true;

export function validateJobStatus({ spec = { template: {} }, status = {} }: batchv1.Job, { status: old = {} }: batchv1.Job): FieldError[] {
  const [isComplete, isFailed] = [has(status, "Complete"), has(status, "Failed")];
  const isEmptyAndSuspended = spec.suspend === true && spec.completions === 0;
  const counts = [
    ...(["active", "succeeded", "failed", "ready", "terminating"] as const).flatMap((field) =>
      validateNonNegative(status[field], path.child(field)),
    ),
    ...validateUncounted(status.uncountedTerminatedPods),
  ];
  if (!hasFeature("JobManagedBy")) return counts;
  return [
    ...counts,
    ...(isComplete && !status.completionTime
      ? [required(path.child("completionTime"), "completionTime is required for Complete jobs")]
      : []),
    ...((isComplete || isFailed) && !status.startTime && !isEmptyAndSuspended
      ? [required(path.child("startTime"), "startTime is required for finished job")]
      : []),
    ...[...stateRules(spec, status), ...indexRules(spec, status, old), ...transitionRules(spec, status, old)]
      .filter(([isBroken]) => isBroken)
      .map(([, field, why]) =>
        field === "conditions" ? invalidUnquoted(path.child(field), why) : invalid(path.child(field), status[field], why),
      ),
  ];
}

function validateUncounted(pods: batchv1.UncountedTerminatedPods | undefined): FieldError[] {
  const seen = new Set<string>();
  return (["succeeded", "failed"] as const).flatMap((field) =>
    checkEach(pods?.[field], path.child("uncountedTerminatedPods", field), (uid, at) => {
      if (uid === "") return [invalid(at, uid, "must not be empty")];
      const errors = seen.has(uid) ? [duplicate(at, uid)] : [];
      seen.add(uid);
      return errors;
    }),
  );
}

function stateRules({ successPolicy }: batchv1.JobSpec, status: Status): Rule[] {
  const { active = 0, ready = 0, terminating = 0, startTime, completionTime, uncountedTerminatedPods: uncounted } = status;
  const [isComplete, isFailed, isDoomed, isMet] = ["Complete", "Failed", "FailureTarget", "SuccessCriteriaMet"].map((type) =>
    has(status, type),
  ) as [boolean, boolean, boolean, boolean];
  const isFinished = isComplete || isFailed;
  return [
    [isComplete && isFailed, "conditions", "cannot set Complete=True and Failed=true conditions"],
    [isComplete && isDoomed, "conditions", "cannot set Complete=True and FailureTarget=true conditions"],
    [isFailed && !isDoomed, "conditions", "cannot set Failed=True condition without the FailureTarget=true condition"],
    [isComplete && !isMet, "conditions", "cannot set Complete=True condition without the SuccessCriteriaMet=true condition"],
    [isMet && isFailed, "conditions", "cannot set SuccessCriteriaMet=True and Failed=true conditions"],
    [isMet && isDoomed, "conditions", "cannot set SuccessCriteriaMet=True and FailureTarget=true conditions"],
    [
      isComplete && !isMet && successPolicy !== undefined,
      "conditions",
      "cannot set Complete=True for Job with SuccessPolicy unless SuccessCriteriaMet=True",
    ],
    [Boolean(completionTime) && !isComplete, "completionTime", "cannot set completionTime when there is no Complete=True condition"],
    [Date.parse(completionTime ?? "") < Date.parse(startTime ?? ""), "completionTime", "must be equal to or after `startTime`"],
    [isFinished && active > 0, "active", "active>0 is invalid for finished job"],
    [isFinished && terminating > 0, "terminating", "terminating>0 is invalid for finished job"],
    [
      isFinished && Boolean(uncounted?.succeeded?.length || uncounted?.failed?.length),
      "uncountedTerminatedPods",
      "must be empty for finished job",
    ],
    [status.ready !== undefined && ready > active, "ready", "cannot set more ready pods than active"],
  ];
}

function indexRules({ completions, completionMode, backoffLimitPerIndex }: batchv1.JobSpec, status: Status, old: Status): Rule[] {
  const { completedIndexes = "", failedIndexes } = status;
  // Lowering `completions` leaves larger indexes in the status until the controller writes it again.
  const format = (field: "completedIndexes" | "failedIndexes"): Rule => {
    const read = completions === undefined || status[field] === old[field] ? 0 : countIndexes(status[field] ?? "", completions);
    return [typeof read === "string", field, `error parsing ${field}: ${read}`];
  };
  const overlap = firstOverlap(completedIndexes, failedIndexes ?? "");
  return [
    format("completedIndexes"),
    format("failedIndexes"),
    [
      completedIndexes !== "" && completionMode !== "Indexed",
      "completedIndexes",
      "cannot set non-empty completedIndexes when non-indexed completion mode",
    ],
    [
      failedIndexes !== undefined && backoffLimitPerIndex === undefined,
      "failedIndexes",
      "cannot set non-null failedIndexes when backoffLimitPerIndex is null",
    ],
    [overlap !== undefined, "failedIndexes", `failedIndexes and completedIndexes overlap at index: ${overlap}`],
  ];
}

/** The lowest index in both lists, which are sorted. */
function firstOverlap(one: string, other: string): number | undefined {
  if (one === "" || other === "") return undefined;
  const intervals = `${one},${other}`.split(",").map((part) => part.split("-").map(Number));
  let last = -1;
  for (const [first = Number.NaN, final = first] of intervals.sort(([a = 0], [b = 0]) => a - b)) {
    if (first <= last) return first;
    last = final;
  }
  return undefined;
}

function transitionRules(spec: batchv1.JobSpec, status: Status, old: Status): Rule[] {
  const isElastic = spec.completionMode === "Indexed" && spec.completions === spec.parallelism;
  const mayRestart = spec.suspend === true || (has(old, "Suspended") && has(status, "Suspended", "False"));
  const isDisabled = (type: string): boolean => has(old, type) && !has(status, type);
  return [
    ...["Failed", "Complete", "FailureTarget"].map(
      (type): Rule => [isDisabled(type), "conditions", `cannot disable the terminal ${type}=True condition`],
    ),
    [isDisabled("SuccessCriteriaMet"), "conditions", "cannot disable the SuccessCriteriaMet=True condition"],
    [
      has(old, "Complete") && !has(old, "SuccessCriteriaMet") && has(status, "SuccessCriteriaMet"),
      "conditions",
      "cannot set SuccessCriteriaMet=True for Job already has Complete=true conditions",
    ],
    [(status.failed ?? 0) < (old.failed ?? 0), "failed", "cannot decrease the failed counter"],
    [(status.succeeded ?? 0) < (old.succeeded ?? 0) && !isElastic, "succeeded", "cannot decrease the succeeded counter"],
    [
      Boolean(old.completionTime && status.completionTime) && status.completionTime !== old.completionTime,
      "completionTime",
      immutableMessage,
    ],
    [
      Boolean(old.startTime) && status.startTime !== old.startTime && !mayRestart,
      "startTime",
      "field is immutable for unsuspended job once set",
    ],
  ];
}
