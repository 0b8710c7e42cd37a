// Writes an experiment's reports. It overwrites only empty files and Lenj's own reports.

import { accessSync, constants, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, extname } from "node:path";
import { lenjPath } from "@lenj/base/installation";
import type { SetupError } from "../report/error-report.js";
import type { PageAssets } from "../report/page.js";
import type { Outcome } from "../report/report.js";
import { type ReportForm, reportForms } from "../report/report-forms.js";

/** A larger file is not read, and does not count as a report. */
const reportBytesMax = 64 * 2 ** 20;

export const checkReportFile = (file: string): ReportForm => chooseReportForm(file, reportForms);

/** Returns the form that the file's extension asks for. Throws Error if a report must not or cannot be written there. */
export function chooseReportForm<Form extends Pick<ReportForm, "isReport">>(file: string, forms: ReadonlyMap<string, Form>): Form {
  const refusal = (reason: string): Error => new Error(`Cannot write the report ${file}: ${reason}`);
  const form = forms.get(extname(file));
  if (form === undefined) throw refusal(`its name must end in one of ${[...forms.keys()].join(", ")}`);
  if (statSync(dirname(file), { throwIfNoEntry: false })?.isDirectory() !== true) throw refusal(`there is no directory ${dirname(file)}`);
  const found = statSync(file, { throwIfNoEntry: false });
  if (found?.isDirectory()) throw refusal("it is a directory");
  if (found !== undefined && found.size > 0 && (found.size > reportBytesMax || !form.isReport(readFileSync(file, "utf8"))))
    throw refusal("the file exists and is not a Lenj report. Choose another name, or remove the file.");
  try {
    accessSync(found === undefined ? dirname(file) : file, constants.W_OK);
  } catch {
    throw refusal("it is not writable");
  }
  return form;
}

/** Checks the file again: it may have appeared during the run. */
export function writeReportFile(file: string, outcome: Outcome): void {
  writeFileSync(file, checkReportFile(file).format(outcome, readPageAssets));
}

export function writeErrorReport(file: string, error: SetupError): void {
  writeFileSync(file, checkReportFile(file).formatError(error, readPageStyle()));
}

const read = (name: string): string => readFileSync(lenjPath(`dist/report/${name}`), "utf8");

export const readPageStyle = (): string => read("page.css");

export const readPageAssets = (): PageAssets => ({
  style: readPageStyle() + read("uplot.css"),
  library: read("uplot.js"),
  script: read("plots.js") + read("timeline.js"),
});
