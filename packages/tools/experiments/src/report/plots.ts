// Draws the plots of the HTML report and of the dashboard with uPlot. The report inlines this file, so it imports only types.
/// <reference lib="dom" />
import type Plot from "uplot";
import type { Lane, PlotData } from "./plot-data.js";

export interface Canvas {
  readonly uPlot: typeof Plot;
  /** Takes the name of a variable of page.css. */
  readonly color: (name: string) => string;
  readonly marks: () => Omit<PlotData, "lanes">;
}

const height = 190;

function drawBands({ color, marks }: Canvas, plot: Plot): void {
  const data = marks();
  const { ctx, bbox } = plot;
  const x = (time: number): number => plot.valToPos(time, "x", true);
  ctx.save();
  ctx.beginPath();
  ctx.rect(bbox.left, 0, bbox.width, bbox.top + bbox.height);
  ctx.clip();
  Object.assign(ctx, { font: `${12 * devicePixelRatio}px system-ui`, textAlign: "left", textBaseline: "bottom" });
  let free = 0;
  for (const [index, { kind, from, until }] of data.bands.entries()) {
    ctx.fillStyle = color(kind);
    ctx.fillRect(x(from), bbox.top, Math.max(3, x(until) - x(from)), bbox.height);
    if (x(from) < free) continue;
    ctx.fillStyle = color("text");
    ctx.fillText(`#${index + 1}`, x(from), bbox.top - 2);
    free = x(from) + ctx.measureText(`#${index + 1}  `).width;
  }
  ctx.fillStyle = color("violation");
  if (data.violationAt !== undefined) ctx.fillRect(x(data.violationAt), bbox.top, 2 * devicePixelRatio, bbox.height);
  ctx.restore();
}

function draw(
  canvas: Canvas,
  parent: HTMLElement,
  label: string,
  y: Plot.Scale,
  colors: Readonly<Record<string, string>>,
  columns: Plot.AlignedData,
): Plot {
  const { uPlot, color } = canvas;
  const line = { stroke: color("line"), width: 1 };
  const axis = { stroke: () => color("text"), grid: line, ticks: line, labelFont: "12px system-ui", labelSize: 18 };
  const paths = uPlot.paths.stepped?.({ align: 1, alignGaps: 1 }) as Plot.Series.PathBuilder;
  const options: Plot.Options = {
    width: parent.clientWidth,
    height,
    padding: [18, 12, 0, 0],
    cursor: { sync: { key: "report", setSeries: false } },
    scales: { x: { time: false }, y },
    axes: [
      { ...axis, label: "Time since the load began (s)", size: 30 },
      { ...axis, label, size: 56, space: 20, grid: { ...line, show: y.distr === undefined } },
    ],
    series: [
      { label: "time (s)" },
      ...Object.entries(colors).map(([name, stroke]) => ({
        label: name,
        stroke: color(stroke),
        width: 1.5,
        paths,
        points: { show: false },
      })),
    ],
    hooks: { drawClear: [(plot) => drawBands(canvas, plot)] },
  };
  return new uPlot(options, columns, parent);
}

/** Appends the plots of latency and of rates to `parent`. */
export function drawLane(canvas: Canvas, parent: HTMLElement, lane: Lane): Plot[] {
  const logarithmic: Plot.Scale = { distr: 3, range: (_, min, max) => canvas.uPlot.rangeLog(min ?? 1, (max ?? 1) * 1.01, 10, true) };
  const fromZero: Plot.Scale = { range: (_, __, max) => [0, (max || 1) * 1.1] };
  const [latency, rates] = columnsOf(lane);
  return [
    draw(canvas, parent, "Latency (ms)", logarithmic, { slowest: "muted", median: "accent" }, latency),
    draw(canvas, parent, "Calls per second", fromZero, { succeeded: "ok", failed: "bad" }, rates),
  ];
}

/** The data of the plots of `drawLane`. */
export const columnsOf = ({ times, median, slowest, succeeded, failed }: Lane): [Plot.AlignedData, Plot.AlignedData] => [
  [times, slowest, median],
  [times, succeeded, failed],
];

export function drawReport(uPlot: typeof Plot): void {
  const data = JSON.parse(document.getElementById("data")?.textContent ?? "") as PlotData;
  const color = (name: string): string => getComputedStyle(document.documentElement).getPropertyValue(`--${name}`);
  for (const [index, lane] of data.lanes.entries()) {
    const parent = document.getElementById(`lane-${index}`) as HTMLElement;
    for (const plot of drawLane({ uPlot, color, marks: () => data }, parent, lane))
      addEventListener("resize", () => plot.setSize({ width: parent.clientWidth, height }));
  }
}
