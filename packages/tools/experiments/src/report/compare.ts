// Two runs side by side. Pure.
import { describeFault } from "@lenj/faults";
import { type Measurement, seconds } from "../judge/findings.js";
import type { Outcome } from "./report.js";

/** Of a pod that has another name in each run. */
const generatedSuffix = /-[bcdfghjklmnpqrstvwxz24-9]{5}(?=[, ]|$)/g;

/** Rows of a label and a cell for each run: the verdict, every measurement, and the faults and steps that differ. */
export function compareRuns(outcomes: readonly Outcome[]): string[][] {
  const measurements = outcomes.map(({ verdict, experiment: { namespace } }) =>
    verdict.measurements.map(
      (one) => [`${namespace === undefined ? one.subject : one.subject.replace(` ${namespace}/`, " ")}: ${one.name}`, cellOf(one)] as const,
    ),
  );
  const events = outcomes.map(({ record: { faults = [], steps = [] } }) => [
    ...faults.map(({ atMs, name }) => [`fault at ${seconds(atMs)}`, name.replace(generatedSuffix, "-*")] as const),
    ...steps.map(({ name, fromMs, untilMs }) => [`step ${name}`, `took ${seconds(untilMs - fromMs)}`] as const),
  ]);
  const effects = outcomes.map(({ record: { faults = [] } }) =>
    faults.flatMap(({ atMs, observed = [] }) =>
      observed.map(({ fault }) => [`effect at ${seconds(atMs)}`, describeFault(fault, () => "").replace(generatedSuffix, "-*")] as const),
    ),
  );
  const differs = ([, ...cells]: readonly string[]): boolean => new Set(cells).size > 1;
  return [
    ["experiment", ...outcomes.map(({ experiment }) => experiment.name)],
    ["seed", ...outcomes.map(({ record }) => String(record.seed))],
    ["verdict", ...outcomes.map(({ verdict }) => verdict.result)],
    ...align(measurements),
    ["faults injected", ...outcomes.map(({ record }) => String(record.faultsInjected))],
    ...align(events).filter(differs),
    ...align(effects).filter((row) => differs(row) && !row.includes("-")),
  ];
}

const cellOf = ({ measured, isMet }: Measurement): string => (isMet === false ? `${measured} BROKEN` : measured);

function align(columns: readonly (readonly (readonly [string, string])[])[]): string[][] {
  const labels = new Set(columns.flat().map(([label]) => label));
  return [...labels].map((label) => [
    label,
    ...columns.map((cells) => cells.flatMap(([one, text]) => (one === label ? [text] : [])).join("; ") || "-"),
  ]);
}
