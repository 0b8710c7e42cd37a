// From the text of a check file to a Check. Pure.
import { parseUserFile, type YAMLDocument } from "@lenj/apimachinery/yaml";
import { FieldReader, type FileProblem, refuseProblems } from "@lenj/experiments/file/format/index";
import { type Check, CheckError } from "../check.js";
import { checkFormat } from "./check-format.js";
import type { Sources } from "./read-objects.js";

/** Throws with all problems at once, each with its line. */
export function parseCheck(file: string, text: string, sources: Sources): Check {
  const problems: FileProblem[] = [];
  const reader = new FieldReader(readDocument(file, text), [], problems);
  const check = checkFormat.read(reader, { file, sources });
  reader.finish();
  refuseProblems({ name: file, text }, problems);
  return check;
}

function readDocument(file: string, text: string): unknown {
  let documents: YAMLDocument[];
  try {
    documents = parseUserFile(text);
  } catch (cause) {
    throw new CheckError(`${file}: ${(cause as Error).message}`, { cause });
  }
  const [first, second] = documents;
  if ("apiVersion" in Object(first?.value))
    throw new CheckError(`${file} is a Kubernetes manifest, not a check file. \`lenj check-operator init\` writes a check file.`);
  if (second !== undefined) throw new CheckError(`${file}:${second.line}: a second document begins here; a file holds one check`);
  if (first?.duplicates.length) throw new CheckError(first.duplicates.map((problem) => `${file}: ${problem}`).join("\n"));
  return first?.value;
}
