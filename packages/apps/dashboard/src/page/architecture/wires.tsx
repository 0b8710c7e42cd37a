// The connections between hosts, drawn behind the cards. More measured traffic gives more dots.
import type { LabStatus } from "@lenj/lab";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { formatRate, rateOf, type Wire, wiresOf } from "../../model/wires.js";
import { useCluster } from "../app/hooks.js";
import type { Selection } from "./selection.js";

/** With more wires, only those of the selected card have labels and dots. */
const labelledMax = 14;
const animatedMax = 40;

type Point = readonly [x: number, y: number];
/** A cubic Bézier curve. */
type Curve = readonly [Point, Point, Point, Point];

export function Wires({ status, selection }: { status: LabStatus; selection: Selection }) {
  const { look, labFreshness } = useCluster();
  const wires = wiresOf(status, (labFreshness.value.state === "live" && look.value?.rates) || []);
  const element = useRef<SVGSVGElement>(null);
  const [boxes, setBoxes] = useState<ReadonlyMap<string | undefined, DOMRect>>(new Map());
  const hosts = [...new Set(wires.flatMap(({ a, b }) => [a, b]))].sort().join();
  const nodeCount = useCluster().nodes.value.length;
  useLayoutEffect(() => {
    const stage = element.current?.parentElement as HTMLElement;
    const cards = [...stage.querySelectorAll<HTMLElement>("[data-host]")];
    const boxOf = (card: HTMLElement): DOMRect => new DOMRect(card.offsetLeft, card.offsetTop, card.offsetWidth, card.offsetHeight);
    const observer = new ResizeObserver(() => setBoxes(new Map(cards.map((card) => [card.dataset["host"], boxOf(card)]))));
    for (const observed of [stage, ...cards]) observer.observe(observed);
    return () => observer.disconnect();
  }, [hosts, nodeCount]);
  const { host } = selection.choice.value;
  const lit = selection.lit.value;
  return (
    <svg ref={element} class="wires" aria-hidden="true">
      {wires.map((wire) => {
        const [a, b] = [boxes.get(wire.a), boxes.get(wire.b)];
        const isChosen = wire.a === host || wire.b === host || (lit.includes(wire.a) && lit.includes(wire.b));
        return (
          a &&
          b && (
            <Line
              key={`${wire.a} ${wire.b}`}
              wire={wire}
              curve={curveBetween(wire, a, b)}
              isChosen={isChosen}
              count={isChosen ? 0 : wires.length}
            />
          )
        );
      })}
    </svg>
  );
}

function Line({ wire, curve, isChosen, count }: { wire: Wire; curve: Curve; isChosen: boolean; count: number }) {
  const d = `M${curve[0].join()}C${curve.slice(1).join(" ")}`;
  const [x, y] = ([0, 1] as const).map((axis) => (curve[0][axis] + 3 * curve[1][axis] + 3 * curve[2][axis] + curve[3][axis]) / 8);
  // Each spacing divides the distance of the animation, so that it loops without a jump.
  const dots = (rate: number, direction: string) =>
    rate > 0 &&
    count <= animatedMax && (
      <path class={`dots ${direction}`} d={d} stroke-dasharray={`0 ${240 / Math.ceil(Math.log10(10 + rate / 10))}`} />
    );
  return (
    <g data-speaks={wire.speaks} data-cut={wire.isCut || undefined} data-chosen={isChosen || undefined}>
      <path class="line" d={d} />
      {wire.isCut ? (
        <path class="cross" d={`M${x} ${y}m-6 -6l12 12m0 -12l-12 12`} />
      ) : (
        <>
          {dots(wire.there, "there")}
          {dots(wire.back, "back")}
          {count <= labelledMax && rateOf(wire) > 0 && (
            <text x={x} y={y} dy={-6}>
              {formatRate(rateOf(wire))}
            </text>
          )}
        </>
      )}
    </g>
  );
}

function curveBetween({ speaks, a: name }: Wire, a: DOMRect, b: DOMRect): Curve {
  const [ax, bx] = [a.x + a.width / 2, b.x + b.width / 2];
  const gap = Math.max(a.x, b.x) - Math.min(a.right, b.right);
  const isSameRow = a.y < b.bottom && b.y < a.bottom;
  const isControlPlaneClient = speaks === "Kubernetes API" && /^(scheduler|controller|dns)/.test(name);
  if (gap > 0 && (isControlPlaneClient || (isSameRow && speaks !== "pods" && gap < a.width))) {
    const [from, to] = ax < bx ? [a.right, b.x] : [a.x, b.right];
    const [ay, by, middle] = [a.y + a.height / 2, b.y + b.height / 2, (from + to) / 2];
    return [
      [from, ay],
      [middle, ay],
      [middle, by],
      [to, by],
    ];
  }
  // Within a row, an arc passes over the stores, or under the nodes, that are in between.
  const [from, to] = isSameRow ? (speaks === "pods" ? [a.bottom, b.bottom] : [a.y, b.y]) : a.y < b.y ? [a.bottom, b.y] : [a.y, b.bottom];
  const bend = isSameRow ? from + (speaks === "pods" ? 30 : -30) : (from + to) / 2;
  return [
    [ax, from],
    [ax, bend],
    [bx, bend],
    [bx, to],
  ];
}
