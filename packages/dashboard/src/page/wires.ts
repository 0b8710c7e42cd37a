// The wires between hosts, drawn behind the cards. What flows on them is measured: more traffic, more dots.
import { formatRate, rateOf, type Wire } from "../model/wires.js";
import { find } from "./dom.js";

const dotPixelsPerSecond = 130;
const colourOf: Readonly<Record<Wire["speaks"], string>> = {
  Raft: "--raft",
  "etcd API": "--etcd",
  "Kubernetes API": "--api",
  pods: "--talk",
};
/** With more wires than these only the chosen card's say how much flows. */
const labelledMax = 14;

type Point = readonly [number, number];
interface Curve {
  readonly wire: Wire;
  readonly from: Point;
  readonly bend: Point;
  readonly to: Point;
  readonly length: number;
}

let curves: readonly Curve[] = [];
let chosen: string | undefined;
let lit: ReadonlySet<string> = new Set();

/** Lays the wires between the cards' boxes. */
export function layWires(
  wires: readonly Wire[],
  boxes: ReadonlyMap<string, DOMRect>,
  selected: string | undefined,
  lights: ReadonlySet<string>,
): void {
  curves = wires.flatMap((wire) => {
    const [a, b] = [boxes.get(wire.a), boxes.get(wire.b)];
    return a === undefined || b === undefined ? [] : [curveBetween(wire, a, b)];
  });
  [chosen, lit] = [selected, lights];
}

function curveBetween(wire: Wire, a: DOMRect, b: DOMRect): Curve {
  const isSameRow = a.y < b.bottom && b.y < a.bottom;
  const middle = (box: DOMRect): number => box.x + box.width / 2;
  const [from, to, bend] = isSameRow ? acrossRow(wire, a, b) : downward(a, b);
  return { wire, from, to, bend, length: Math.hypot(to[0] - from[0], to[1] - from[1]) * 1.05 };

  function downward(upperOrLower: DOMRect, other: DOMRect): [Point, Point, Point] {
    const isAbove = upperOrLower.y < other.y;
    const start: Point = [middle(upperOrLower), isAbove ? upperOrLower.bottom : upperOrLower.top];
    const end: Point = [middle(other), isAbove ? other.top : other.bottom];
    return [start, end, [(start[0] * 2 + end[0]) / 3, (start[1] + end[1]) / 2]];
  }
  function acrossRow({ speaks }: Wire, left: DOMRect, right: DOMRect): [Point, Point, Point] {
    const [leftY, rightY] = [left, right].map(({ y, height }) => y + height / 2) as [number, number];
    // Neighbours are joined side to side, others by an arc that passes over, or for pods under, those between them.
    if (speaks === "Kubernetes API" || (speaks === "Raft" && areNeighbours(left, right))) {
      const isLeft = left.x < right.x;
      const start: Point = [isLeft ? left.right : left.x, leftY];
      const end: Point = [isLeft ? right.x : right.right, rightY];
      return [start, end, [(start[0] + end[0]) / 2, rightY]];
    }
    const isUnder = speaks === "pods";
    const edge = isUnder ? Math.max(left.bottom, right.bottom) : Math.min(left.y, right.y);
    const height = Math.min(70, 24 + Math.abs(left.x - right.x) / 18) * (isUnder ? 1 : -1);
    return [
      [middle(left), edge],
      [middle(right), edge],
      [(middle(left) + middle(right)) / 2, edge + height],
    ];
  }
}

const areNeighbours = (a: DOMRect, b: DOMRect): boolean => Math.max(a.x, b.x) - Math.min(a.right, b.right) < a.width;

export function drawWires(nowMs: number, scale: number): void {
  const canvas = find<HTMLCanvasElement>("wires");
  const pen = canvas.getContext("2d");
  if (pen === null) return;
  pen.setTransform(scale, 0, 0, scale, 0, 0);
  pen.clearRect(0, 0, canvas.width, canvas.height);
  const style = getComputedStyle(document.documentElement);
  const still = matchMedia("(prefers-reduced-motion: reduce)").matches;
  const isCrowded = curves.length > 40;
  for (const curve of curves) {
    const isLit = lit.has(curve.wire.a) && lit.has(curve.wire.b);
    const isChosen = curve.wire.a === chosen || curve.wire.b === chosen;
    const colour = style.getPropertyValue(curve.wire.isCut ? "--bad" : isLit ? "--accent" : colourOf[curve.wire.speaks]);
    pen.strokeStyle = pen.fillStyle = colour;
    pen.globalAlpha = isLit || isChosen || curve.wire.isCut ? 0.95 : isCrowded ? 0.22 : 0.45;
    pen.lineWidth = (isLit ? 4 : 1) + Math.min(3, Math.log10(1 + rateOf(curve.wire)) / 2.2);
    drawLine(pen, curve);
    if (curve.wire.isCut) continue;
    pen.globalAlpha = isCrowded && !isChosen ? 0.6 : 1;
    if (!still) drawDots(pen, curve, nowMs);
    if (isChosen || curves.length <= labelledMax) drawRate(pen, curve, style);
  }
  pen.globalAlpha = 1;
}

function drawLine(pen: CanvasRenderingContext2D, { wire, from, bend, to }: Curve): void {
  pen.beginPath();
  pen.moveTo(...from);
  pen.quadraticCurveTo(...bend, ...to);
  pen.setLineDash(wire.isCut ? [7, 9] : []);
  pen.stroke();
  pen.setLineDash([]);
  if (!wire.isCut) return;
  const [x, y] = pointAt({ from, bend, to }, 0.5);
  pen.lineWidth = 4;
  pen.beginPath();
  for (const side of [-1, 1]) {
    pen.moveTo(x - 8, y - 8 * side);
    pen.lineTo(x + 8, y + 8 * side);
  }
  pen.stroke();
}

function drawDots(pen: CanvasRenderingContext2D, curve: Curve, nowMs: number): void {
  for (const [rate, isBack] of [
    [curve.wire.there, false],
    [curve.wire.back, true],
  ] as const) {
    if (rate <= 0) continue;
    const spacing = Math.max(16, 230 - 38 * Math.log10(1 + rate));
    const travelled = ((nowMs / 1_000) * dotPixelsPerSecond + (isBack ? spacing / 2 : 0)) % spacing;
    for (let along = travelled; along < curve.length; along += spacing) {
      const share = along / curve.length;
      const [x, y] = pointAt(curve, isBack ? 1 - share : share);
      pen.beginPath();
      pen.arc(x, y, 2.6, 0, 7);
      pen.fill();
    }
  }
}

function drawRate(pen: CanvasRenderingContext2D, curve: Curve, style: CSSStyleDeclaration): void {
  const rate = rateOf(curve.wire);
  if (rate <= 0) return;
  const [x, y] = pointAt(curve, 0.5);
  pen.font = `600 ${Number.parseFloat(style.fontSize) * 0.8}px ${style.fontFamily}`;
  pen.textAlign = "center";
  pen.lineWidth = 5;
  pen.strokeStyle = style.getPropertyValue("--ground");
  pen.strokeText(formatRate(rate), x, y - 5);
  pen.fillText(formatRate(rate), x, y - 5);
}

function pointAt({ from, bend, to }: Pick<Curve, "from" | "bend" | "to">, share: number): Point {
  const rest = 1 - share;
  const along = (axis: 0 | 1): number => rest * rest * from[axis] + 2 * rest * share * bend[axis] + share * share * to[axis];
  return [along(0), along(1)];
}
