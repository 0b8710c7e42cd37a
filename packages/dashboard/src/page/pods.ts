// Pods as squares on a canvas over the nodes: thousands of them move without the browser laying anything out.
//
// Owns:  where each square is now. It makes for its place in the box of its node, so a pod that gets a node flies there.
// S1. What rests is drawn once, on a canvas of its own; a frame costs what moves or changes in it.
import type { PodView } from "../model/messages.js";
import { find } from "./dom.js";

/** How much of the way is left after a second. */
const restAfterSecond = 0.002;
const stillPixels = 0.4;

interface Square {
  pod: PodView;
  node: string;
  /** Its place among the pods of its node. */
  position: number;
  x: number;
  y: number;
  toX: number;
  toY: number;
  /** How it rests on the canvas; undefined while it moves. */
  rests?: Resting | undefined;
}

interface Resting {
  readonly x: number;
  readonly y: number;
  readonly look: string;
}

/** Where the pods of a node go; the empty name: those without one. */
export interface Area {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

const squares = new Map<string, Square>();
/** Places on the canvas of pods that are gone. */
const left: Resting[] = [];
let areas: ReadonlyMap<string, Area> = new Map();
let dead: ReadonlySet<string> = new Set();
let side = 16;
let isMoving = true;
/** Nothing on the canvas of the resting ones counts any more. */
let isStale = true;
let lastMs = 0;

export interface Places {
  readonly areas: ReadonlyMap<string, Area>;
  /** Nodes without power: nobody knows of their pods. */
  readonly dead: ReadonlySet<string>;
  readonly podPixels: number;
}

/** Gives every pod its place. Call it when pods, boxes or sizes changed. */
export function placePods(pods: ReadonlyMap<string, PodView>, places: Places): void {
  if (side !== places.podPixels) isStale = true;
  [areas, dead, side, isMoving] = [places.areas, places.dead, places.podPixels, true];
  for (const id of squares.keys()) if (!pods.has(id)) remove(id);
  const birth = areas.get("");
  for (const [node, residents] of byNode(pods.values())) {
    const area = areas.get(node);
    if (area === undefined) {
      for (const pod of residents) remove(pod.id);
      continue;
    }
    const step = side * 1.2;
    const perLine = Math.max(1, Math.floor((area.width + side * 0.2) / step));
    const seats = seatsFor(residents, node);
    for (const [position, pod] of seats.entries()) {
      const toX = area.x + (position % perLine) * step;
      const toY = area.y + Math.floor(position / perLine) * step;
      const square = squares.get(pod.id);
      // One that is new begins where it waited for a node, if it was seen so early; else at its place.
      const isJustBorn = pod.state === "starting" && birth !== undefined && Date.now() - (pod.times.created ?? 0) < 5_000;
      if (square === undefined)
        squares.set(pod.id, { pod, node, position, toX, toY, x: isJustBorn ? birth.x : toX, y: isJustBorn ? birth.y : toY });
      else Object.assign(square, { pod, node, position, toX, toY });
    }
  }
}

function remove(id: string): void {
  const rests = squares.get(id)?.rests;
  if (rests !== undefined) left.push(rests);
  squares.delete(id);
}

function byNode(pods: Iterable<PodView>): Map<string, PodView[]> {
  const found = new Map<string, PodView[]>();
  for (const pod of pods) {
    const residents = found.get(pod.node);
    if (residents === undefined) found.set(pod.node, [pod]);
    else residents.push(pod);
  }
  return found;
}

/** The pods in the order of their places: who has one keeps it while there is no gap before the end, so that few move when one goes. */
function seatsFor(residents: readonly PodView[], node: string): PodView[] {
  const seats = new Array<PodView | undefined>(residents.length).fill(undefined);
  const standing: PodView[] = [];
  for (const pod of residents) {
    const square = squares.get(pod.id);
    if (square?.node === node && square.position < seats.length && seats[square.position] === undefined) seats[square.position] = pod;
    else standing.push(pod);
  }
  let next = 0;
  return seats.map((pod) => pod ?? (standing[next++] as PodView));
}

/** The pod under a point of the stage. */
export function podAt(x: number, y: number): string | undefined {
  for (const [id, square] of squares) if (x >= square.x && x <= square.x + side && y >= square.y && y <= square.y + side) return id;
  return undefined;
}

/** Draws while something moves; `chosen` is the id of a pod to point out. */
export function drawPods(nowMs: number, chosen: string | undefined, scale: number): void {
  const passedMs = Math.min(100, nowMs - lastMs);
  lastMs = nowMs;
  if (!isMoving) return;
  const [resting, moving] = [penOf("pods", scale), penOf("flights", scale)];
  const isStill = matchMedia("(prefers-reduced-motion: reduce)").matches;
  const part = isStill ? 1 : 1 - restAfterSecond ** (passedMs / 1_000);
  const colours = coloursNow();
  if (isStale) clear(resting);
  else for (const place of left) erase(resting, place);
  left.length = 0;
  clear(moving);
  isMoving = false;
  const arrived: Square[] = [];
  for (const [id, square] of squares) {
    const [dx, dy] = [square.toX - square.x, square.toY - square.y];
    const isThere = Math.abs(dx) + Math.abs(dy) < stillPixels;
    square.x = isThere ? square.toX : square.x + dx * part;
    square.y = isThere ? square.toY : square.y + dy * part;
    if (isStale) square.rests = undefined;
    const { x, y, rests } = square;
    const look = lookOf(square.pod);
    if (id === chosen) pointOut(moving, square, colours);
    if (isThere && rests?.look === look && rests.x === x && rests.y === y) continue;
    if (rests !== undefined) erase(resting, rests);
    square.rests = isThere ? { x, y, look } : undefined;
    if (isThere) arrived.push(square);
    else {
      isMoving = true;
      drawPod(moving, square, colours);
    }
  }
  // Only now: one that left may have been where another came to rest.
  for (const square of arrived) drawPod(resting, square, colours);
  isStale = false;
}

/** For a change that is not of the pods: another theme, another size of the page. */
export function redrawPods(): void {
  isMoving = isStale = true;
}

function penOf(id: string, scale: number): CanvasRenderingContext2D {
  const pen = find<HTMLCanvasElement>(id).getContext("2d") as CanvasRenderingContext2D;
  pen.setTransform(scale, 0, 0, scale, 0, 0);
  return pen;
}

function clear(pen: CanvasRenderingContext2D): void {
  pen.clearRect(0, 0, pen.canvas.width, pen.canvas.height);
}

function erase(pen: CanvasRenderingContext2D, { x, y }: Resting): void {
  const edge = side * 0.1;
  pen.clearRect(x - edge, y - edge, side + 2 * edge, side + 2 * edge);
}

const isBroken = ({ state, trouble }: PodView): boolean => state === "failed" || (trouble !== "" && state !== "waiting");
const lookOf = (pod: PodView): string => `${pod.state} ${isBroken(pod)} ${dead.has(pod.node)}`;

type Colours = Readonly<Record<"good" | "busy" | "warn" | "bad" | "soft", string>>;

function coloursNow(): Colours {
  const style = getComputedStyle(document.documentElement);
  const read = (name: string): string => style.getPropertyValue(`--${name}`);
  return { good: read("good"), busy: read("busy"), warn: read("warn"), bad: read("bad"), soft: read("soft") };
}

/** Filled: it runs. Hollow: not yet, or no more. Round: something is wrong with it. */
function drawPod(pen: CanvasRenderingContext2D, { pod, x, y }: Square, colours: Colours): void {
  const isRound = isBroken(pod);
  const colour = isRound
    ? colours.bad
    : {
        waiting: colours.warn,
        starting: colours.busy,
        running: colours.busy,
        ready: colours.good,
        ending: colours.soft,
        done: colours.soft,
        failed: "",
      }[pod.state];
  pen.fillStyle = pen.strokeStyle = colour;
  pen.lineWidth = Math.max(1, side * 0.13);
  const inset = pen.lineWidth / 2;
  pen.beginPath();
  if (isRound) pen.arc(x + side / 2, y + side / 2, side / 2, 0, 7);
  else pen.roundRect(x + inset, y + inset, side - 2 * inset, side - 2 * inset, side * 0.22);
  pen.globalAlpha = dead.has(pod.node) ? 0.3 : pod.state === "done" || pod.state === "ending" ? 0.55 : 1;
  if (isRound || ["ready", "running", "done"].includes(pod.state)) pen.fill();
  else pen.stroke();
  pen.globalAlpha = 1;
}

function pointOut(pen: CanvasRenderingContext2D, { x, y }: Square, colours: Colours): void {
  pen.strokeStyle = colours.warn;
  pen.lineWidth = 3;
  pen.strokeRect(x - 4, y - 4, side + 8, side + 8);
}
