// The units that come with Lenj.
import { parseUnit } from "./file/parse-unit.js";
import type { CourseFiles, Unit, UnitFile } from "./unit.js";

/** Lessons, then incidents. */
export function listUnitFiles(course: CourseFiles): UnitFile[] {
  return Object.keys(course)
    .filter((path) => /^(\d\d-|incidents\/)[a-z\d-]+\.md$/.test(path))
    .sort()
    .map((path) => ({ path, text: course[path] as string }));
}

/** With the values of seed 1. */
export const listUnits = (course: CourseFiles): Unit[] => listUnitFiles(course).map((file) => parseUnit(file, 1));
