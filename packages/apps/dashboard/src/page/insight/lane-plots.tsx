// The plots of the experiment report, updated while the run goes on.
import type { Lane, PlotData } from "@lenj/experiments/report/plot-data";
import { columnsOf, drawLane } from "@lenj/experiments/report/plots";
import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import { colorOf, theme } from "../app/theme.js";

interface LaneProps {
  readonly lane: Lane;
  readonly marks: PlotData;
  /** The length of the time axis. */
  readonly seconds: number;
}

const tokens: Readonly<Record<string, string>> = { accent: "busy", ok: "good", line: "border" };
const color = (name: string): string => colorOf(`--${tokens[name] ?? name}`);

export function LanePlots(props: LaneProps): JSX.Element {
  const element = useRef<HTMLDivElement>(null);
  const plots = useRef<uPlot[]>([]);
  const latest = useRef(props);
  latest.current = props;
  const { lane, seconds } = props;
  const scheme = theme.value;
  useEffect(() => {
    const parent = element.current as HTMLElement;
    const drawn = drawLane({ uPlot, color, marks: () => latest.current.marks }, parent, latest.current.lane);
    plots.current = drawn;
    let frame = 0;
    // Resizing inside the observer's callback could change the size that it observes.
    const observer = new ResizeObserver(() => {
      frame = requestAnimationFrame(() => {
        for (const plot of drawn) plot.setSize({ width: plot.root.clientWidth, height: plot.height });
      });
    });
    observer.observe(parent);
    return () => {
      observer.disconnect();
      cancelAnimationFrame(frame);
      for (const plot of drawn) plot.destroy();
    };
  }, [scheme]);
  useEffect(() => {
    for (const [index, columns] of columnsOf(lane).entries()) {
      plots.current[index]?.setData(columns);
      plots.current[index]?.setScale("x", { min: 0, max: seconds });
    }
  }, [lane, seconds, scheme]);
  return (
    <section class="card">
      <h3>{lane.name}</h3>
      <div class="side-by-side lane" ref={element} role="img" aria-label={`${lane.name}: latency and calls per second over time`} />
    </section>
  );
}
