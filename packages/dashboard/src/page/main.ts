// The dashboard's page: gets messages, keeps the world, shows it.
import type { DashboardMessage } from "../model/messages.js";
import { wiresOf } from "../model/wires.js";
import { World } from "../model/world.js";
import { showControlPlane } from "./cards.js";
import { find, setAttribute, setText } from "./dom.js";
import { showNodes } from "./nodes.js";
import { Panel, showHealth } from "./panel.js";
import { drawPods, placePods, podAt, redrawPods } from "./pods.js";
import { showStory } from "./story.js";
import { drawWires, layWires } from "./wires.js";

const frameMs = 33;
const world = new World();
const panel = new Panel(world, () => showSoon());
const arrived: DashboardMessage[] = [];
let isDue = true;
let lastMs = 0;

/** However much arrives, the page is brought up to date once a frame. */
function showSoon(): void {
  isDue = true;
}

function show(): void {
  isDue = false;
  const messages = arrived.splice(0);
  for (const message of messages) world.apply(message);
  const status = world.look?.status;
  showHealth(world);
  if (status !== undefined) showControlPlane(status);
  const podPixels = showNodes(world);
  if (messages.some(({ type }) => type === "story")) showStory(world.happenings);
  panel.show();
  for (const card of document.querySelectorAll<HTMLElement>("[data-thing]")) {
    const name = card.dataset["thing"] ?? "";
    setAttribute(card, "aria-pressed", String(name === panel.thing));
    setAttribute(card, "data-lit", panel.lights.has(name) ? "" : undefined);
  }
  // From here on the page is only read.
  const boxes = measure("[data-thing]", (card) => card.dataset["thing"] ?? "");
  const rooms = measure(".room", (room) => (room.classList.contains("waiting") ? "" : (room.parentElement?.dataset["thing"] ?? "")));
  if (status !== undefined) layWires(wiresOf(status, world.look?.rates ?? []), boxes, panel.thing, panel.lights);
  const dead = new Set(status?.nodes.filter(({ power }) => power === "off").map(({ name }) => name));
  placePods(world.pods, { areas: rooms, dead, podPixels });
}

/** Where elements are on the stage. */
function measure(selector: string, nameOf: (found: HTMLElement) => string): Map<string, DOMRect> {
  const stage = find("stage");
  const origin = stage.getBoundingClientRect();
  return new Map(
    [...stage.querySelectorAll<HTMLElement>(selector)].map((found) => {
      const { x, y, width, height } = found.getBoundingClientRect();
      return [nameOf(found), new DOMRect(x - origin.x + stage.scrollLeft, y - origin.y + stage.scrollTop, width, height)];
    }),
  );
}

/** For as long as the page is open. */
function onFrame(nowMs: number): void {
  requestAnimationFrame(onFrame);
  if (nowMs - lastMs < frameMs) return;
  lastMs = nowMs;
  if (isDue) {
    show();
    sizeCanvases();
  }
  drawWires(nowMs, devicePixelRatio);
  drawPods(nowMs, panel.pod, devicePixelRatio);
}

function sizeCanvases(): void {
  const stage = find("stage");
  const [width, height] = [stage.clientWidth, Math.max(stage.clientHeight, find("legend").offsetTop + find("legend").offsetHeight)];
  for (const canvas of ["wires", "pods", "flights"].map((id) => find<HTMLCanvasElement>(id))) {
    const [across, down] = [Math.round(width * devicePixelRatio), Math.round(height * devicePixelRatio)];
    if (canvas.width === across && canvas.height === down) continue;
    [canvas.width, canvas.height] = [across, down];
    Object.assign(canvas.style, { width: `${width}px`, height: `${height}px` });
    redrawPods();
  }
}

function listen(): void {
  const messages = new EventSource("messages");
  messages.onopen = () => {
    arrived.length = 0;
    world.clear();
  };
  messages.onmessage = ({ data }) => {
    arrived.push(JSON.parse(data as string) as DashboardMessage);
    showSoon();
  };
  messages.onerror = () => {
    setAttribute(find("health"), "data-is", "unwell");
    setText(find("health"), "The dashboard has stopped. Restart it with `lenj dashboard`");
  };
}

/** The nearest card in the direction of an arrow key. */
function moveFocus(key: string): void {
  const directions: Readonly<Record<string, readonly [number, number]>> = {
    ArrowLeft: [-1, 0],
    ArrowRight: [1, 0],
    ArrowUp: [0, -1],
    ArrowDown: [0, 1],
  };
  const [dx, dy] = directions[key] ?? [0, 0];
  const cards = [...document.querySelectorAll<HTMLElement>("[data-thing]")];
  const centre = (card: Element): [number, number] => {
    const { x, y, width, height } = card.getBoundingClientRect();
    return [x + width / 2, y + height / 2];
  };
  const current = cards.find((card) => card === document.activeElement);
  if (current === undefined) {
    cards[0]?.focus();
    return;
  }
  const [x, y] = centre(current);
  const distances = cards.flatMap((card) => {
    const [right, down] = [centre(card)[0] - x, centre(card)[1] - y];
    const ahead = right * dx + down * dy;
    const aside = Math.abs(right * dy) + Math.abs(down * dx);
    return card !== current && ahead > 5 ? [{ card, distance: ahead + 3 * aside }] : [];
  });
  distances.sort((a, b) => a.distance - b.distance)[0]?.card.focus();
}

function changeTheme(): void {
  const theme = document.documentElement.dataset["theme"] === "light" ? "dark" : "light";
  document.documentElement.dataset["theme"] = theme;
  localStorage.setItem("theme", theme);
  redrawPods();
}

document.documentElement.dataset["theme"] = localStorage.getItem("theme") ?? "dark";
find("theme").addEventListener("click", changeTheme);
find("stage").addEventListener("click", ({ target, clientX, clientY, detail }) => {
  const { x, y } = find("stage").getBoundingClientRect();
  // Keys click, too, but at no place.
  const pod = detail === 0 ? undefined : podAt(clientX - x + find("stage").scrollLeft, clientY - y + find("stage").scrollTop);
  const thing = (target as HTMLElement).closest<HTMLElement>("[data-thing]")?.dataset["thing"];
  panel.choose(pod !== undefined ? { pod } : thing !== undefined ? { thing } : undefined);
});
document.addEventListener("keydown", (event) => {
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.key.startsWith("Arrow")) {
    event.preventDefault();
    moveFocus(event.key);
  } else if (event.key === "Escape") panel.choose(undefined);
  else if (event.key === "t") changeTheme();
  else if (/^[1-9]$/.test(event.key)) panel.press(Number(event.key));
});
new ResizeObserver(showSoon).observe(find("stage"));
listen();
requestAnimationFrame(onFrame);
