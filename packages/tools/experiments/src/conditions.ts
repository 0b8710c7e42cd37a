// Evaluates CEL conditions on objects. Pure.
import type { GroupVersionKind } from "@lenj/apimachinery";
import {
  CelCompileError,
  CelKeyError,
  CelOverloadError,
  type CelType,
  compile,
  createEnvironment,
  dynType,
  formatType,
  listType,
  type Program,
} from "@lenj/apimachinery/cel";
import { suggest } from "@lenj/lab";

/** The expression was evaluated, and is not true. */
export class UnmetError extends Error {}
/** The expression does not fit the object: it mixes types, seems to misspell a key, or expects a zero that is omitted. */
export class MismatchError extends Error {}
/** It might hold if the omitted field read as zero or empty. */
export class OmissionError extends MismatchError {}

const keysOf = (value: unknown): string[] =>
  typeof value === "object" && value !== null ? Object.entries(value).flatMap(([key, one]) => [key, ...keysOf(one)]) : [];

function errorOf(error: Error, input: unknown, expression: string): Error {
  const { message } = error;
  // A field that is 0 or empty is absent, as `availableReplicas` may be beside `unavailableReplicas`.
  const key = error instanceof CelKeyError && /^[a-z]+$/i.test(error.key) ? error.key : undefined;
  const hint =
    key === undefined
      ? ""
      : suggest(
          key,
          keysOf(input).filter((other) => /^\w+$/.test(other) && Math.abs(other.length - key.length) <= 1),
        );
  if (hint || error instanceof CelOverloadError) return new MismatchError(`${message}.${hint}`);
  if (key === undefined) return new Error(message);
  const omission = "the API omits many fields that are 0, false or empty; test those with has()";
  const acceptsZero = new RegExp(
    String.raw`![\w.]+\.${key}\b|\.${key}\.all\(|\.${key}(\[\d+\]|\.\w+)*(\(?\))?\s*(==\s*(0|false|""|''|\[\]|null)|!=\s*true|<)`,
  ).test(expression);
  return acceptsZero ? new OmissionError(`${message} (${omission}).`) : new Error(`${message} (${omission})`);
}

const counterPattern = /\.status\.(\w*[rR]eplicas|\w*[nN]umber[A-Z]\w*|active|succeeded|failed|ready|terminating)\b/g;

/** The API omits the counters of a workload's status that are 0. This adds those that the expression reads and does not test with has(). */
export function withZeroCounters(object: object, { group, kind }: GroupVersionKind, expression: string): object {
  if (group !== "apps" && !(group === "batch" && kind === "Job")) return object;
  const zeros = [...expression.matchAll(counterPattern)].flatMap(([, name]) =>
    new RegExp(String.raw`has\([^()]*\.${name}\s*\)`).test(expression) ? [] : [[name, 0]],
  );
  return zeros.length === 0 ? object : { ...object, status: { ...Object.fromEntries(zeros), ...(object as { status?: object }).status } };
}

const compileOn = (expression: string, variable: "object" | "objects", type: CelType): Program =>
  compile(expression, createEnvironment({ variables: { [variable]: variable === "object" ? type : listType(type) } }));

/** A field in the expression that a built-in kind lacks. Inside has(), it would be false without an error. */
export async function findUnknownField(
  expression: string,
  variable: "object" | "objects",
  kind: GroupVersionKind,
): Promise<string | undefined> {
  const [schemas, { loadSchemaTable }] = await Promise.all([import("@lenj/apimachinery/schema"), import("@lenj/proto/k8s-schema")]);
  const schema = schemas.createSchemaRegistry(loadSchemaTable()).kind(kind);
  try {
    if (schema !== undefined) compileOn(expression, variable, schemas.celTypeOfSchema(schema));
    return undefined;
  } catch (error) {
    // Other mistakes need not be any: times are strings in the objects, and timestamps in the schema.
    return error instanceof CelCompileError ? error.undefinedField : undefined;
  }
}

/** Throws for an invalid expression. The returned function throws unless the expression is true. */
export function compileCondition(expression: string, variable: "object" | "objects"): (value: unknown) => void {
  const program = compileOn(expression, variable, dynType);
  const type = formatType(program.type);
  if (type !== "bool" && type !== "dyn") throw new Error(`it must evaluate to bool, not ${type}`);
  return (input) => {
    const { value, error } = program.evaluate({ [variable]: input });
    if (value !== true) throw error ? errorOf(error, input, expression) : new UnmetError(`${expression} is not true`);
  };
}

/** Whether an expression only counts its objects, holds for none, and is false for one. */
export function demandsEmptiness(expression: string): boolean {
  const program = compileOn(expression, "objects", dynType);
  const readsObjects = /\bobjects\s*(\[|\.(?!\s*size\b))/.test(expression);
  return !readsObjects && program.evaluate({ objects: [] }).value === true && program.evaluate({ objects: [{}] }).value === false;
}

/** Whether an expression says something of all its objects, and does not provide for none. */
export const needsObjects = (expression: string): boolean =>
  /\bobjects\s*\.\s*(all|(filter|map)\b.*\)\s*\.\s*all)\s*\(/s.test(expression) &&
  !/\bsize\(\s*objects\s*\)\s*(==\s*0|<\s*1)\b|\bobjects\s*(\.\s*size\(\)\s*(==\s*0|<\s*1)\b|==\s*\[\s*\])/.test(expression);
