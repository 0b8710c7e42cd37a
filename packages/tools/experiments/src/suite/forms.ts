// A suite's table for the terminal, browsers, CI systems and programs. Pure.
import { escapeXML } from "../report/report.js";
import { columns, resultOfSuite, rowsOf, type SuiteRun } from "./table.js";

export interface SuiteOutcome {
  readonly name: string;
  readonly runs: readonly SuiteRun[];
  /** How many were planned. */
  readonly planned: number;
}

export interface SuiteForm {
  /** `locate` makes a run's path relative to the report. */
  format(outcome: SuiteOutcome, locate: (path: string) => string, style: string): string;
  isReport(text: string): boolean;
}

const findingLengthMax = 200;

const nameOf = ({ setting, fault }: SuiteRun): string => [setting, fault].filter(Boolean).join(", ");
const resultOf = ({ runs, planned }: SuiteOutcome): SuiteRun["result"] => resultOfSuite(runs, runs.length === planned);
const describeProgress = ({ runs, planned }: SuiteOutcome): string =>
  runs.length === planned ? "" : ` (${runs.length} of ${planned} runs)`;

const notCheckedIn = (runs: readonly SuiteRun[]): string[] =>
  [...new Set(runs.flatMap(({ notChecked = [] }) => notChecked))].map((text) => `Not checked: ${text}`);

export function formatSuiteText(outcome: SuiteOutcome, locate: (path: string) => string): string {
  const rows = rowsOf(outcome.runs);
  const table = [columns, ...rows.map(({ cells }) => cells)];
  const widths = columns.map((_, column) => Math.max(...table.map((cells) => cells[column]?.length ?? 0)));
  const lines = [
    ...table.map((cells) =>
      cells
        .map((cell, column) => cell.padEnd(widths[column] ?? 0))
        .join("  ")
        .trimEnd(),
    ),
    "",
    ...rows.flatMap(({ runs }) =>
      runs.flatMap((run) => [
        `${nameOf(run)}: ${run.result}${run.report === undefined ? "" : `, ${locate(run.report)}`}`,
        ...run.findings.map(
          (text) => `  ${text.length > findingLengthMax && run.result === "FAILED" ? `${text.slice(0, findingLengthMax)}...` : text}`,
        ),
      ]),
    ),
    "",
    ...notCheckedIn(outcome.runs),
    `${resultOf(outcome)}: ${outcome.name}${describeProgress(outcome)}`,
  ];
  return lines.map((line) => `${line}\n`).join("");
}

function formatPage(outcome: SuiteOutcome, locate: (path: string) => string, style: string): string {
  const linkOf = ({ report, result }: SuiteRun, index: number): string => {
    const href = report && locate(report).split(/[\\/]/).map(encodeURIComponent).join("/");
    return `<a${href ? ` href="${escapeXML(href)}"` : ""} class="${result.toLowerCase()}">${index + 1}</a>`;
  };
  const rows = rowsOf(outcome.runs).map(({ cells, runs }) => {
    const style = runs.some(({ result }) => result !== "PASSED") ? "failed" : "";
    return `<tr class="${style}">${cells.map((cell) => `<td>${escapeXML(cell)}</td>`).join("")}<td>${runs.map(linkOf).join(" ")}</td></tr>`;
  });
  const findings = outcome.runs.flatMap((run) => run.findings.map((text) => `<li>${escapeXML(`${nameOf(run)}: ${text}`)}</li>`));
  return `<!doctype html>
<html lang="en" class="lenj-suite">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${escapeXML(outcome.name)}</title>
<style>
${style}</style>
<h1><span class="${resultOf(outcome).toLowerCase()}">${resultOf(outcome)}</span> ${escapeXML(outcome.name + describeProgress(outcome))}</h1>
<table><tr>${[...columns, "Runs"].map((title) => `<th>${title}</th>`).join("")}</tr>
${rows.join("\n")}</table>
<p class="note">Each figure is a median, with the range in parentheses.</p>
${notCheckedIn(outcome.runs)
  .map((text) => `<p class="note">${escapeXML(text)}</p>`)
  .join("\n")}
${findings.length === 0 ? "" : `<h2>Findings</h2>\n<ul>\n${findings.join("\n")}</ul>`}
</html>
`;
}

/** One test case for each row, and one that is an error until all runs are over. */
function formatJUnit(outcome: SuiteOutcome, locate: (path: string) => string): string {
  const cases = rowsOf(outcome.runs).map(({ cells, runs }) => {
    const result = resultOfSuite(runs, true);
    const findings = runs.flatMap((run) => run.findings);
    const tag = result === "FAILED" ? "failure" : "error";
    const output = [
      ...columns.map((title, column) => `${title}: ${cells[column]}`),
      ...notCheckedIn(runs),
      ...runs.flatMap(({ report }) => (report ? locate(report) : [])),
    ];
    const problem = `<${tag} type="${result}" message="${escapeXML(findings[0] ?? "")}">${escapeXML(findings.join("\n"))}</${tag}>`;
    const body = `${result === "PASSED" ? "" : problem}<system-out>${escapeXML(output.join("\n"))}</system-out>`;
    return {
      name: nameOf(runs[0] as SuiteRun),
      tookMs: runs.reduce((sum, run) => sum + run.tookMs, 0),
      body,
      tag: result === "PASSED" ? "" : tag,
    };
  });
  if (outcome.runs.length < outcome.planned)
    cases.push({
      name: "all runs",
      tookMs: 0,
      body: `<error type="INCONCLUSIVE" message="unfinished${describeProgress(outcome)}"/>`,
      tag: "error",
    });
  const count = (wanted: string): number => cases.filter(({ tag }) => tag === wanted).length;
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<testsuite name="${escapeXML(outcome.name)}" tests="${cases.length}" failures="${count("failure")}" errors="${count("error")}">`,
    ...cases.map(
      ({ name, tookMs, body }) =>
        `  <testcase classname="lenj.suite" name="${escapeXML(name)}" time="${(tookMs / 1_000).toFixed(1)}">${body}</testcase>`,
    ),
    "</testsuite>\n",
  ].join("\n");
}

function formatJSON(outcome: SuiteOutcome, locate: (path: string) => string): string {
  const runs = outcome.runs.map((run) => ({ ...run, report: run.report && locate(run.report), saved: run.saved && locate(run.saved) }));
  return `${JSON.stringify({ suite: outcome.name, result: resultOf(outcome), planned: outcome.planned, runs }, null, 2)}\n`;
}

export const suiteForms: ReadonlyMap<string, SuiteForm> = new Map<string, SuiteForm>([
  [".html", { format: formatPage, isReport: (text) => text.startsWith('<!doctype html>\n<html lang="en" class="lenj-suite">') }],
  [
    ".xml",
    { format: formatJUnit, isReport: (text) => /^<\?xml [^>]*>\n<testsuite [^>]*>\n {2}<testcase classname="lenj\.suite" /.test(text) },
  ],
  [".json", { format: formatJSON, isReport: (text) => /^\{\n {2}"suite": .*\n {2}"result": /.test(text) }],
  [".txt", { format: formatSuiteText, isReport: (text) => /^Setting +Fault +Failover /.test(text) }],
]);
