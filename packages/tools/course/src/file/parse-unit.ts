// From the text of a file to a lesson or an incident.
import { suggest } from "@lenj/lab";
import { type Block, type Details, type Task, type Unit, type UnitFile, unitNameOf } from "../unit.js";
import { splitBlocks, UnitError } from "./blocks.js";
import { readChecks } from "./read-checks.js";
import { chooseValues, fillValues } from "./values.js";

const textLengthMax = 2 ** 20;
const unitSections = ["Values", "Setup", "Cleanup"];
const taskSections = ["Hint", "Solution", "Check", "Explanation", "Alternative solution", "Wrong repair"];
const taskHeading = /^(Exercise|Symptom)\b/;

const namespaceOf = (path: string): string => `learn-${unitNameOf(path)}`;

/** Replaces each placeholder by the value that the seed chooses. */
export function fillUnit({ path, text }: UnitFile, seed: number): UnitFile {
  const template = { path, text: text.replace(/^\ufeff/, "").replace(/\r\n?/g, "\n") };
  const values = sectionsOf(splitBlocks(template), "Values").flatMap((section) => chooseValues(template, section, seed));
  return fillValues(template, new Map([...values, ["namespace", namespaceOf(path)]]));
}

/** Throws Error with a message that begins with FILE:LINE. */
export function parseUnit({ path, text }: UnitFile, seed: number): Unit {
  const name = unitNameOf(path);
  if (!/^[a-z\d]([a-z\d-]{0,48}[a-z\d])?$/.test(name))
    throw new UnitError({ path }, 1, "the file's name must be up to 50 lowercase letters, digits and dashes, followed by .md");
  if (text.length > textLengthMax) throw new UnitError({ path }, 1, "the file is larger than 1 MiB");
  const file = fillUnit({ path, text }, seed);
  const all = splitBlocks(file);
  const [first] = all;
  if (first?.type !== "prose" || !first.markdown.startsWith("# ")) throw new UnitError(file, 1, 'the file must begin with "# TITLE"');
  const blocks = gatherTasks(file, all);
  const tasks = blocks.filter((block) => block.type === "task");
  if (tasks.length === 0) throw new UnitError(file, 1, 'the file needs a heading that begins with "Exercise" or "Symptom"');
  const unit: Unit = {
    path,
    name,
    namespace: namespaceOf(path),
    kind: tasks.some(({ title }) => title.startsWith("Symptom")) ? "incident" : "lesson",
    title: headingOf(first) ?? name,
    isLabOnly: first.isLabOnly,
    blocks,
    tasks,
    setup: contentOf(all, "Setup"),
    cleanup: contentOf(all, "Cleanup"),
  };
  if (unit.kind === "incident") validateIncident(unit);
  return unit;
}

const headingOf = (block?: Block): string | undefined => (block?.type === "prose" ? /^#+ +(.*)/.exec(block.markdown)?.[1] : undefined);

const sectionsOf = (blocks: readonly Block[], ...summaries: string[]): Details[] =>
  blocks.filter((block) => block.type === "details").filter(({ summary }) => summaries.includes(summary));

const contentOf = (blocks: readonly Block[], summary: string): Block[] => sectionsOf(blocks, summary).flatMap((section) => section.blocks);

/** Replaces the hints, solution and check below each task's heading by one block. */
function gatherTasks(file: UnitFile, all: readonly Block[]): Block[] {
  const groups: Block[][] = [];
  for (const block of all) {
    if (headingOf(block) !== undefined) groups.push([]);
    groups.at(-1)?.push(block);
  }
  const known = [...unitSections, ...taskSections];
  let number = 0;
  return groups.flatMap((group) => {
    const visible = group.filter((block) => block.type !== "details" || !known.includes(block.summary));
    for (const { summary, line } of visible.filter((block) => block.type === "details")) {
      const suggestion = suggest(summary, known);
      if (suggestion !== "") throw new UnitError(file, line, `unknown section "${summary}".${suggestion}`);
    }
    if (taskHeading.test(headingOf(group[0]) ?? "")) return [...visible, readTask(file, group, ++number)];
    const [stray] = sectionsOf(group, ...taskSections);
    if (stray === undefined) return visible;
    throw new UnitError(file, stray.line, `${stray.summary} must be below a heading that begins with "Exercise" or "Symptom"`);
  });
}

function readTask(file: UnitFile, group: readonly Block[], number: number): Task {
  const { line, isLabOnly } = group[0] as Block;
  const title = headingOf(group[0]) ?? "";
  const missing = ["Solution", "Check"].find((summary) => sectionsOf(group, summary).length === 0);
  if (missing !== undefined) throw new UnitError(file, line, `"${title}" needs a <details><summary>${missing}</summary> section`);
  for (const section of sectionsOf(group, "Solution", "Alternative solution", "Wrong repair"))
    if (!section.blocks.some(({ type }) => type === "script"))
      throw new UnitError(file, section.line, `${section.summary} needs an sh block`);
  return {
    type: "task",
    line,
    isLabOnly,
    number,
    title,
    checks: sectionsOf(group, "Check").flatMap((section) => readChecks(file, section)),
    hints: sectionsOf(group, "Hint").map(({ blocks }) => blocks),
    solution: contentOf(group, "Solution"),
    explanation: contentOf(group, "Explanation"),
    alternatives: sectionsOf(group, "Alternative solution"),
    wrongRepairs: sectionsOf(group, "Wrong repair"),
  };
}

function validateIncident(unit: Unit): void {
  const [task, second] = unit.tasks as [Task, Task?];
  if (second !== undefined) throw new UnitError(unit, second.line, "an incident has one Symptom and no exercises");
  if (unit.setup.length === 0) throw new UnitError(unit, task.line, "an incident needs a Setup section");
  if (task.explanation.length === 0) throw new UnitError(unit, task.line, "an incident needs an Explanation section");
  if (!task.checks.some(({ type }) => type === "workload"))
    throw new UnitError(unit, task.line, 'an incident needs a "workload" check, so that deleting the workload is not a repair');
}
