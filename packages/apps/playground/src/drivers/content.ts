// Reads the examples and the course that the playground embeds.

import { readdirSync, readFileSync } from "node:fs";
import { lenjPath } from "@lenj/base/installation";
import { listUnits } from "@lenj/course/catalog";
import { readCourse } from "@lenj/course/drivers/course-files";
import type { Unit } from "@lenj/course/unit";
import type { Content, PageContent, Texts } from "../session/home.js";

/** They need an image, an ingress proxy or a CSI driver that only a lab has. */
const labOnly = /^(database|gateway|ingress|volume-snapshot)/;
/** Only the worker needs these parts of a unit, and its line numbers. It parses the text itself. */
const unshown = /^(setup|cleanup|checks|alternatives|wrongRepairs)$/;
/** Only the course's own test runs these. */
const testedAnswers = /^<details><summary>(Alternative solution|Wrong repair)<\/summary>$.*?^<\/details>\s*/gms;

export function readContent(): Content {
  const paths = ["examples/", "examples/experiments/"].flatMap((directory) =>
    readdirSync(lenjPath(directory))
      .filter((name) => name.endsWith(".yaml") && !labOnly.test(name))
      .sort()
      .map((name) => directory + name),
  );
  const examples = Object.fromEntries(paths.map((path) => [path, readFileSync(lenjPath(path), "utf8").replaceAll("\r\n", "\n")]));
  return { examples, course: courseFiles(".md") };
}

export function readPageContent(): PageContent {
  const { examples, course } = readContent();
  const shown = (key: string, value: unknown): unknown => (key === "line" ? undefined : unshown.test(key) ? [] : value);
  const units = JSON.parse(JSON.stringify(listUnits(course).map(previewOf), shown)) as Unit[];
  const files = units.map((unit) => ({ path: unit.path, text: (course[unit.path] ?? "").replace(testedAnswers, ""), unit }));
  return { examples, files, diagrams: courseFiles(".svg"), manual: readFileSync(lenjPath("docs/how-to/playground.md"), "utf8") };
}

/** Before its start, the page shows only the introduction of an incident. It shows a task from `blocks`, and only counts `tasks`. */
function previewOf(unit: Unit): Unit {
  const tasks = unit.tasks.map((task) => ({ ...task, title: "", hints: [], solution: [], explanation: [] }));
  return { ...unit, tasks, blocks: unit.kind === "incident" ? unit.blocks.slice(0, 1) : unit.blocks };
}

function courseFiles(extension: string): Texts {
  return Object.fromEntries(Object.entries(readCourse()).filter(([path]) => path.endsWith(extension)));
}
