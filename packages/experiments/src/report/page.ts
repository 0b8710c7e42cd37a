// An experiment's outcome as one HTML file: the verdict, a plot over time, the timeline. Needs no script and nothing from elsewhere. Pure.

import type { ExperimentRecord, History, RequestRecord, TimelineEntry } from "../record.js";
import { seconds, type Violation } from "../verdict/judge.js";
import { escapeXML, formatFigures, formatMoment, type Outcome } from "./report.js";

const width = 960;
const laneHeight = 110;
/** Room at the left for names. */
const left = 90;
/** A plot shows this many points at most; more are drawn as one for each stretch of time, the worst of it. */
const pointsMax = 600;

export function formatPage(outcome: Outcome): string {
  const { experiment, record, verdict } = outcome;
  const lanes = [
    ...record.requests.map(({ name, calls }) => ({ name, points: calls.map(pointOfRequest) })),
    ...(record.history === undefined ? [] : [{ name: "writes", points: pointsOfWrites(record.history) }]),
  ];
  const result = verdict.result.toLowerCase();
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${escapeXML(experiment.name)}: ${result}</title>
<style>
:root { color-scheme: light dark; --ok: #2a7d4f; --bad: #c0392b; --line: #8886; --fault: #e0a03040 }
body { font: 16px/1.5 system-ui, sans-serif; max-width: 62rem; margin: 2rem auto; padding: 0 1rem }
.passed { color: var(--ok) } .failed, .inconclusive, .broken { color: var(--bad) }
svg { width: 100%; height: auto; font-size: 12px } svg text { fill: currentColor }
.fault { fill: var(--fault) } .axis { stroke: var(--line) } .ok { fill: var(--ok) } .bad { fill: var(--bad) }
table { border-collapse: collapse } td { padding: 0.1rem 1rem 0.1rem 0; vertical-align: top } td:first-child { text-align: right; white-space: nowrap }
tr.fault td { font-weight: 600 }
</style>
<h1>${escapeXML(experiment.name)}</h1>
<p>${escapeXML(experiment.description)}</p>
<p><strong class="${result}">${verdict.result}</strong>, ${escapeXML(record.startedAt)}, ${seconds(record.endedMs)}, seed ${record.seed}</p>
${verdict.violations.map(formatViolation).join("\n")}
${verdict.inconclusive.map((text) => `<p class="inconclusive">Unproven: ${escapeXML(text)}</p>`).join("\n")}
<ul>${formatFigures(verdict)
    .map((text) => `<li>${escapeXML(text)}</li>`)
    .join("")}</ul>
${formatPlot(lanes, record)}
<table>
${record.timeline.map(formatRow).join("\n")}
</table>
</html>
`;
}

interface Point {
  readonly atMs: number;
  readonly tookMs: number;
  readonly isFailure: boolean;
}

const pointOfRequest = ({ atMs, tookMs, error }: RequestRecord): Point => ({ atMs, tookMs, isFailure: error !== undefined });

function pointsOfWrites({ calls }: History): Point[] {
  return [...calls.values()]
    .flat()
    .flatMap((call) =>
      call.type === "write" && call.outcome !== "conflict"
        ? [{ atMs: call.atMs, tookMs: call.endMs - call.atMs, isFailure: call.outcome !== "acknowledged" }]
        : [],
    )
    .sort((a, b) => a.atMs - b.atMs);
}

/** At most one failure and one success for each stretch of time: the slowest. */
function thin(points: readonly Point[], lengthMs: number): Point[] {
  const worst = new Map<string, Point>();
  for (const point of points) {
    const id = `${Math.floor((point.atMs / lengthMs) * pointsMax)} ${point.isFailure}`;
    if ((worst.get(id)?.tookMs ?? -1) < point.tookMs) worst.set(id, point);
  }
  return [...worst.values()];
}

function formatPlot(lanes: readonly { readonly name: string; readonly points: readonly Point[] }[], record: ExperimentRecord): string {
  const lengthMs = Math.max(1, record.healedMs ?? 0, record.endedMs);
  const x = (atMs: number): string => (left + (Math.min(atMs, lengthMs) / lengthMs) * (width - left)).toFixed(1);
  const height = lanes.length * laneHeight + 20;
  const faults = record.timeline.filter(({ isFault }) => isFault);
  const marks = faults.map(
    (fault) =>
      `<rect class="fault" x="${x(fault.atMs)}" y="0" width="4" height="${height - 20}"><title>${escapeXML(`${fault.subject} ${fault.text}`)}</title></rect>`,
  );
  const drawn = lanes.map(({ name, points }, position) => {
    const bottom = (position + 1) * laneHeight - 10;
    const slowest = points.reduce((longest, { tookMs }) => Math.max(longest, tookMs), 10);
    // A logarithm shows both the usual milliseconds and the seconds of an outage.
    const y = (tookMs: number): string => (bottom - (Math.log1p(tookMs) / Math.log1p(slowest)) * (laneHeight - 25)).toFixed(1);
    const dots = thin(points, lengthMs).map(
      ({ atMs, tookMs, isFailure }) =>
        `<circle class="${isFailure ? "bad" : "ok"}" cx="${x(atMs)}" cy="${y(tookMs)}" r="${isFailure ? 3 : 1.5}"/>`,
    );
    return `<line class="axis" x1="${left}" x2="${width}" y1="${bottom}" y2="${bottom}"/><text x="0" y="${bottom - 40}">${escapeXML(name)}</text><text x="0" y="${bottom - 25}">to ${Math.round(slowest)} ms</text>${dots.join("")}`;
  });
  const ticks = [0, 0.25, 0.5, 0.75, 1].map(
    (share) =>
      `<text x="${x(lengthMs * share)}" y="${height - 4}" text-anchor="${share === 1 ? "end" : "start"}">${Math.round((lengthMs * share) / 1_000)} s</text>`,
  );
  return `<svg viewBox="0 0 ${width} ${height}" role="img" aria-label="How long each request took, failed ones in red; faults are marked">${marks.join("")}${drawn.join("")}${ticks.join("")}</svg>`;
}

function formatViolation({ atMs, text, causes }: Violation): string {
  return `<p class="broken">${formatMoment(atMs)}: ${escapeXML(text)}</p>${causes.length === 0 ? "" : `<table>${causes.map(formatRow).join("")}</table>`}`;
}

function formatRow({ atMs, subject, text, isFault }: TimelineEntry): string {
  return `<tr${isFault ? ' class="fault"' : ""}><td>${formatMoment(atMs)}</td><td>${escapeXML(subject)}</td><td>${escapeXML(text)}</td></tr>`;
}
