// An experiment's outcome as one HTML file that loads nothing. Only the plots need JavaScript. Pure.

import { type OperationRow, seconds } from "../judge/findings.js";
import type { Violation } from "../judge/judge.js";
import type { TimelineEntry } from "../record.js";
import { plotDataOf, spansOf } from "./plot-data.js";
import { escapeXML, type Outcome } from "./report.js";

export interface PageAssets {
  readonly style: string;
  readonly library: string;
  readonly script: string;
}

/** A longer table begins collapsed. */
const openRowsMax = 25;

export function formatPage(outcome: Outcome, readAssets: () => PageAssets): string {
  const { experiment, record, verdict } = outcome;
  const { style, library, script } = readAssets();
  const data = plotDataOf(record, verdict.violations[0]?.atMs);
  const spans = spansOf(record).map(({ kind, name, fromMs, untilMs, detail = "" }, index) =>
    row(kind, `#${index + 1}`, seconds(fromMs), seconds(untilMs), name, detail),
  );
  const measurements = verdict.measurements.map(({ subject, name, expected = "", measured, isMet }) =>
    row(isMet === false ? "failed" : "", subject, name, expected, measured, isMet === undefined ? "" : isMet ? "met" : "violated"),
  );
  const lost = verdict.clients.flatMap(({ name, lostWrites }) =>
    lostWrites.length === 0
      ? []
      : details(
          `All lost writes of client ${name}`,
          `<p>${escapeXML(lostWrites.map(({ key, value }) => `${key && `${key}=`}${JSON.stringify(value)}`).join(", "))}</p>`,
        ),
  );
  const result = verdict.result.toLowerCase();
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${escapeXML(experiment.name)}: ${result}</title>
<style>
${style}</style>
<h1><span class="${result}">${verdict.result}</span> ${escapeXML(experiment.name)}</h1>
<p>${prose(experiment.description)}</p>
<p class="note">${escapeXML(`Started ${record.startedAt}, ran for ${seconds(record.endedMs)}, seed ${record.seed}`)}</p>
${verdict.inconclusive.map((text) => `<p class="inconclusive">Unproven: ${prose(text)}</p>`).join("\n")}
<h2>Expected and measured</h2>
${table(["Subject", "Figure", "Expected", "Measured", "Result"], measurements)}
${verdict.notChecked.map((text) => `<p class="note">Not checked: ${prose(text)}</p>`).join("\n")}
${verdict.violations.length === 0 ? "" : "<h2>Violations</h2>"}
${[...verdict.violations.map(formatViolation), ...lost].join("\n")}
<h2>Over time</h2>
<p class="note">The plots mark <span class="fault">faults</span>, <span class="step">steps</span> and the <span class="marker">first violation</span>. Drag to zoom, double-click to reset.<noscript> They need JavaScript.</noscript></p>
${spans.length === 0 ? "" : details("Faults and steps", table(["Band", "From", "Until", "What", "Observed"], spans), spans.length <= openRowsMax)}
${data.lanes.map(({ name }, index) => `<h3>${escapeXML(name)}</h3><div id="lane-${index}"></div>`).join("\n")}
<h2>Details</h2>
${details("Timeline", formatTimeline(record.timeline), record.timeline.length <= openRowsMax)}
${(record.logs ?? []).map(({ name, text }) => details(`Log of ${name}`, `<pre>${escapeXML(text)}</pre>`)).join("\n")}
<script type="application/json" id="data">${JSON.stringify(data).replaceAll("<", "\\u003c")}</script>
<script>${library}</script>
<script type="module">${script}
drawReport(uPlot);</script>
</html>
`;
}

const prose = (text: string): string => escapeXML(text).replace(/`([^`]+)`/g, "<code>$1</code>");
const row = (style: string, ...cells: readonly string[]): string =>
  `<tr class="${style}">${cells.map((cell) => `<td>${prose(cell)}</td>`).join("")}</tr>`;
const table = (titles: readonly string[], rows: readonly string[]): string =>
  `<table><tr>${titles.map((title) => `<th>${title}</th>`).join("")}</tr>\n${rows.join("\n")}</table>`;
const details = (title: string, html: string, isOpen = false): string =>
  `<details${isOpen ? " open" : ""}><summary>${escapeXML(title)}</summary>${html}</details>`;

function formatViolation({ atMs, text, causes, operations = [] }: Violation, index: number): string {
  const titles = ["Number", "Start", "End", "Process", "Operation", "Outcome", ""];
  return [
    `<p class="failed">At ${seconds(atMs)}: ${prose(text)}</p>`,
    causes.length === 0 ? "" : details("What happened before it", formatTimeline(causes), index === 0),
    operations.length === 0 ? "" : details("The operations around it", table(titles, operations.map(formatOperation)), index === 0),
  ].join("");
}

function formatOperation({ line, atMs, endMs, process, text, outcome, role }: OperationRow): string {
  const [start = "", end = ""] = [atMs, endMs].map((ms) => `${(ms / 1_000).toFixed(3)} s`);
  return row(role ?? "", String(line), start, end, process, text, outcome, role === "witness" ? "evidence" : (role ?? ""));
}

const formatTimeline = (entries: readonly TimelineEntry[]): string =>
  table(
    ["Time", "Subject", "Event"],
    entries.map(({ atMs, subject, text, isFault, isStep }) => row(isFault ? "fault" : isStep ? "step" : "", seconds(atMs), subject, text)),
  );
