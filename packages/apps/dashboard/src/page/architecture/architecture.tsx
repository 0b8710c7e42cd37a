// The live picture of the lab: its processes, nodes and traffic, with a panel of actions and the timeline.
import { useState } from "preact/hooks";
import { useCluster, useShortcuts } from "../app/hooks.js";
import { route } from "../app/router.js";
import { Loading } from "../ui/sources.js";
import { ProcessCard, StoreCard } from "./control-plane.js";
import { NodeCards } from "./nodes.js";
import { Panel } from "./panel.js";
import { Selection } from "./selection.js";
import { Timeline } from "./timeline.js";
import { Wires } from "./wires.js";

const podLegend = { good: "Ready", busy: "starting", warn: "not Ready", bad: "failing", muted: "terminating or done" };
const directions: Readonly<Record<string, readonly [number, number]>> = {
  ArrowLeft: [-1, 0],
  ArrowRight: [1, 0],
  ArrowUp: [0, -1],
  ArrowDown: [0, 1],
};

export function Architecture() {
  const [selection] = useState(() => new Selection());
  useShortcuts((event) => {
    const element = event.target as Element;
    if (route.value.params["object"] || !(element.matches("body, main") || element.closest(".architecture, .sidebar"))) return;
    const direction = directions[event.key];
    if (event.key === "Escape") selection.choose({});
    else if (/^[1-9]$/.test(event.key)) document.querySelectorAll<HTMLElement>("#panel .action")[Number(event.key) - 1]?.click();
    else if (direction !== undefined && !element.closest("#story")) {
      event.preventDefault();
      moveFocus(direction);
    }
  });
  return (
    <div class="architecture">
      <section class="stage-frame" aria-label="Architecture">
        <Stage selection={selection} />
      </section>
      <Panel selection={selection} />
      <Timeline />
    </div>
  );
}

function Stage({ selection }: { selection: Selection }) {
  const status = useCluster().status.value;
  if (status === undefined) return <Loading />;
  const stores = status.processes.filter(({ kind }) => kind === "store");
  const newest = Math.max(0, ...stores.map(({ store }) => store?.commit ?? 0));
  const others = status.processes.filter(({ kind, name }) => kind !== "store" && !name.includes("/"));
  const columnOf = (kind: string): number =>
    ["scheduler", "controller-manager"].includes(kind) ? 0 : ["apiserver", "balancer"].includes(kind) ? 1 : 2;
  return (
    <div class="stage">
      <div class="stores">
        {stores.map((process) => (
          <StoreCard key={process.name} process={process} newest={newest} selection={selection} />
        ))}
      </div>
      <div class="control-plane">
        {[0, 1, 2].map((column) => (
          <div key={column}>
            {others
              .filter(({ kind }) => columnOf(kind) === column)
              .map((process) => (
                <ProcessCard
                  key={process.name}
                  process={process}
                  selection={selection}
                  hasQueue={process === others.find(({ kind }) => kind === "scheduler")}
                />
              ))}
          </div>
        ))}
      </div>
      <NodeCards status={status} selection={selection} />
      <p class="stage-legend">
        {Object.entries(podLegend).map(([tone, text]) => (
          <span key={tone}>
            <i class="pod-mark" data-tone={tone} />
            {text}
          </span>
        ))}
        {["Raft", "etcd API", "Kubernetes API", "pods"].map((speaks) => (
          <span key={speaks}>
            <i data-speaks={speaks} />
            {speaks}
          </span>
        ))}
      </p>
      <Wires status={status} selection={selection} />
    </div>
  );
}

/** To the nearest card in that direction. */
function moveFocus([dx, dy]: readonly [number, number]): void {
  const cards = [...document.querySelectorAll<HTMLElement>("[data-host]")].map((card) => {
    const { x, y, width, height } = card.getBoundingClientRect();
    return { card, x: x + width / 2, y: y + height / 2 };
  });
  const from = cards.find(({ card }) => card.contains(document.activeElement));
  const ahead = cards.flatMap(({ card, x, y }) => {
    if (from === undefined) return { card, distance: 0 };
    const along = (x - from.x) * dx + (y - from.y) * dy;
    return along > 5 ? { card, distance: along + 3 * Math.abs((x - from.x) * dy + (y - from.y) * dx) } : [];
  });
  ahead
    .sort((a, b) => a.distance - b.distance)[0]
    ?.card.querySelector("button")
    ?.focus();
}
