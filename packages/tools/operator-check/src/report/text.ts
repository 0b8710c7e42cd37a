// A report for the terminal. Pure.
import { coded, plural } from "@lenj/base";
import type { StoryEntry, Symptom } from "../result.js";
import { describeCoverage, describeStep, describeVerdict, listsOf, type Report, type ReportedFinding, tally } from "./report.js";

/** Longer lists and log lines are cut. The HTML and JSON reports have them whole. */
const itemsMax = 6;
const storyLineLengthMax = 200;

/** With `isWhole`, the lists of what was not checked are complete. */
export function formatText(report: Report, isWhole: boolean = false): string {
  const findings = report.findings.map((finding, index) =>
    finding.known
      ? printable([`In the baseline: ${finding.title} (${finding.fingerprint})`])
      : `${printable([`Finding ${index + 1}: ${codedTitle(finding, cut(finding.title))}`])}\n${formatFinding(report, finding)}`,
  );
  return `${[
    printable([`Lenj operator check of ${report.file}`]),
    ...findings,
    ...listsOf(report).map(([title, items, isRoutine]) =>
      isRoutine && !isWhole
        ? `${title}: ${items.length} (see --report)`
        : printable([`${title}:`, ...(isWhole ? items : firstOf(items, (item) => [item])).map(indent)]),
    ),
    printable(describeCoverage(report)),
    `${report.verdict.toUpperCase()}: ${describeVerdict(report)}`,
  ].join("\n\n")}\n`;
}

export function formatFinding(report: Report, finding: ReportedFinding): string {
  const { plan, otherPlans, furtherResults = [], story, symptoms, remedy, replay } = finding;
  const sections = {
    Step: [describeStep(report, finding)],
    Fault: [plan.description],
    Story: formatStory(story),
    Result: firstOf(symptoms, formatSymptom),
    Also: otherPlans.length === 0 ? [] : [`${plural(otherPlans.length, "more plan")}: ${tally(otherPlans.map(({ kind }) => kind))}`],
    Further: firstOf(furtherResults, (result) => [`With ${result.plan.id}:`, ...firstOf(result.symptoms, formatSymptom).map(indent)]),
    Remedy: remedy.split(/(?<=\.) /),
    Replay: [replay],
  };
  return printable(
    Object.entries(sections).flatMap(([label, lines]) => lines.map((line, index) => indent((index === 0 ? label : "").padEnd(8) + line))),
  );
}

/** Of a long log, only errors and the lines that lead to a write or an exit remain. */
function formatStory(story: readonly StoryEntry[]): string[] {
  const isLong = story.filter(({ type }) => type === "log").length > itemsMax;
  return story
    .map(({ type, text }, index) => {
      const isTelling = /error|panic|fail|cannot/i.test(text) || /^(write|process)$/.test(story[index + 1]?.type ?? "");
      return type === "gap" || (type === "log" && isLong && !isTelling) ? "..." : type.padEnd(8) + cut(text);
    })
    .filter((line, index, lines) => line !== "..." || lines[index - 1] !== line);
}

export const codedTitle = ({ symptoms: [first] }: ReportedFinding, title: string): string => (first ? coded(first.oracle, title) : title);

const formatSymptom = ({ oracle, message, fields }: Symptom): string[] => [
  coded(oracle, message),
  ...firstOf(fields, ({ path, expected = "not set", actual = "not set" }) => [`${path}: ${cut(actual)} (expected: ${cut(expected)})`]).map(
    indent,
  ),
];

const firstOf = <T>(items: readonly T[], format: (item: T) => string[]): string[] => [
  ...items.slice(0, itemsMax).flatMap(format),
  ...(items.length > itemsMax ? [`and ${items.length - itemsMax} more (see --report)`] : []),
];

const indent = (line: string): string => `  ${line}`;
const cut = (text: string): string => (text.length > storyLineLengthMax ? `${text.slice(0, storyLineLengthMax)}...` : text);

export const withoutColors = (text: string): string => text.replace(/\x1b\[[\d;]*m/g, "");

/** An operator's log must not control the terminal. */
const printable = (lines: readonly string[]): string => lines.map((line) => withoutColors(line).replace(/\p{Cc}/gu, " ")).join("\n");
