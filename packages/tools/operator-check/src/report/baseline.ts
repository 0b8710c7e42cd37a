// The baseline file: known findings, which do not fail a check. Pure.
import { allSymptomsOf, effectsOf } from "../core/findings.js";
import type { CampaignResult, Finding } from "../result.js";

export interface BaselineEntry {
  readonly fingerprint: string;
  /** The ID of a plan that shows the finding. */
  readonly plan: string;
  /** From `effectsOf`: what the entry accepts. An entry without it accepts whatever has its fingerprint. */
  readonly symptoms?: readonly string[] | undefined;
  /** For people, who may edit it. */
  readonly comment: string;
}

const kind = "OperatorCheckBaseline";

export const formatBaseline = (findings: readonly BaselineEntry[]): string => `${JSON.stringify({ kind, findings }, undefined, 2)}\n`;

/** Throws Error if the text is not a baseline. */
export function parseBaseline(text: string): BaselineEntry[] {
  const file = JSON.parse(text) as { readonly kind?: unknown; readonly findings?: unknown } | null;
  if (file?.kind !== kind || !Array.isArray(file.findings)) throw new Error(`it needs "kind": "${kind}" and a list of "findings"`);
  return file.findings.map((entry: Partial<BaselineEntry> | null, index) => {
    const { fingerprint, plan, symptoms, comment = "" } = entry ?? {};
    if (typeof fingerprint !== "string" || typeof plan !== "string")
      throw new Error(`findings[${index}] needs a "fingerprint" and a "plan"`);
    if (symptoms !== undefined && !Array.isArray(symptoms)) throw new Error(`findings[${index}].symptoms must be a list`);
    return { fingerprint, plan, symptoms, comment };
  });
}

export const entryOf = ({ fingerprint }: Finding, entries: readonly BaselineEntry[]): BaselineEntry | undefined =>
  entries.find((entry) => entry.fingerprint === fingerprint);

/** The symptoms of a finding that its entry does not accept. */
export const findUnlisted = (finding: Finding, { symptoms }: BaselineEntry): string[] =>
  effectsOf(allSymptomsOf(finding)).filter((effect) => symptoms?.includes(effect) === false);

/** A campaign that left the entry's plan out proves nothing about the entry. */
export const isFixed = (entry: BaselineEntry, { findings, plans }: CampaignResult): boolean =>
  !findings.some(({ fingerprint }) => fingerprint === entry.fingerprint) &&
  plans.some(({ id, outcome }) => id === entry.plan && outcome === "passed");

/** A fix may have removed the request of its plan. The entry stays, because it may belong to other faults or another check file. */
export const hasLostPlan = (entry: BaselineEntry, { findings, plans }: CampaignResult): boolean =>
  plans.length > 1 && !findings.some(({ fingerprint }) => fingerprint === entry.fingerprint) && !plans.some(({ id }) => id === entry.plan);

export function planBaseline(entries: readonly BaselineEntry[], result: CampaignResult): BaselineEntry[] {
  const added = result.findings
    .filter((finding) => entryOf(finding, entries) === undefined)
    .map(({ fingerprint, plan, symptoms }): BaselineEntry => ({ fingerprint, plan: plan.id, comment: symptoms[0]?.message ?? "" }));
  return [...entries.filter((entry) => !isFixed(entry, result)), ...added].map((entry) => {
    const found = result.findings.filter(({ fingerprint }) => fingerprint === entry.fingerprint).flatMap(allSymptomsOf);
    return found.length === 0 ? entry : { ...entry, symptoms: [...new Set([...(entry.symptoms ?? []), ...effectsOf(found)])] };
  });
}
