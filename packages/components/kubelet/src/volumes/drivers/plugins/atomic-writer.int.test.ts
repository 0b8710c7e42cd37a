import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { writeAtomically } from "./atomic-writer.js";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(`${tmpdir()}/lenj-volume-`);
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

it("keeps the directory of a sub-path that was mounted before its key existed", () => {
  writeAtomically(directory, new Map());
  mkdirSync(`${directory}/early`);
  writeAtomically(directory, new Map(["early", "other"].map((key) => [key, { content: Buffer.from(key), mode: 0o644 }])));
  expect(statSync(`${directory}/early`).isDirectory()).toBe(true);
  expect(readFileSync(`${directory}/other`, "utf8")).toBe("other");
});
