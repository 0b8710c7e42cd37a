// A counter with one label that is counted in a map, and handed over when it is read: the library's own takes as long as an answer.
import { Counter, type Registry } from "prom-client";

/** Returns what counts one for a value of the label. */
export function createTally(metrics: Registry, name: string, label: string, help: string): (value: string) => void {
  const counts = new Map<string, number>();
  const counter: Counter = new Counter({
    name,
    help,
    labelNames: [label],
    registers: [metrics],
    collect: () => {
      for (const [value, count] of counts) counter.inc({ [label]: value }, count);
      counts.clear();
    },
  });
  return (value) => void counts.set(value, (counts.get(value) ?? 0) + 1);
}
