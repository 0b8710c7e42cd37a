// From the text of a check file to a Check. Pure: `Sources` reads the files that it names.
import { isJSONObject, parseLabelSelector } from "@lenj/apimachinery";
import { parseUserFile, typedTextOf, type YAMLDocument } from "@lenj/apimachinery/yaml";
import { compileCondition } from "@lenj/experiments/conditions";
import { FieldReader } from "@lenj/experiments/file/field-reader";
import { type FileProblem, refuseProblems } from "@lenj/experiments/file/file-problems";
import { readNamespace } from "@lenj/experiments/file/read-values";
import { defined } from "@lenj/lab";
import { type Check, CheckError, type Invariant, type PodScript } from "../check.js";
import type { Sources } from "./read-objects.js";
import { readSetup } from "./read-setup.js";
import { readStep } from "./read-step.js";

const listLengthMax = 200;
const nodeCountMax = 100;

/** Throws with all problems at once, each with its line. */
export function parseCheck(file: string, text: string, sources: Sources): Check {
  const problems: FileProblem[] = [];
  const reader = new FieldReader(readDocument(file, text), [], problems);
  const command = reader.required("command", readCommand(reader)) ?? [];
  const env = readEnv(reader);
  const namespace = readNamespace(reader) ?? "default";
  const steps = reader.mappings("steps", listLengthMax, (step) => readStep(step, namespace, sources));
  if (steps.length === 0) reader.report(["steps"], "must list at least one step, such as `- apply: sample.yaml`");
  const hasFreePort = [...command, ...Object.values(env)].some((value) => value.includes("$(WEBHOOK_PORT)"));
  const check: Check = {
    file,
    directory: sources.directory,
    command,
    env,
    namespace,
    ...readSetup(reader, { namespace, steps, hasFreePort }, sources),
    nodeCount: reader.count("nodes", 1, nodeCountMax) ?? 3,
    pods: reader.mappings("pods", listLengthMax, readPodScript),
    steps,
    invariants: reader.mappings("invariants", listLengthMax, readInvariant),
    ignore: reader.list("ignore", listLengthMax).map((item, index) => {
      if (typeof item !== "string")
        reader.report(["ignore", index], 'must be a string such as "Secret/*" or "Database/* status.lastBackup"');
      return String(item);
    }),
    quietMs: reader.duration("quiet") ?? 5_000,
    timeoutMs: reader.duration("timeout") ?? 120_000,
  };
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

/** No shell runs the operator, so a string may have only plain words. */
function readCommand(reader: FieldReader): string[] | undefined {
  return reader.read("command", "a list of an executable and its arguments, such as [node, operator.mjs]", (value) => {
    const words: unknown = typeof value === "string" && !/["'|&;<>]/.test(value) ? value.trim().split(/\s+/) : value;
    return Array.isArray(words) && words[0] && words.every((word) => typeof word !== "object")
      ? words.map((_, index) => typedTextOf(words, index))
      : undefined;
  });
}

/** A variable without a value is empty, as `WATCH_NAMESPACE` often is. */
function readEnv(reader: FieldReader): Record<string, string> {
  const given = reader.read("env", "a mapping of variable names to values", (value) => (isJSONObject(value) ? value : undefined));
  const entries = Object.entries(given ?? {}).map(([name, value]) => [name, value ?? ""] as const);
  for (const [name, value] of entries) if (typeof value === "object") reader.report(["env", name], "must be a string; put it in quotes");
  return Object.fromEntries(entries.map(([name, value]) => [name, value === "" ? "" : typedTextOf(given ?? {}, name)]));
}

function readInvariant(reader: FieldReader): Invariant {
  const expression = reader.parsable("expression", (text) => compileCondition(text, "objects")) ?? "";
  reader.required("expression", expression);
  return { name: reader.text("name") ?? expression, expression };
}

function readPodScript(reader: FieldReader): PodScript {
  const afterMs = reader.duration("exitAfter", 0);
  const code = reader.count("exitCode", 0, 255);
  return defined({
    selector: reader.parsable("selector", parseLabelSelector) ?? "",
    readyAfterMs: reader.duration("readyAfter", 0),
    exit: (afterMs ?? code) === undefined ? undefined : { afterMs: afterMs ?? 1_000, code: code ?? 0 },
    exec: reader.mappings("exec", listLengthMax, (exec) => {
      const output = (name: string): string => exec.scalar(name) ?? "";
      const match = exec.parsable("match", (text) => new RegExp(text)) ?? "";
      return { match, stdout: output("stdout"), stderr: output("stderr"), exitCode: exec.count("exitCode", 0, 255) ?? 0 };
    }),
  });
}
