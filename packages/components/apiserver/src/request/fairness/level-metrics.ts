// How the priority levels are doing, under upstream's names; read off them at each scrape.
import { Counter, Gauge, type Registry } from "@lenj/component-base/metrics";
import type { PriorityLevel } from "./priority-level.js";

const series: readonly (readonly [name: string, help: string, read: (level: PriorityLevel) => number])[] = [
  ["nominal_limit_seats", "Nominal number of seats of a priority level.", ({ limits }) => limits.seats ?? 0],
  ["current_executing_requests", "Requests that are executing.", ({ inUse }) => inUse],
  ["current_inqueue_requests", "Requests that are queued.", ({ waitingCount }) => waitingCount],
];

export function showLevels(registry: Registry, levels: ReadonlyMap<string, PriorityLevel>): void {
  for (const [name, help, read] of series)
    new Gauge({
      name: `apiserver_flowcontrol_${name}`,
      help,
      labelNames: ["priority_level"],
      registers: [registry],
      collect() {
        this.reset();
        for (const [label, level] of levels) this.set({ priority_level: label }, read(level));
      },
    });
}

export const countRejections = (registry: Registry): Counter<"flow_schema" | "priority_level" | "reason"> =>
  new Counter({
    name: "apiserver_flowcontrol_rejected_requests_total",
    help: "Requests that priority and fairness has rejected.",
    labelNames: ["flow_schema", "priority_level", "reason"],
    registers: [registry],
  });
