// Whether a configuration fits its type, in upstream's words.
// Source: sigs.k8s.io/structured-merge-diff typed/validate.go.

import type { JSONValue } from "../meta/json.js";
import { stringifyExactJSON } from "../schema/exact-json.js";
import { showElement } from "./path-element.js";
import type { ListShape, MapShape, ScalarShape, Shape } from "./shape.js";
import { asList, asMap, elementOf, settled, type Typed, TypeMismatch } from "./values.js";

/** Throws TypeMismatch with everything that is wrong. Only what is applied must be free of duplicates. */
export function checkType({ shape, value }: Typed, { allowsDuplicates = false } = {}): void {
  const problems = (problemsOf(shape, value) ?? [])
    .filter(({ isDuplicate }) => !(allowsDuplicates && isDuplicate))
    .map(({ path, text }) => (path === "" ? text : `${path}: ${text}`));
  if (problems.length === 0) return;
  throw new TypeMismatch(problems.length === 1 ? problems[0] : ["errors:", ...problems.map((problem) => `  ${problem}`)].join("\n"));
}

/** Its path grows on the way up, so that what fits costs no text. */
interface Problem {
  readonly path: string;
  readonly text: string;
  readonly isDuplicate?: boolean;
}

type Problems = readonly Problem[] | undefined;

function problemsOf(shape: Shape, value: JSONValue): Problems {
  if (value === null) return undefined;
  const known = settled(shape, value);
  if (known.kind === "scalar") return shape.kind === "free" ? undefined : here(scalarProblem(known, value));
  if (known.kind === "list") {
    const list = asList(value);
    return list === undefined ? here(`expected list, got &{${goText(value)}}`) : listProblems(known, list);
  }
  const map = asMap(value);
  return map === undefined ? here(`expected map, got &{${goText(value)}}`) : mapProblems(known, map);
}

function here(text: string | undefined): Problems {
  return text === undefined ? undefined : [{ path: "", text }];
}

function below(element: string, problems: Problems): readonly Problem[] {
  return problems === undefined ? [] : problems.map((problem) => ({ ...problem, path: showElement(element) + problem.path }));
}

function mapProblems(shape: MapShape, map: Readonly<Record<string, JSONValue>>): Problems {
  let problems: readonly Problem[] | undefined;
  for (const name of Object.keys(map)) {
    const within = shape.declared(name) ?? shape.others;
    if (within === undefined) return [...(problems ?? []), ...below(`f:${name}`, here("field not declared in schema"))];
    const found = problemsOf(within, map[name] as JSONValue);
    if (found !== undefined) problems = [...(problems ?? []), ...below(`f:${name}`, found)];
  }
  return problems;
}

function listProblems(shape: ListShape, list: readonly JSONValue[]): Problems {
  let problems: readonly Problem[] | undefined;
  const seen = new Set<string>();
  for (let i = 0; i < list.length; i++) {
    const item = list[i] as JSONValue;
    let element: string | undefined;
    if (shape.relation !== "atomic") {
      try {
        element = elementOf(shape, item);
      } catch (error) {
        // What has no name cannot be looked into.
        return [...(problems ?? []), { path: "", text: `element ${i}: ${(error as Error).message}` }];
      }
      if (seen.has(element))
        problems = [...(problems ?? []), { path: "", text: `duplicate entries for key ${showElement(element)}`, isDuplicate: true }];
      seen.add(element);
    }
    const found = problemsOf(shape.items, item);
    if (found !== undefined) problems = [...(problems ?? []), ...below(element ?? `i:${i}`, found)];
  }
  return problems;
}

function scalarProblem({ accepts }: ScalarShape, value: JSONValue): string | undefined {
  switch (accepts) {
    case "number":
      return typeof value === "number" || isLong(value) ? undefined : `expected numeric (int or float), got ${goType(value)}`;
    case "string":
      return typeof value === "string" ? undefined : `expected string, got &value.valueUnstructured{Value:${goSyntax(value)}}`;
    case "boolean":
      return typeof value === "boolean" ? undefined : `expected boolean, got &{${goText(value)}}`;
    default:
      return typeof value === "object" ? `expected any scalar, got &{${goText(value)}}` : undefined;
  }
}

/** Integers beyond 2^53 of custom resources, which the type of JSON values does not know. */
function isLong(value: unknown): boolean {
  return typeof value === "bigint";
}

function goType(value: JSONValue): string {
  if (Array.isArray(value)) return "[]interface {}";
  if (typeof value === "object") return "map[string]interface {}";
  return typeof value === "boolean" ? "bool" : typeof value;
}

/** As Go prints a value: lists in brackets, maps by key. */
function goText(value: JSONValue): string {
  if (value === null) return "<nil>";
  if (Array.isArray(value)) return `[${value.map(goText).join(" ")}]`;
  if (typeof value !== "object") return String(value);
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return `map[${entries.map(([name, child]) => `${name}:${goText(child)}`).join(" ")}]`;
}

/** As Go source would have it. */
function goSyntax(value: JSONValue): string {
  if (value === null) return "interface {}(nil)";
  if (Array.isArray(value)) return `[]interface {}{${value.map(goSyntax).join(", ")}}`;
  if (typeof value !== "object") return stringifyExactJSON(value);
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return `map[string]interface {}{${entries.map(([name, child]) => `${JSON.stringify(name)}:${goSyntax(child)}`).join(", ")}}`;
}
