// `lenj schema`, and the declarations that the reference pages derive from.

import { experimentFormat } from "@lenj/experiments/file/experiment-format";
import { type Declaration, jsonSchemaOf } from "@lenj/experiments/file/format/index";
import { checkFormat } from "@lenj/operator-check/file/check-format";
import type { Command, Option } from "commander";
import { valueTypes } from "../arguments.js";
import { settingsOf } from "./up-config.js";

const componentsHelp = "by component or process: `args`, a mapping of its flags to their values, and `binary`, a path that replaces it";

export function formatsOf(program: Command): Readonly<Record<"lab" | "experiment" | "check", Declaration>> {
  const up = program.commands.find((command) => command.name() === "up") as Command;
  const fields = settingsOf(up).map(({ name, list }) => {
    const option = up.options.find(({ long }) => long === `--${name}`);
    const help = option === undefined ? componentsHelp : up.createHelp().optionDescription(option);
    return [name, { help, ...valueTypeOf(option, list !== undefined), read: () => {} }];
  });
  return { lab: { title: "Lab", fields: Object.fromEntries(fields) }, experiment: experimentFormat, check: checkFormat };
}

function valueTypeOf(option: Option | undefined, isList: boolean): object {
  if (option === undefined) return { expected: "a mapping", schema: { type: "object" } };
  if (option.isBoolean()) return { expected: "true or false", schema: { type: "boolean" } };
  const [, noun] = /<(.*)>/.exec(option.flags) ?? [];
  if (isList) return { expected: "a string or a list", schema: { type: ["string", "number", "array"] } };
  return valueTypes.get(option.parseArg ?? {}) ?? { expected: `a ${noun}`, schema: { type: ["string", "number"] } };
}

export function printSchema(format: keyof ReturnType<typeof formatsOf>, program: Command): void {
  process.stdout.write(`${JSON.stringify(jsonSchemaOf(formatsOf(program)[format]), null, 2)}\n`);
}
