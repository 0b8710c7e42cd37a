// The forms of a report file, and how to recognize one that Lenj wrote, in this or an earlier release. Pure.
import { formatErrorJSON, formatErrorJUnit, formatErrorPage, formatErrorText, type SetupError } from "./error-report.js";
import { formatJUnit } from "./junit.js";
import { formatPage, type PageAssets } from "./page.js";
import { formatJSON, formatText, type Outcome } from "./report.js";

export interface ReportForm {
  readonly format: (outcome: Outcome, assets: () => PageAssets) => string;
  readonly formatError: (error: SetupError, style: string) => string;
  readonly isReport: (text: string) => boolean;
}

/** By file extension. */
export const reportForms: ReadonlyMap<string, ReportForm> = new Map<string, ReportForm>([
  [".json", { format: formatJSON, formatError: formatErrorJSON, isReport: isJSONReport }],
  [
    ".xml",
    {
      format: formatJUnit,
      formatError: formatErrorJUnit,
      isReport: (text) =>
        /^<\?xml [^>]*>\n<testsuite name="[^"]*" tests="\d+" [^>]*>\n {2}<testcase classname="lenj\.experiment" /.test(text),
    },
  ],
  [
    ".html",
    {
      format: formatPage,
      formatError: formatErrorPage,
      isReport: (text) =>
        /^<!doctype html>\n[\s\S]{0,200}<title>[^<]*: (passed|failed|inconclusive|error)<\/title>\n<style>\n:root \{\s+color-scheme/.test(
          text,
        ) && /<\/(table|script|pre)>\n<\/html>\n$/.test(text),
    },
  ],
  [
    ".txt",
    {
      format: formatText,
      formatError: formatErrorText,
      isReport: (text) =>
        /^\n(faults injected: \d|requests to \S+: \d|writes: \d|well again -?\d|\n +\d+\.\d s {2}BROKEN: )/.test(text) &&
        /\n\n(PASSED|FAILED|INCONCLUSIVE|ERROR): .*\n+$/.test(text),
    },
  ],
]);

function isJSONReport(text: string): boolean {
  try {
    const keys = Object.keys(JSON.parse(text) as object);
    return ["name", "seed", "startedAt", "durationMs", "passed", "violations", "timeline"].every((key) => keys.includes(key));
  } catch {
    return false;
  }
}
