// What every form of report says: a campaign's result with remedies, replay commands and the verdict. Pure.
import { plural } from "@lenj/base";
import { quoteIfNeeded } from "@lenj/lab";
import type { CampaignResult, Finding, MaskedField, PlanResult } from "../result.js";
import { type BaselineEntry, entryOf, findUnlisted, hasLostPlan, isFixed } from "./baseline.js";
import { remedyOf } from "./remedies.js";

export interface ReportedFinding extends Finding {
  readonly title: string;
  readonly remedy: string;
  /** A shell command. */
  readonly replay: string;
  /** It is in the baseline. */
  readonly known: boolean;
}

/** Also the JSON report. */
export interface Report extends CampaignResult {
  readonly kind: "OperatorCheckReport";
  /** "inconclusive": nothing new was found, but a plan could not be run, or is undecided. */
  readonly verdict: "passed" | "failed" | "inconclusive";
  /** Missing RBAC permissions were to fail the check, and there are some. */
  readonly lacksPermissions: boolean;
  /** New findings come first. */
  readonly findings: readonly ReportedFinding[];
}

function isKnown(finding: Finding, baseline: readonly BaselineEntry[]): boolean {
  const entry = entryOf(finding, baseline);
  return entry !== undefined && findUnlisted(finding, entry).length === 0;
}

function noteOnEntry(finding: Finding, entry: BaselineEntry | undefined): string[] {
  if (entry === undefined) return [];
  const [start, unlisted] = [`The baseline's finding ${entry.fingerprint}`, findUnlisted(finding, entry)];
  if (entry.symptoms === undefined) return [`${start} lists no symptoms, so it may hide new ones. Add them with --update-baseline.`];
  return unlisted.length === 0 ? [] : [`${start} has new symptoms: ${unlisted.join(", ")}.`];
}

export function buildReport(result: CampaignResult, baseline: readonly BaselineEntry[], needsPermissions: boolean = true): Report {
  const findings = result.findings
    .map((finding) => ({
      title: finding.symptoms[0]?.message ?? "",
      ...finding,
      remedy: remedyOf(finding),
      replay: [...result.replayCommand, finding.plan.id].map(quoteIfNeeded).join(" "),
      known: isKnown(finding, baseline),
    }))
    .sort((one, other) => Number(one.known) - Number(other.known));
  const fixed = baseline
    .filter((entry) => isFixed(entry, result))
    .map(({ fingerprint }) => `The baseline's finding ${fingerprint} no longer occurs. Remove it with --update-baseline.`);
  const unseen = baseline
    .filter((entry) => hasLostPlan(entry, result))
    .map(
      ({ fingerprint, plan }) =>
        `The baseline's finding ${fingerprint} did not occur, and this check has no plan ${plan}. If it is fixed, delete its entry.`,
    );
  const lacksPermissions = needsPermissions && (result.permissions?.missing.length ?? 0) > 0;
  const isIncomplete = result.plans.some(({ isBroken, outcome }) => isBroken || outcome === "undecided");
  return {
    kind: "OperatorCheckReport",
    verdict: lacksPermissions || findings.some(({ known }) => !known) ? "failed" : isIncomplete ? "inconclusive" : "passed",
    lacksPermissions,
    ...result,
    findings,
    notes: [...result.notes, ...findings.flatMap((finding) => noteOnEntry(finding, entryOf(finding, baseline))), ...fixed, ...unseen],
  };
}

export const describeStep = ({ steps }: Report, { plan }: Finding): string => `${plan.step + 1} of ${steps.length}, ${steps[plan.step]}`;

export function describeVerdict({ findings, plans, lacksPermissions, permissions }: Report): string {
  const knownCount = findings.filter(({ known }) => known).length;
  const count = (wanted: PlanResult["outcome"]): number => plans.filter(({ outcome }) => outcome === wanted).length;
  return [
    knownCount === 0
      ? plural(findings.length, "finding")
      : `${plural(findings.length - knownCount, "new finding")}, ${knownCount} in the baseline`,
    ...(lacksPermissions ? [plural(permissions?.missing.length ?? 0, "missing permission")] : []),
    ...(["undecided", "unconfirmed", "not-triggered", "left-out"] as const)
      .filter((outcome) => count(outcome) > 0)
      .map((outcome) => `${plural(count(outcome), "plan")} ${outcome.replace("-", " ")}`),
  ].join(", ");
}

/** "2 crash-after, 1 conflict". */
export const tally = (names: readonly string[]): string =>
  [...new Set(names)].map((name) => `${names.filter((other) => other === name).length} ${name}`).join(", ");

const describeDelay = (delayMs: number): string => (delayMs < 1_000 ? "under 1 s" : `about ${Math.round(delayMs / 1_000)} s`);

/** What was and was not checked, as sentences. */
export function describeCoverage({ plans, prunedCount, runCount, durationMs, delays, notes }: Report): string[] {
  const having = (wanted: PlanResult["outcome"]): PlanResult[] => plans.filter(({ outcome }) => outcome === wanted);
  const leftOut = [...new Set(having("left-out").map(({ reason }) => reason))].map((reason) => {
    const kinds = having("left-out").flatMap((plan) => (plan.reason === reason ? [plan.kind] : []));
    return `Left out${reason === undefined ? "" : ` (${reason})`}: ${tally(kinds)}.`;
  });
  const undecided = having("undecided");
  const recovery = having("passed").length === 0 ? "" : `, and ${describeDelay(delays.retryMs)} in a recovery`;
  const outcomes = tally(plans.map(({ outcome }) => outcome.replace("-", " ")));
  return [
    `${plural(plans.length, "plan")}${outcomes && `: ${outcomes}`}. ${plural(prunedCount, "equivalent plan")} pruned. ${plural(runCount, "run")} in ${Math.round(durationMs / 1_000)} s.`,
    ...leftOut,
    ...(undecided.length === 0
      ? []
      : [`Undecided (${undecided[0]?.reason}): ${tally(undecided.map(({ kind }) => kind))}. Raise --budget.`]),
    `The operator's longest delay before a request was ${describeDelay(delays.resyncMs)} without faults${recovery}.`,
    ...having("unconfirmed").map(({ id, reason = "a symptom did not repeat" }) => `Plan ${id} is unconfirmed: ${reason}.`),
    ...notes,
  ];
}

const maskTitles: Readonly<Record<MaskedField["reason"], string>> = {
  varies:
    "Fields that differ between runs without faults, of which only the presence, fixed words, number of lines and relations are compared",
  unstable: "Fields and objects that only some runs without faults have after a step, which are not compared after that step",
  drifts: "Fields and objects that change as time passes, which are not compared",
  accepted:
    "Differences that were accepted: a false or newer condition, what Kubernetes keeps of a missed step, periodic restarts, or a copy of Kubernetes' bookkeeping",
  ignored: "Fields that the check file ignores",
  timestamp: "Fields whose timestamps are not compared",
  "built-in": "Fields and objects of Kubernetes' bookkeeping, which are not compared, and lists whose order is not",
};

/** The report's lists that are not empty, with their titles. A terminal shows only the length of a routine one. */
export function listsOf({
  permissions,
  maskedFields,
  unreachedRequests,
}: Report): [title: string, items: readonly string[], isRoutine?: boolean][] {
  const lists: ReturnType<typeof listsOf> = [
    ["Missing RBAC permissions", permissions?.missing ?? []],
    ["RBAC permissions that these steps did not use", permissions?.unused ?? []],
    ["Requests that no fault reached", unreachedRequests],
    ...Object.entries(maskTitles).map(([wanted, title]): ReturnType<typeof listsOf>[number] => [
      title,
      maskedFields.filter(({ reason }) => reason === wanted).map(({ field }) => field),
      wanted === "timestamp" || wanted === "built-in",
    ]),
  ];
  return lists.filter(([, items]) => items.length > 0);
}
