import type { Anomaly } from "../finding.js";
import { formatOperation } from "../history.js";

/** The lines of a picture of the anomaly's cycle, if it has one. */
export const drawCycle = ({ cycle = [] }: Anomaly): string[] =>
  cycle.flatMap(({ operation, type, text }, at) => [
    `${at === 0 ? "┌─▶" : "│  "} line ${operation.invoked}: ${formatOperation(operation)}`,
    `${at === cycle.length - 1 ? "└────" : "│   ▼"} ${type}: ${text}`,
  ]);

/** The first of those with the shortest cycle. `anomalies` is not empty. */
export const simplestOf = (anomalies: readonly Anomaly[]): Anomaly =>
  anomalies.reduce((one, other) => ((other.cycle?.length ?? 0) < (one.cycle?.length ?? 0) ? other : one));
