import { Argument, type Command } from "commander";

export function addSchema(program: Command): void {
  program
    .command("schema")
    .description("print the JSON Schema of a file format, for editors")
    .addArgument(
      new Argument("<format>", "the file of `up --config`, `experiment` or `check-operator`").choices(["lab", "experiment", "check"]),
    )
    .action(async (format: "lab" | "experiment" | "check") => (await import("../actions/schema.js")).printSchema(format, program));
}
