// One link of a chain of causes, and how it is printed. Pure.
import { type KubeObject, objectName } from "@lenj/client";
import type { Decider } from "./log-line.js";
import type { ClusterView } from "./view.js";

/**
 * "state" only says how an object is, and "lab" what the lab knows of a fault or process. "unreconciled": a controller has not acted yet.
 * "unfit": a pod does not fit a node. "more" stands for causes that were left out.
 */
export type CauseCode =
  | "state"
  | "missing"
  | "blocked"
  | "waiting"
  | "exited"
  | "not-ready"
  | "unreconciled"
  | "unfit"
  | "placement"
  | "condition"
  | "warning"
  | "lab"
  | "fake"
  | "unchecked"
  | "more";

export interface Cause {
  readonly code: CauseCode;
  readonly text: string;
  /** When it began to be so: a time of the API. */
  readonly since?: string;
  readonly causes?: readonly Cause[];
  readonly decidedBy?: Decider;
  /** What would help. */
  readonly remedies?: readonly string[];
  /** A container whose last log lines help to explain it. */
  readonly output?: OutputSource;
  /** What this answer does not cover. Printed only for the object that was asked about. */
  readonly notChecked?: string;
}

export interface OutputSource {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  /** Of the instance before the one that is running. */
  readonly previous: boolean;
}

export const outputSourcesOf = ({ output, causes = [] }: Cause): OutputSource[] => [
  ...(output === undefined ? [] : [output]),
  ...causes.flatMap(outputSourcesOf),
];

/** `controllers`: those that count, where several look at the kind. */
export function byController(kind: string, object: KubeObject, controllers?: readonly string[]): Decider {
  return {
    process: "controller-manager-1",
    since: object.metadata?.creationTimestamp,
    fields: { kind: [kind], object: [objectName(object)], ...(controllers !== undefined && { controller: controllers }) },
  };
}

export function sinceCreation({ metadata }: KubeObject): Pick<Cause, "since"> {
  return metadata?.creationTimestamp === undefined ? {} : { since: metadata.creationTimestamp };
}

/** `lineOf` finds what the process that decided wrote about it last. */
export function formatCause(
  cause: Cause,
  lineOf: (decider: Decider) => string | undefined,
  outputs: ReadonlyMap<OutputSource, readonly string[]> = new Map(),
  depth = 0,
): string {
  const indent = "  ".repeat(depth);
  const line = cause.decidedBy && lineOf(cause.decidedBy);
  return [
    `${indent}${depth === 0 ? "" : "- "}${cause.text}${cause.since ? `, since ${cause.since}` : ""}\n`,
    // A container's output must not control the terminal.
    ...((cause.output && outputs.get(cause.output)) ?? []).map((text) => `${indent}  | ${text.replace(/(?!\t)\p{Cc}/gu, "\ufffd")}\n`),
    ...(cause.causes ?? []).map((next) => formatCause(next, lineOf, outputs, depth + 1)),
    ...(cause.remedies ?? []).map((remedy) => `${indent}  > ${remedy}\n`),
    ...(line === undefined ? [] : [`${indent}  ${cause.decidedBy?.process ?? ""} wrote in ${line}\n`]),
    ...(depth === 0 && cause.notChecked !== undefined ? [`  not checked: ${cause.notChecked}\n`] : []),
  ].join("");
}

const warningsMax = 3;

/** The last warnings, each reason (or message) once. Those that ended before `since` their subject made progress are left out. */
export function warningCauses(
  object: KubeObject,
  view: ClusterView,
  {
    max = warningsMax,
    by = "reason",
    since = () => "",
    skipsParts = false,
  }: { max?: number; by?: "reason" | "message"; since?: (fieldPath?: string) => string; skipsParts?: boolean } = {},
): Cause[] {
  return view
    .warnings(object)
    .filter(({ involvedObject }) => !(skipsParts && involvedObject?.fieldPath))
    .filter(
      ({ lastTimestamp, series, eventTime, involvedObject }) =>
        !(Date.parse(lastTimestamp ?? series?.lastObservedTime ?? eventTime ?? "") < Date.parse(since(involvedObject?.fieldPath))),
    )
    .filter((event, position, all) => all.findIndex((other) => other[by] === event[by]) === position)
    .slice(0, max)
    .map(({ reason = "", message = "", series, count = series?.count ?? 1, lastTimestamp, eventTime }) => {
      const last = (series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? "").replace(/\.\d+Z$/, "Z");
      const times = [count > 1 ? `${count} times` : "", last].filter((part) => part !== "").join(", last ");
      return { code: "warning", text: `${reason}: ${message}${times === "" ? "" : ` (${times})`}` };
    });
}

interface Condition {
  readonly type: string;
  readonly status: string;
  readonly message?: string | undefined;
  readonly lastTransitionTime?: string | undefined;
}

/** Those of the conditions that have the status which `bad` names for their type. */
export function conditionCauses(conditions: readonly Condition[] = [], bad: Readonly<Record<string, string>>): Cause[] {
  return conditions.filter(({ type, status }) => bad[type] === status).map(conditionCause);
}

export function conditionCause({ type, status, message = "", lastTransitionTime }: Condition): Cause {
  return {
    code: "condition",
    text: `${type} is ${status}: ${message}`,
    ...(lastTransitionTime !== undefined && { since: lastTransitionTime }),
  };
}
