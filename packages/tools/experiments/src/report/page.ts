// An experiment's outcome as one HTML file that loads nothing. Only the plots and the timeline need JavaScript. Pure.

import { type OperationRow, seconds } from "../judge/findings.js";
import type { Violation } from "../judge/judge.js";
import type { TimelineEntry } from "../record.js";
import type { Impact } from "./impacts.js";
import { plotDataOf, spansOf } from "./plot-data.js";
import { escapeXML, type Outcome, subjectOf } from "./report.js";
import { rowKinds, timelineDataOf } from "./timeline-data.js";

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
    expected === ""
      ? row("", subject, name, expected, measured, "")
      : row(isMet ? "" : "failed", subject, name, expected, measured, isMet === undefined ? "undecided" : isMet ? "met" : "violated"),
  );
  const lost = verdict.clients.flatMap(({ name, lostWrites }) =>
    lostWrites.length === 0
      ? []
      : details(
          `All lost writes of client ${name}`,
          `<p>${escapeXML(lostWrites.map(({ key, value }) => `${key && `${key}=`}${JSON.stringify(value)}`).join(", "))}</p>`,
        ),
  );
  const impactTitles = ["Fault", "Load", "Last success before", "First success after", "Outage, at most", "Failed calls", "Lost writes"];
  const impacts = verdict.impacts.map(formatImpact);
  const watched = record.stoppedMs === undefined ? "" : `, and the load at ${seconds(record.stoppedMs)}`;
  const filters = rowKinds.map((kind) => `<label><input type="checkbox" name="${kind}" checked> ${kind}</label>`);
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
<p class="note">${escapeXML(`Started ${record.startedAt} with seed ${record.seed}. The schedule ended at ${seconds(record.endedMs)}${watched}.`)}</p>
${verdict.inconclusive.map((text) => `<p class="inconclusive">Unproven: ${prose(text)}</p>`).join("\n")}
<h2>Expected and measured</h2>
${table(["Subject", "Figure", "Expected", "Measured", "Result"], measurements)}
${verdict.notChecked.map((text) => `<p class="note">Not checked: ${prose(text)}</p>`).join("\n")}
${verdict.violations.length === 0 ? "" : "<h2>Violations</h2>"}
${[...verdict.violations.map(formatViolation), ...lost].join("\n")}
${impacts.length === 0 ? "" : `<h2>Each fault</h2>\n${details("Outages and lost writes", table(impactTitles, impacts), impacts.length <= openRowsMax)}`}
<h2>Timeline</h2>
<form id="filters"><input type="search" name="search" aria-label="Search the timeline" placeholder="Search for all these words. -word leaves lines out.">${filters.join("")}</form>
<p class="note"><span id="count"></span><noscript>The timeline needs JavaScript</noscript>. Double-click an entry to see everything around it. Negative times are those of the set-up.</p>
${(record.omissions ?? []).map((text) => `<p class="note">Cut for size: ${prose(text)}</p>`).join("\n")}
<div id="rows" data-at="${Math.round(record.faults?.[0]?.fromMs ?? 0)}"><button id="earlier" hidden>Earlier</button><table><colgroup><col><col><col><col></colgroup><tbody></tbody></table><button id="later" hidden>Later</button></div>
${(record.logs ?? []).map(({ name, text }) => details(`Log of ${name}`, `<pre>${escapeXML(text)}</pre>`)).join("\n")}
<h2>Over time</h2>
<p class="note">The plots mark <span class="fault">faults</span>, <span class="step">steps</span> and the <span class="marker">first violation</span>. Drag to zoom, double-click to reset.<noscript> They need JavaScript.</noscript></p>
${spans.length === 0 ? "" : details("Faults and steps", table(["Band", "From", "Until", "What", "Observed"], spans), spans.length <= openRowsMax)}
${data.lanes.map(({ name }, index) => `<h3>${escapeXML(name)}</h3><div id="lane-${index}"></div>`).join("\n")}
${embed("data", data)}
${embed("timeline-data", timelineDataOf(record, verdict))}
<script>${library}</script>
<script type="module">${script}
drawTimeline();
drawReport(uPlot);</script>
</html>
`;
}

const prose = (text: string): string => escapeXML(text).replace(/`([^`]+)`/g, "<code>$1</code>");
const embed = (id: string, data: object): string =>
  `<script type="application/json" id="${id}">${JSON.stringify(data).replaceAll("<", "\\u003c")}</script>`;
const linkTo = (atMs: number | undefined): string =>
  atMs === undefined ? "none" : `<a href="#at=${Math.round(atMs)}">${seconds(atMs)}</a>`;
const row = (style: string, ...cells: readonly string[]): string =>
  `<tr class="${style}">${cells.map((cell) => `<td>${prose(cell)}</td>`).join("")}</tr>`;
const table = (titles: readonly string[], rows: readonly string[]): string =>
  `<table><tr>${titles.map((title) => `<th>${title}</th>`).join("")}</tr>\n${rows.join("\n")}</table>`;
const details = (title: string, html: string, isOpen = false): string =>
  `<details${isOpen ? " open" : ""}><summary>${escapeXML(title)}</summary>${html}</details>`;

function formatViolation({ atMs, text, causes, operations = [] }: Violation, index: number): string {
  const titles = ["Number", "Start", "End", "Process", "Operation", "Outcome", ""];
  return [
    `<p class="failed">At ${linkTo(atMs)}: ${prose(text)}</p>`,
    causes.length === 0 ? "" : details("What happened around it", formatTimeline(causes), index === 0),
    operations.length === 0 ? "" : details("The operations around it", table(titles, operations.map(formatOperation)), index === 0),
  ].join("");
}

function formatImpact(impact: Impact): string {
  const { fault, faultMs, lastSuccessMs, firstSuccessMs, outageMs, isDuringOutage, failed, lostWrites = "" } = impact;
  const outage = outageMs === undefined ? "has not ended" : outageMs > 0 ? seconds(outageMs) : isDuringOutage ? "an earlier one" : "none";
  const cells = [`${prose(fault)} at ${linkTo(faultMs)}`, prose(subjectOf(impact)), linkTo(lastSuccessMs), linkTo(firstSuccessMs)];
  return `<tr>${[...cells, outage, failed, lostWrites].map((cell) => `<td>${cell}</td>`).join("")}</tr>`;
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
