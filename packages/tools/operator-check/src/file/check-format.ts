// The format of check files. Pure: `Sources` reads the files that they name.

import { isJSONObject } from "@lenj/apimachinery";
import { typedTextOf } from "@lenj/apimachinery/yaml";
import { parseRegExp } from "@lenj/base";
import { compileCondition } from "@lenj/experiments/conditions";
import { labelSelector, namespaceName } from "@lenj/experiments/file/common-fields";
import {
  duration,
  durationOrZero,
  type Field,
  integer,
  listOf,
  oneOf,
  parsable,
  scalar,
  shape,
  text,
  textList,
  ValueType,
} from "@lenj/experiments/file/format/index";
import { defined } from "@lenj/lab";
import type { Check, Invariant, PodScript } from "../check.js";
import type { Sources } from "./read-objects.js";
import { setup } from "./read-setup.js";
import { step } from "./read-step.js";

const listLengthMax = 200;
const exitCode = integer(0, 255);

/** No shell runs the operator, so a string may have only plain words. */
const command = new ValueType(
  { type: ["array", "string"] },
  "a list of an executable and its arguments, such as [node, operator.mjs]",
  (value) => {
    const words: unknown = typeof value === "string" && !/["'|&;<>]/.test(value) ? value.trim().split(/\s+/) : value;
    return Array.isArray(words) && words[0] && words.every((word) => typeof word !== "object")
      ? words.map((_, index) => typedTextOf(words, index))
      : undefined;
  },
);

const variables = new ValueType({ type: "object" }, "a mapping of variable names to values", (value) =>
  isJSONObject(value) ? value : undefined,
);
/** A variable without a value is empty, as `WATCH_NAMESPACE` often is. */
const env: Field<Record<string, string>> = {
  ...variables.optional("More environment variables."),
  read: (reader, key) => {
    const given = variables.read(reader, key) ?? {};
    const entries = Object.entries(given).map(([name, value]) => [name, value ?? ""] as const);
    for (const [name, value] of entries) if (typeof value === "object") reader.report([key, name], "must be a string; put it in quotes");
    return Object.fromEntries(entries.map(([name, value]) => [name, value === "" ? "" : typedTextOf(given, name)]));
  },
};

const invariant = shape(
  {
    title: "Invariant",
    fields: {
      expression: parsable((given) => compileCondition(given, "objects")).required(
        "CEL. `objects` lists the objects that were written since the setup.",
        "",
      ),
      name: text.optional("Default: the expression."),
    },
  },
  ({ expression, name }): Invariant => ({ name: name ?? expression, expression }),
);

const exec = shape(
  {
    title: "Scripted exec",
    fields: {
      match: parsable(parseRegExp).optional("A JavaScript regular expression on the command. Default: every command."),
      stdout: scalar.optional("What it prints."),
      stderr: scalar.optional("What it prints as an error."),
      exitCode: exitCode.or(0, "How it ends."),
    },
  },
  ({ match = "", stdout = "", stderr = "", exitCode }) => ({ match, stdout, stderr, exitCode }),
);

const podScript = shape(
  {
    title: "Fake pod",
    fields: {
      selector: labelSelector.optional("A label selector. Default: every pod."),
      readyAfter: durationOrZero.optional("When it becomes ready."),
      exitAfter: durationOrZero.optional(
        "When its containers exit. A step waits up to 10 minutes for that, so `24h` keeps a Job running. Default with `exitCode`: 1s.",
      ),
      exitCode: exitCode.optional("Default with `exitAfter`: 0."),
      exec: listOf(exec, listLengthMax, "The results of commands in it. A command that is not listed is an error."),
    },
  },
  ({ selector = "", readyAfter, exitAfter, exitCode, exec }): PodScript =>
    defined({
      selector,
      readyAfterMs: readyAfter,
      exit: (exitAfter ?? exitCode) === undefined ? undefined : { afterMs: exitAfter ?? 1_000, code: exitCode ?? 0 },
      exec: exec(),
    }),
);

export const checkFormat = shape(
  {
    title: "Operator check",
    includes: [setup],
    fields: {
      command: command.required("The operator. It runs in the file's directory, with `KUBECONFIG` set.", []),
      env,
      steps: {
        ...listOf(step, listLengthMax, "What a user does. After each step, Lenj waits until the operator and the cluster have settled."),
        isRequired: true,
      },
      namespace: namespaceName.or("default", "The namespace of objects that name none."),
      nodes: integer(1, 100).or(3, "The number of fake nodes."),
      pods: listOf(podScript, listLengthMax, "The first entry that matches a pod applies."),
      invariants: listOf(invariant, listLengthMax, "Each must be true after every write."),
      ignore: textList(
        listLengthMax,
        'a string such as "Secret/*" or "Database/* status.lastBackup"',
        "Objects and fields that are not compared, such as `Secret/*` or `Database/* status.lastBackup`.",
      ),
      recovery: duration.or("12m", "How long the operator must be idle before a state that differs counts as final."),
      clock: oneOf(["skip", "real"] as const).or(
        "skip",
        "Whether the operator's clock skips the time in which it sleeps, where the host allows that.",
      ),
      quiet: duration.or("5s", "How long the operator must be idle before a step counts as done, where its clock cannot skip."),
      timeout: duration.or("2m", "How long the operator may take to connect, and a step to settle."),
    },
  },
  (values, reader, { file, sources }: { readonly file: string; readonly sources: Sources }): Check => {
    const { command, env, namespace, ignore } = values;
    const steps = values.steps({ namespace, sources });
    if (steps.length === 0) reader.report(["steps"], "must list at least one step, such as `- apply: sample.yaml`");
    const hasFreePort = [...command, ...Object.values(env)].some((value) => value.includes("$(WEBHOOK_PORT)"));
    return {
      file,
      directory: sources.directory,
      command,
      env,
      namespace,
      ...setup.read(reader, { namespace, steps, hasFreePort, sources }),
      nodeCount: values.nodes,
      pods: values.pods(),
      steps,
      invariants: values.invariants(),
      ignore,
      recoveryMs: values.recovery,
      clock: values.clock,
      quietMs: values.quiet,
      timeoutMs: values.timeout,
    };
  },
);
