// What every form of report says: a campaign's result with remedies, replay commands and the verdict. Pure.
import { plural } from "@lenj/base";
import { quoteIfNeeded } from "@lenj/lab";
import type { CampaignResult, Finding, PlanResult } from "../result.js";
import { type BaselineEntry, isFixed } from "./baseline.js";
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
  /** "inconclusive": nothing new was found, but a plan could not be run. */
  readonly verdict: "passed" | "failed" | "inconclusive";
  /** New findings come first. */
  readonly findings: readonly ReportedFinding[];
}

export function buildReport(result: CampaignResult, baseline: readonly BaselineEntry[]): Report {
  const findings = result.findings
    .map((finding) => ({
      title: finding.symptoms[0]?.message ?? "",
      ...finding,
      remedy: remedyOf(finding),
      replay: [...result.replayCommand, finding.plan.id].map(quoteIfNeeded).join(" "),
      known: baseline.some(({ fingerprint }) => fingerprint === finding.fingerprint),
    }))
    .sort((one, other) => Number(one.known) - Number(other.known));
  const fixed = baseline
    .filter((entry) => isFixed(entry, result))
    .map(({ fingerprint }) => `The baseline's finding ${fingerprint} no longer occurs. Remove it with --update-baseline.`);
  return {
    kind: "OperatorCheckReport",
    verdict: findings.some(({ known }) => !known) ? "failed" : result.plans.some(({ isBroken }) => isBroken) ? "inconclusive" : "passed",
    ...result,
    findings,
    notes: [...result.notes, ...fixed],
  };
}

export const describeStep = ({ steps }: Report, { plan }: Finding): string => `${plan.step + 1} of ${steps.length}, ${steps[plan.step]}`;

export function describeVerdict({ findings }: Report): string {
  const knownCount = findings.filter(({ known }) => known).length;
  if (knownCount === 0) return plural(findings.length, "finding");
  return `${plural(findings.length - knownCount, "new finding")}, ${knownCount} in the baseline`;
}

/** "2 crash-after, 1 conflict". */
export const tally = (names: readonly string[]): string =>
  [...new Set(names)].map((name) => `${names.filter((other) => other === name).length} ${name}`).join(", ");

/** What was and was not checked, as sentences. */
export function describeCoverage({ plans, prunedCount, runCount, durationMs, notes }: Report): string[] {
  const having = (wanted: PlanResult["outcome"]): PlanResult[] => plans.filter(({ outcome }) => outcome === wanted);
  const leftOut = [...new Set(having("left-out").map(({ reason }) => reason))].map((reason) => {
    const kinds = having("left-out").flatMap((plan) => (plan.reason === reason ? [plan.kind] : []));
    return `Left out${reason === undefined ? "" : ` (${reason})`}: ${tally(kinds)}.`;
  });
  const outcomes = tally(plans.map(({ outcome }) => outcome.replace("-", " ")));
  return [
    `${plural(plans.length, "plan")}${outcomes && `: ${outcomes}`}. ${plural(prunedCount, "equivalent plan")} pruned. ${plural(runCount, "run")} in ${Math.round(durationMs / 1_000)} s.`,
    ...leftOut,
    ...having("unconfirmed").map(({ id }) => `Plan ${id} showed a symptom that did not repeat.`),
    ...notes,
  ];
}

/** The report's lists that are not empty, with their titles. */
export const listsOf = ({ permissions, learnedFields }: Report): [string, readonly string[]][] =>
  Object.entries({
    "Missing RBAC permissions": permissions?.missing ?? [],
    "RBAC permissions that these steps did not use": permissions?.unused ?? [],
    "Fields that differ between reference runs and are not compared": learnedFields,
  }).filter(([, items]) => items.length > 0);
