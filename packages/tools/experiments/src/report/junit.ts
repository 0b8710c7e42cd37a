// An experiment's outcome for CI systems. Pure.
import { coded } from "@lenj/base";
import { nameOfCheck } from "../judge/findings.js";
import { escapeXML, formatFigures, formatViolation, type Outcome } from "./report.js";

/** One test case for the preconditions, and one for each bound and check. An undecided one is an error, because a skipped test is green. */
export function formatJUnit({ experiment, record, verdict }: Outcome): string {
  const bounded = verdict.measurements.filter(({ expected }) => expected !== undefined);
  const cases = [undefined, ...bounded].map((measurement) => {
    const check = measurement && nameOfCheck(measurement);
    const violations = verdict.violations.filter((violation) => violation.check === check);
    const reasons = verdict.reasons.filter((reason) => reason.check === check).map(({ code, text }) => coded(code, text));
    const figure = `expected ${measurement?.expected}, measured ${measurement?.measured}`;
    const isUndecided = measurement === undefined ? reasons.length > 0 : measurement.isMet === undefined;
    const details = [
      measurement?.isMet === false && element("failure", violations[0]?.text ?? figure, violations.flatMap(formatViolation)),
      isUndecided && element('error type="INCONCLUSIVE"', reasons[0] ?? figure, reasons),
      `<system-out>${escapeXML(measurement === undefined ? formatFigures(verdict).join("\n") : figure)}</system-out>`,
    ];
    return { name: `${experiment.name}: ${check ?? "preconditions"}`, isUndecided, details: details.filter((detail) => detail !== false) };
  });
  const counts = [
    `tests="${cases.length}"`,
    `failures="${bounded.filter(({ isMet }) => isMet === false).length}"`,
    `errors="${cases.filter(({ isUndecided }) => isUndecided).length}"`,
  ];
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<testsuite name="${escapeXML(experiment.name)}" ${counts.join(" ")} time="${(record.endedMs / 1_000).toFixed(3)}" timestamp="${record.startedAt}">`,
    ...cases.flatMap(({ name, details }) => [
      `  <testcase classname="lenj.experiment" name="${escapeXML(name)}">`,
      ...details.map((detail) => `    ${detail}`),
      "  </testcase>",
    ]),
    "</testsuite>",
    "",
  ].join("\n");
}

const element = (tag: string, message: string, lines: readonly string[]): string =>
  `<${tag} message="${escapeXML(message)}">${escapeXML(lines.join("\n"))}</${tag.split(" ")[0]}>`;
