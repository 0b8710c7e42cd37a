// A report as one HTML file that loads nothing and has no scripts. Pure.
import { coded, plural } from "@lenj/base";
import { escapeXML } from "@lenj/experiments/report/report";
import type { Symptom } from "../result.js";
import { describeCoverage, describeStep, describeVerdict, listsOf, type Report, type ReportedFinding } from "./report.js";
import { codedTitle, withoutColors } from "./text.js";

export const pageStart = `<!doctype html>\n<html lang="en">\n<meta charset="utf-8">\n<meta name="generator" content="lenj check-operator">\n`;

export function formatPage(report: Report, style: string): string {
  const { verdict } = report;
  const links = report.findings.map((finding, index) => `<li><a href="#finding-${index + 1}">${titleOf(finding)}</a></li>`);
  const plans = report.plans.map(({ outcome, id, description, reason = "" }) => row(outcome, outcome, id, description, reason));
  return `${pageStart}<meta name="viewport" content="width=device-width">
<title>${escapeXML(report.file)}: ${verdict}</title>
<style>
${style}.log, .gap { color: var(--muted); font-size: 13px; }
td { overflow-wrap: anywhere; }
</style>
<h1><span class="${verdict}">${verdict.toUpperCase()}</span> ${escapeXML(report.file)}</h1>
<p>${describeVerdict(report)}</p>
<ol>${links.join("")}</ol>
${report.findings.map((finding, index) => formatFinding(report, finding, index + 1)).join("\n")}
<h2>Coverage</h2>
${list(describeCoverage(report))}
${listsOf(report)
  .map(([title, items]) => details(`${title} (${items.length})`, list(items)))
  .join("\n")}
${details("All plans", table(["Outcome", "Plan", "Fault", ""], plans))}
</html>
`;
}

function formatFinding(report: Report, finding: ReportedFinding, number: number): string {
  const { plan, otherPlans, furtherResults = [], story, symptoms, remedy, replay } = finding;
  const entries = story.map(({ type, text }) => row(type, type === "gap" ? "…" : type, withoutColors(text)));
  const others = otherPlans.map(({ id, description }) => `${description} (${id})`);
  return `<h2 id="finding-${number}">${number}. ${titleOf(finding)}</h2>
<p><b>Step:</b> ${escapeXML(describeStep(report, finding))}<br><b>Fault:</b> ${escapeXML(plan.description)}</p>
${table([], entries)}
<h3>Result</h3>
${symptoms.map(formatSymptom).join("\n")}
${others.length === 0 ? "" : details(`${plural(others.length, "more plan")} with this result`, list(others))}
${furtherResults.map((result) => `<h3>Further result with ${escapeXML(result.plan.id)}</h3>\n${result.symptoms.map(formatSymptom).join("\n")}`).join("\n")}
<h3>Usual remedy</h3>
<p>${escapeXML(remedy)}</p>
<h3>Replay</h3>
<pre>${escapeXML(replay)}</pre>`;
}

function formatSymptom({ oracle, message, fields }: Symptom): string {
  const rows = fields.map(({ path, expected = "not set", actual = "not set" }) => row("", path, expected, actual));
  return `<p class="failed">${escapeXML(coded(oracle, message))}</p>${rows.length === 0 ? "" : table(["Field", "Expected", "Actual"], rows)}`;
}

const titleOf = (finding: ReportedFinding): string =>
  `${escapeXML(codedTitle(finding, finding.title))}${finding.known ? " (in the baseline)" : ""}`;
const each = (tag: string, texts: readonly string[]): string => texts.map((text) => `<${tag}>${escapeXML(text)}</${tag}>`).join("");
const list = (items: readonly string[]): string => `<ul>${each("li", items)}</ul>`;
const row = (style: string, ...cells: readonly string[]): string => `<tr class="${style}">${each("td", cells)}</tr>`;
const table = (titles: readonly string[], rows: readonly string[]): string =>
  `<table><tr>${each("th", titles)}</tr>\n${rows.join("\n")}</table>`;
const details = (title: string, html: string): string => `<details>${each("summary", [title])}${html}</details>`;
