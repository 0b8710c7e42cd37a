// Writes a campaign's reports and its baseline. It overwrites only empty files and files of the same kind that Lenj wrote.
import { accessSync, constants, existsSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { chooseReportForm, readPageStyle } from "@lenj/experiments/drivers/report-files";
import { CheckError } from "../../check.js";
import type { CampaignResult } from "../../result.js";
import { type BaselineEntry, formatBaseline, parseBaseline, planBaseline } from "../baseline.js";
import { formatJUnit, junitStart } from "../junit.js";
import { formatPage, pageStart } from "../page.js";
import { buildReport, type Report } from "../report.js";
import { formatText } from "../text.js";

export interface ReportOptions {
  /** The extension selects the format. */
  readonly report?: readonly string[] | undefined;
  readonly baseline?: string | undefined;
  readonly updateBaseline?: boolean | undefined;
  readonly failOnMissingPermissions?: boolean | undefined;
}

interface Form {
  readonly format: (report: Report) => string;
  readonly isReport: (text: string) => boolean;
}

const form = (start: string, format: Form["format"]): Form => ({ format, isReport: (text) => text.startsWith(start) });

const forms: ReadonlyMap<string, Form> = new Map([
  [".json", form('{\n  "kind": "OperatorCheckReport",', (report) => `${JSON.stringify(report, undefined, 2)}\n`)],
  [".xml", form(junitStart, formatJUnit)],
  [".html", form(pageStart, (report) => formatPage(report, readPageStyle()))],
  [".txt", form("Lenj operator check of ", (report) => formatText(report, true))],
]);

/** Throws before the campaign what `publishReports` would throw after it. */
export function prepareReports(options: ReportOptions): void {
  readBaseline(options);
  for (const file of options.report ?? []) {
    if (options.baseline !== undefined && resolve(file) === resolve(options.baseline))
      throw new CheckError(`Cannot write the report ${file}: it is also the baseline. Choose another name.`);
    chooseReportForm(file, forms);
  }
}

export function publishReports(result: CampaignResult, options: ReportOptions): { readonly text: string; readonly exitCode: 0 | 1 | 2 } {
  let entries = readBaseline(options);
  if (options.updateBaseline === true && options.baseline !== undefined) {
    entries = planBaseline(entries, result);
    writeFileSync(options.baseline, formatBaseline(entries));
  }
  const report = buildReport(result, entries, options.failOnMissingPermissions);
  for (const file of options.report ?? []) writeFileSync(file, chooseReportForm(file, forms).format(report));
  return { text: formatText(report), exitCode: ({ passed: 0, failed: 1, inconclusive: 2 } as const)[report.verdict] };
}

function readBaseline({ baseline: file, updateBaseline = false }: ReportOptions): BaselineEntry[] {
  if (file === undefined) {
    if (updateBaseline) throw new CheckError("--update-baseline needs --baseline FILE.");
    return [];
  }
  const exists = existsSync(file);
  if (!exists && !updateBaseline) throw new CheckError(`The baseline ${file} does not exist. Create it with --update-baseline.`);
  try {
    if (updateBaseline) accessSync(exists ? file : dirname(file), constants.W_OK);
    const text = exists ? readFileSync(file, "utf8") : "";
    return text === "" ? [] : parseBaseline(text);
  } catch (error) {
    throw new CheckError(`Cannot use ${file} as a baseline: ${(error as Error).message}. Repair the file, or choose another name.`);
  }
}
