// The baseline file: known findings, which do not fail a check. Pure.
import type { CampaignResult } from "../result.js";

export interface BaselineEntry {
  readonly fingerprint: string;
  /** The ID of a plan that shows the finding. */
  readonly plan: string;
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
    const { fingerprint, plan, comment = "" } = entry ?? {};
    if (typeof fingerprint !== "string" || typeof plan !== "string")
      throw new Error(`findings[${index}] needs a "fingerprint" and a "plan"`);
    return { fingerprint, plan, comment };
  });
}

/** A campaign that left the entry's plan out proves nothing about the entry. */
export const isFixed = (entry: BaselineEntry, { findings, plans }: CampaignResult): boolean =>
  !findings.some(({ fingerprint }) => fingerprint === entry.fingerprint) &&
  plans.some(({ id, outcome }) => id === entry.plan && outcome === "passed");

export function planBaseline(entries: readonly BaselineEntry[], result: CampaignResult): BaselineEntry[] {
  const added = result.findings
    .filter(({ fingerprint }) => !entries.some((entry) => entry.fingerprint === fingerprint))
    .map(({ fingerprint, plan, symptoms }) => ({ fingerprint, plan: plan.id, comment: symptoms[0]?.message ?? "" }));
  return [...entries.filter((entry) => !isFixed(entry, result)), ...added];
}
