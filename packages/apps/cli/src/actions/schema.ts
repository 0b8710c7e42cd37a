// `lenj schema`, and the declarations that the reference pages derive from.
import { experimentFormat } from "@lenj/experiments/file/experiment-format";
import { type Declaration, jsonSchemaOf } from "@lenj/experiments/file/format/index";
import { checkFormat } from "@lenj/operator-check/file/check-format";
import type { Command } from "commander";
import { settingsOf } from "./up-config.js";

export function formatsOf(program: Command): Readonly<Record<"lab" | "experiment" | "check", Declaration>> {
  const settings = settingsOf(program.commands.find((command) => command.name() === "up") as Command);
  const fields = settings.map(({ name, help, isSwitch, list, read }) => {
    const [expected, type] = isSwitch
      ? ["true or false", ["boolean"]]
      : read === undefined
        ? [list === undefined ? "a value" : "a value or a list", ["string", "number", ...(list === undefined ? [] : ["array"])]]
        : ["a mapping", ["object"]];
    return [name, { help, expected, schema: { type: [...type, "null"] }, read: () => {} }];
  });
  return { lab: { title: "Lab", fields: Object.fromEntries(fields) }, experiment: experimentFormat, check: checkFormat };
}

export function printSchema(format: keyof ReturnType<typeof formatsOf>, program: Command): void {
  process.stdout.write(`${JSON.stringify(jsonSchemaOf(formatsOf(program)[format]), null, 2)}\n`);
}
