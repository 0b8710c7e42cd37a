// Reads the examples and the course that the playground embeds.

import { readdirSync, readFileSync } from "node:fs";
import { lenjPath } from "@lenj/base/installation";
import { listUnits } from "@lenj/course/catalog";
import { readCourse } from "@lenj/course/drivers/course-files";
import type { Content, PageContent, Texts } from "../session/home.js";

/** They need an image, an ingress proxy or a CSI driver that only a lab has. */
const labOnly = /^(database|gateway|ingress|volume-snapshot)/;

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
  const units = listUnits(course).map((unit) => ({ ...unit, setup: [], cleanup: [] }));
  const files = Object.entries(course)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([path, text]) => ({ path, text, unit: units.find((unit) => unit.path === path) }));
  return { examples, files, diagrams: courseFiles(".svg") };
}

function courseFiles(extension: string): Texts {
  return Object.fromEntries(Object.entries(readCourse()).filter(([path]) => path.endsWith(extension)));
}
