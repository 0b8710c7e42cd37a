// Evaluates checks against the cluster. An error, such as an API server that does not respond, fails the check.
import type { KubeObject } from "@lenj/client";
import { compileCondition, findMissingLine, workloadConditions } from "./conditions.js";
import type { Runner } from "./runner.js";
import type { Check } from "./unit.js";

const detailLengthMax = 200;
const concurrencyMax = 6;

export interface CheckResult {
  readonly message: string;
  readonly isPassed: boolean;
  /** What was found instead. May be empty. */
  readonly detail: string;
}

export const allPassed = (results: readonly CheckResult[]): boolean => results.every(({ isPassed }) => isPassed);

export function formatResults(results: readonly CheckResult[]): string {
  return results
    .map(({ message, isPassed, detail }) => `  ${isPassed ? "PASS" : "FAIL"}  ${message}\n${detail && `        ${detail}\n`}`)
    .join("");
}

export async function runChecks(runner: Runner, checks: readonly Check[]): Promise<CheckResult[]> {
  const run = (check: Check): Promise<CheckResult> =>
    verify(runner, check).then(
      () => ({ message: check.message, isPassed: true, detail: "" }),
      (error: unknown) => ({ message: check.message, isPassed: false, detail: shorten((error as Error).message) }),
    );
  const results: CheckResult[] = [];
  while (results.length < checks.length)
    results.push(...(await Promise.all(checks.slice(results.length, results.length + concurrencyMax).map(run))));
  runner.signal.throwIfAborted();
  return results;
}

const shorten = (text: string): string => text.replace(/\n.*/s, "").slice(0, detailLengthMax);

/** Throws Error if the check fails. */
async function verify(runner: Runner, check: Check): Promise<void> {
  switch (check.type) {
    case "workload": {
      const [object] = await select(runner, [check.object]);
      const condition = compileCondition(workloadConditions[check.object.replace(/\/.*/, "")] as string, ["object", "replicas"]);
      return ensure(condition.evaluate({ object, replicas: check.replicas }).value === true);
    }
    case "get": {
      const objects = await select(runner, check.args);
      const condition = compileCondition(check.expression, ["object", "objects"]);
      for (const object of objects) {
        const { value, error } = condition.evaluate({ object, objects });
        ensure(value === true, error && `${object.metadata?.name}: ${error.message}`);
      }
      return;
    }
    case "absent":
      return ensure((await runner.get(...check.args)).length === 0);
    case "lab": {
      const { value, error } = compileCondition(check.expression, ["lab"]).evaluate({
        lab: { faults: [], ...(await runner.host.lab.status()) },
      });
      return ensure(value === true, error?.message);
    }
    case "access": {
      const { stdout, output } = await runner.tryKubectl(["auth", "can-i", ...check.args, `--as=${check.user}`]);
      // A misspelled resource is denied too, with a warning.
      ensure(/^(yes|no)\b/.test(stdout) && !output.includes("doesn't have a resource type"), output);
      return ensure(stdout.startsWith("yes") === check.isAllowed);
    }
    case "exec":
      return ensureOutput(await runner.kubectl(["exec", ...check.args, "--", "sh", "-c", check.command]), check.output);
    case "logs":
      return ensureOutput(await runner.kubectl(["logs", ...check.args]), check.output);
  }
}

/** Never empty, because every condition holds for no objects. */
async function select(runner: Runner, args: readonly string[]): Promise<KubeObject[]> {
  const result = JSON.parse(await runner.kubectl(["get", ...args, "-o", "json"])) as KubeObject & { items: KubeObject[] };
  const objects = (result.kind === "List" ? result.items : [result]).filter(({ metadata }) => metadata?.deletionTimestamp === undefined);
  ensure(objects.length > 0, `found no ${args.join(" ")}`);
  return objects;
}

function ensureOutput(output: string, expected: string): void {
  ensure(findMissingLine(output, expected) === undefined, `the output was ${JSON.stringify(output.trim())}`);
}

function ensure(isTrue: boolean, detail = ""): void {
  if (!isTrue) throw new Error(detail);
}
