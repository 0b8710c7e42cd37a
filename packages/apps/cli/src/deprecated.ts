// Option names of earlier releases. They keep working, on the command line and in `--config` files, but are left out of help.
import { type Command, Option } from "commander";

/** @deprecated The old name of each renamed option of `lenj up`, by its current name. */
export const formerNames: Readonly<Record<string, string>> = { "fake-nodes": "pretend-nodes", egress: "outside" };

/** Adds a hidden twin for each renamed option, which sets the same value. */
export function addDeprecatedOptions(command: Command): void {
  for (const option of [...command.options]) {
    const name = option.name().replace(/^no-/, "");
    const former = formerNames[name];
    if (former === undefined) continue;
    const alias = new Option(option.flags.replace(name, former)).hideHelp();
    if (option.parseArg !== undefined) alias.argParser(option.parseArg);
    alias.attributeName = () => option.attributeName();
    command.addOption(alias);
  }
}
