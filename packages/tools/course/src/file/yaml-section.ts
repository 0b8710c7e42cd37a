// The YAML of a Check or Values section, with errors that name lines of the Markdown file.
import { type FileProblem, refuseProblems } from "@lenj/experiments/file/file-problems";
import { parseDocument } from "yaml";
import type { Details, UnitFile } from "../unit.js";
import { UnitError } from "./blocks.js";

/** `read` gets the YAML as the field `key` of a mapping. Throws Error if it reports problems. */
export function readYAMLSection<T>(file: UnitFile, section: Details, key: string, read: (root: unknown, problems: FileProblem[]) => T): T {
  const [block, ...others] = section.blocks;
  const yaml = block?.type === "prose" ? /^```ya?ml\n(.*)\n```\s*$/s.exec(block.markdown)?.[1] : undefined;
  if (block === undefined || yaml === undefined || others.length > 0)
    throw new UnitError(file, section.line, `${section.summary} must contain one yaml block and nothing else`);
  // The key takes the place of the fence, so that every line keeps its number.
  const text = `${"\n".repeat(block.line - 1)}${key}:\n${yaml.replace(/^/gm, " ")}`;
  const document = parseDocument(text, { logLevel: "silent" });
  const [error] = [...document.errors, ...document.warnings];
  if (error !== undefined)
    throw new UnitError(file, error.linePos?.[0].line ?? block.line, `invalid YAML: ${error.message.replace(/ at line \d.*/s, "")}`);
  let root: unknown;
  try {
    root = document.toJS();
  } catch (cause) {
    throw new UnitError(file, block.line, `invalid YAML: ${(cause as Error).message}`);
  }
  const problems: FileProblem[] = [];
  const result = read(root, problems);
  refuseProblems({ name: file.path, text }, problems);
  return result;
}
