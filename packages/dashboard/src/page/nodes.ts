// Nodes as boxes, with room for their pods (pods.ts draws these).
import type { ProcessStatus } from "@lenj/lab/api/control";
import { fitNodes } from "../model/fit.js";
import type { World } from "../model/world.js";
import { element, find, keep, setAttribute, setText } from "./dom.js";

/** From here on boxes are small, and names with them. */
const denseFrom = 16;
/** So many nodes have room to name their agents. */
const agentsMax = 8;

interface NodeState {
  readonly name: string;
  readonly text: string;
  readonly is: string | undefined;
}

/** Draws the boxes; cheap while nothing changed. Returns the size of a pod in pixels. */
export function showNodes(world: World): number {
  const { look } = world;
  const states = statesOf(world);
  const counts = new Map<string, number>();
  for (const { node } of world.pods.values()) counts.set(node, (counts.get(node) ?? 0) + 1);
  counts.delete("");
  const grid = find("nodes");
  const boxes = keep(grid, states, ({ name }) => name, makeNode);
  for (const { name, text, is } of states) {
    const box = boxes.get(name) as HTMLElement;
    setAttribute(box, "data-is", is);
    setAttribute(box, "aria-label", `${name}, ${text}, ${counts.get(name) ?? 0} pods`);
    setText(box.querySelector(".state") as Node, text);
    showAgents(box.lastElementChild as HTMLElement, states.length > agentsMax ? [] : (look?.status?.processes ?? []), name);
  }
  return fit(grid, states.length, Math.max(1, ...counts.values()));
}

function statesOf({ look, nodes }: World): NodeState[] {
  const machines = look?.status?.nodes ?? [];
  const powers = new Map(machines.map((node) => [node.name, node.power]));
  // While the api-server does not answer a page may know the machines only.
  const known =
    nodes.length > 0 ? nodes : machines.map(({ name, ready }) => ({ name, isReady: ready, isCordoned: false, isPretend: false }));
  return known.map(({ name, isReady, isCordoned, isPretend }) => {
    const isOff = powers.get(name) === "off";
    const text = isOff ? "off" : !isReady ? "not Ready" : isCordoned ? "cordoned" : isPretend ? "pretends" : "Ready";
    return { name, text, is: isOff ? "down" : isReady ? undefined : "unwell" };
  });
}

const makeNode = ({ name }: NodeState): HTMLElement =>
  element(
    "button",
    { class: "card node", type: "button", "data-thing": name, "aria-pressed": "false" },
    element("span", { class: "name" }, element("span", {}, name), element("span", { class: "state" })),
    element("span", { class: "room" }),
    element("span", { class: "agents" }),
  );

/** The processes that make a node: kubelet, runtime, proxy. */
function showAgents(row: HTMLElement, processes: readonly ProcessStatus[], node: string): void {
  const agents = processes.filter(({ name }) => name.startsWith(`${node}/`));
  const shown = keep(
    row,
    agents,
    ({ name }) => name,
    ({ name }) => element("span", {}, name.split("/")[1] ?? ""),
  );
  for (const { name, state } of agents) setAttribute(shown.get(name) as HTMLElement, "data-is", state === "running" ? undefined : "down");
}

let fitted = { key: "", pod: 16 };

/** Boxes and squares as large as there is room for. The page is measured only when something that counts has changed. */
function fit(grid: HTMLElement, nodes: number, fullest: number): number {
  // One pod more or less does not make everything move.
  const pods = Math.ceil((fullest * 1.05) / 4) * 4;
  const key = [nodes, pods, innerWidth, innerHeight].join();
  if (key === fitted.key || nodes === 0) return fitted.pod;
  const isDense = nodes > denseFrom;
  setAttribute(grid, "data-dense", isDense ? "" : undefined);
  const title = Number.parseFloat(getComputedStyle(document.documentElement).fontSize) * (isDense ? 0.95 : 1.5);
  const height = find("stage").clientHeight - grid.offsetTop - find("legend").offsetHeight * 2.5;
  const { columns, pod, lines } = fitNodes({ width: grid.clientWidth, height, nodes, pods, title });
  grid.style.gridTemplateColumns = `repeat(${columns}, minmax(0, 1fr))`;
  grid.style.setProperty("--room", `${Math.ceil(lines * pod * 1.2)}px`);
  fitted = { key, pod };
  return pod;
}
