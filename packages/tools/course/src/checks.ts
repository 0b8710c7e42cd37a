// Evaluates checks against the cluster. An error, such as an API server that does not respond, fails the check.
import type { KubeObject } from "@lenj/client";
import type { LabStatus } from "@lenj/lab";
import { compileCondition, findMissingLine, splitConjunction, workloadConditions } from "./conditions.js";
import { describeFields, describeLab, describeWorkload, nameOf } from "./observations.js";
import { findForbiddenGrants } from "./permissions.js";
import type { Runner } from "./runner.js";
import { runScriptCheck } from "./script-check.js";
import type { Check } from "./unit.js";

const detailLengthMax = 500;
/** Leaves room for what was expected. */
const fieldsLengthMax = 300;
const grantsShownMax = 3;
const concurrencyMax = 6;

export interface CheckResult {
  readonly message: string;
  /** SKIP: it was not tried, because an earlier check has failed. */
  readonly code: "PASS" | "FAIL" | "SKIP";
  /** What was found instead. May be empty. */
  readonly detail: string;
}

export const allPassed = (results: readonly CheckResult[]): boolean => results.every(({ code }) => code === "PASS");

export function formatResults(results: readonly CheckResult[]): string {
  return results.map((result) => `  ${result.code}  ${result.message}\n${result.detail && `        ${result.detail}\n`}`).join("");
}

const evaluate = (runner: Runner, check: Check): Promise<CheckResult> =>
  verify(runner, check).then(
    () => ({ message: check.message, code: "PASS", detail: "" }),
    (error: unknown) => ({ message: check.message, code: "FAIL", detail: shorten((error as Error).message, detailLengthMax) }),
  );

/** Runs the checks that change nothing. */
export async function observe(runner: Runner, all: readonly Check[]): Promise<CheckResult[]> {
  const checks = all.filter(({ type }) => type !== "run");
  const results: CheckResult[] = [];
  while (results.length < checks.length) {
    const batch = checks.slice(results.length, results.length + concurrencyMax);
    results.push(...(await Promise.all(batch.map((check) => evaluate(runner, check)))));
  }
  runner.signal.throwIfAborted();
  return results;
}

/** Adds the `run` checks to the results of `observe`. They disturb the cluster, so each runs only if everything before it has passed. */
export async function runScripts(
  runner: Runner,
  checks: readonly Check[],
  observed: readonly CheckResult[],
  onStart?: (message: string) => void,
): Promise<CheckResult[]> {
  const results = [...observed];
  for (const check of checks.filter(({ type }) => type === "run")) {
    if (allPassed(results)) {
      onStart?.(check.message);
      results.push(await evaluate(runner, check));
    } else results.push({ message: check.message, code: "SKIP", detail: "" });
    runner.signal.throwIfAborted();
  }
  return results;
}

function shorten(text: string, lengthMax: number): string {
  const line = text.replace(/\n.*/s, "");
  return line.length > lengthMax ? `${line.slice(0, lengthMax)}…` : line;
}

/** Throws Error with what it found if the check fails. */
async function verify(runner: Runner, check: Check): Promise<void> {
  switch (check.type) {
    case "workload": {
      const [object = {}] = await select(runner, [check.object]);
      const condition = compileCondition(workloadConditions[check.object.replace(/\/.*/, "")] as string, ["object", "replicas"]);
      return ensure(condition.evaluate({ object, replicas: check.replicas }).value === true, () =>
        describeWorkload(object, check.replicas),
      );
    }
    case "get": {
      const objects = await select(runner, check.args);
      const conditions = splitConjunction(check.expression).map((text) => ({
        text,
        program: compileCondition(text, ["object", "objects", "lab"]),
      }));
      const lab = /\blab\./.test(check.expression) ? await statusOf(runner) : {};
      const expected = check.expected === undefined ? "" : ` Expected ${check.expected}.`;
      for (const object of objects) {
        const unmet = conditions.filter(({ program }) => program.evaluate({ object, objects, lab }).value !== true);
        ensure(
          unmet.length === 0,
          () => shorten(describeFields(unmet.map(({ text }) => text).join(" && "), object, objects), fieldsLengthMax) + expected,
        );
      }
      return;
    }
    case "absent": {
      const objects = await runner.get<KubeObject>(...check.args);
      return ensure(objects.length === 0, () => `${objects.map(nameOf).join(", ")} still exists.`);
    }
    case "lab": {
      const lab = await statusOf(runner);
      return ensure(compileCondition(check.expression, ["lab"]).evaluate({ lab }).value === true, () => describeLab(check.expression, lab));
    }
    case "access": {
      const { stdout, output } = await runner.tryKubectl(["auth", "can-i", ...check.args, `--as=${check.user}`]);
      // A misspelled resource is denied too, with a warning.
      ensure(/^(yes|no)\b/.test(stdout) && !output.includes("doesn't have a resource type"), () => output);
      return ensure(
        stdout.startsWith("yes") === check.isAllowed,
        () => `${check.user} ${check.isAllowed ? "cannot" : "can"} ${check.args.join(" ")}.`,
      );
    }
    case "permissions": {
      const grants = await findForbiddenGrants(runner, check);
      const shown = grants.slice(0, grantsShownMax).join("; ") + (grants.length > grantsShownMax ? "; and more" : "");
      return ensure(grants.length === 0, () => `${check.user} can ${check.isExhaustive ? "also " : ""}${shown}.`);
    }
    case "exec": {
      const { exitCode, stdout, output } = await runner.tryKubectl(["exec", ...check.args, "--", "sh", "-c", check.command]);
      const [, stopped] = /container not found \("(.+)"\)/.exec(output) ?? [];
      ensure(exitCode === 0 || stopped === undefined, () => `The container ${stopped} is not running. \`kubectl describe pod\` says why.`);
      return ensureOutput(exitCode === 0 ? stdout : output, check.output, exitCode === 0);
    }
    case "logs":
      return ensureOutput(await runner.kubectl(["logs", ...check.args]), check.output);
    case "run":
      return runScriptCheck(runner, check);
  }
}

const statusOf = async ({ host }: Runner): Promise<LabStatus> => ({ faults: [], ...(await host.lab.status()) });

/** Never empty, because every condition holds for no objects. */
async function select(runner: Runner, args: readonly string[]): Promise<KubeObject[]> {
  const result = JSON.parse(await runner.kubectl(["get", ...args, "-o", "json"])) as KubeObject & { items: KubeObject[] };
  const objects = (result.kind === "List" ? result.items : [result]).filter(({ metadata }) => metadata?.deletionTimestamp === undefined);
  ensure(objects.length > 0, () => `Found no ${args.join(" ")} in the namespace ${runner.unit.namespace}.`);
  return objects;
}

function ensureOutput(output: string, expected: string, hasSucceeded = true): void {
  const missing = findMissingLine(hasSucceeded ? output : "", expected);
  const outcome = hasSucceeded ? "the output was" : "the command failed with";
  ensure(
    missing === undefined,
    () =>
      `Expected ${JSON.stringify(missing)}, but ${outcome} "${output
        .trim()
        .replace(/\s*\n\s*/g, " / ")
        .replace(/\s+/g, " ")}".`,
  );
}

function ensure(isTrue: boolean, describe: () => string): void {
  if (!isTrue) throw new Error(describe());
}
