// What checks compare: CEL conditions on objects, and patterns of output.
import { compile, createEnvironment, dynType, type Program } from "@lenj/apimachinery/cel";

const isObserved = "object.status.observedGeneration >= object.metadata.generation";
const isAvailable = `${isObserved} && object.spec.replicas >= replicas && object.status.availableReplicas >= object.spec.replicas`;
const isRolledOut = `${isAvailable} && object.status.updatedReplicas == object.status.replicas`;
const hasCondition = (type: string): string => `object.status.conditions.exists(c, c.type == "${type}" && c.status == "True")`;

/** When a workload is healthy with at least `replicas` pods. A missing status field makes its condition fail. */
export const workloadConditions: Readonly<Record<string, string>> = {
  deployment: isRolledOut,
  statefulset: isRolledOut,
  replicaset: isAvailable,
  daemonset: `${isObserved} && [object.status.numberAvailable, object.status.updatedNumberScheduled].all(
    count, count >= replicas && count == object.status.desiredNumberScheduled)`,
  pod: hasCondition("Ready"),
  job: `${hasCondition("Complete")} && object.status.succeeded >= replicas`,
  cronjob: "has(object.status.lastSuccessfulTime) && !object.spec.?suspend.orValue(false)",
};

/** Throws Error. */
export function compileCondition(source: string, variables: readonly string[]): Program {
  const program = compile(source, createEnvironment({ variables: Object.fromEntries(variables.map((name) => [name, dynType])) }));
  if (program.type.kind !== "bool" && program.type.kind !== "dyn") throw new Error("the expression must be true or false");
  return program;
}

/** The first line of `expected` that `output` lacks. Other lines may come between those that match. */
export function findMissingLine(output: string, expected: string): string | undefined {
  const lines = linesOf(output);
  let position = -1;
  return linesOf(expected).find((pattern) => {
    position = lines.findIndex((line, index) => index > position && matches(line, pattern));
    return position < 0;
  });
}

const linesOf = (text: string): string[] =>
  text
    .split("\n")
    .map((line) => line.trim().replace(/\s+/g, " "))
    .filter((line) => line !== "");

/** "…" matches any text. The line is padded, so that "a …" matches "a" and "a b", but not "ab". */
function matches(line: string, pattern: string): boolean {
  const padded = ` ${line} `;
  const [first = "", ...parts] = ` ${pattern} `.split("…");
  const last = parts.pop();
  if (last === undefined) return line === pattern;
  if (!padded.startsWith(first)) return false;
  let offset = first.trimEnd().length;
  for (const part of parts) {
    const found = padded.indexOf(part, offset);
    if (found < 0) return false;
    offset = found + part.trimEnd().length;
  }
  return padded.slice(offset).endsWith(last);
}

/** The operands of an expression of the form `a && b`. Any other expression is its only operand. */
export function splitConjunction(expression: string): string[] {
  const operands = [""];
  let depth = 0;
  for (const token of expression.match(/"(?:\\.|[^"])*"|'(?:\\.|[^'])*'|&&|\|\||\.\?|./gs) ?? []) {
    depth += Number(/^[([{]/.test(token)) - Number(/^[)\]}]/.test(token));
    if (depth === 0 && (token === "||" || token === "?")) return [expression];
    operands.push(depth === 0 && token === "&&" ? "" : operands.pop() + token);
  }
  return operands.map((operand) => operand.trim());
}
