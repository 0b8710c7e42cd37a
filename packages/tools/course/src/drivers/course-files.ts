// Reads docs/course, which has the same relative place in a checkout and in the installed package.

import { readdirSync, readFileSync } from "node:fs";
import { lenjPath } from "@lenj/base/installation";
import type { CourseFiles } from "../unit.js";

export function readCourse(): CourseFiles {
  const directory = lenjPath("docs/course");
  const paths = readdirSync(directory, { recursive: true, encoding: "utf8" })
    .filter((path) => /\.(md|svg)$/.test(path))
    .map((path) => path.replaceAll("\\", "/"));
  return Object.fromEntries(paths.sort().map((path) => [path, readFileSync(`${directory}/${path}`, "utf8")]));
}
