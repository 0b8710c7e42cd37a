// The units that come with Lenj.
import { parseUnit } from "./file/parse-unit.js";
import { type CourseFiles, type Unit, type UnitFile, unitNameOf } from "./unit.js";

/** Lessons, then incidents. */
export function listUnitFiles(course: CourseFiles): UnitFile[] {
  return Object.keys(course)
    .filter((path) => /^(\d\d-|incidents\/)[a-z\d-]+\.md$/.test(path))
    .sort()
    .map((path) => ({ path, text: course[path] as string }));
}

/** By its name, or a lesson by its number. */
export function findUnitFile(course: CourseFiles, name: string): UnitFile | undefined {
  const files = listUnitFiles(course);
  return (
    files.find(({ path }) => unitNameOf(path) === unitNameOf(name)) ??
    files.find(({ path }) => path.startsWith(`${name.padStart(2, "0")}-`))
  );
}

/** With the values of seed 1. */
export const listUnits = (course: CourseFiles): Unit[] => listUnitFiles(course).map((file) => parseUnit(file, 1));
