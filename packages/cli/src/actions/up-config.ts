// `lenj up --config`: the command's options from a file.
import { readUserText } from "@lenj/lab/host/drivers/user-file";
import type { Command } from "commander";
import { formerNames } from "../deprecated.js";
import { readSettings, type Setting } from "../settings-file.js";
import type { UpFlags } from "../up-options.js";

const lists: Readonly<Record<string, Setting["list"]>> = {
  publish: "repeated",
  mount: "repeated",
  "node-group": "repeated",
  "ip-families": "joined",
};
const fileBytesMax = 64 * 1024;

/** Parses each key like the flag of the same name. */
export function readUpConfig(file: string, command: Command): UpFlags {
  const options = command.options.filter(({ long, negate, hidden }) => long !== "--config" && !negate && !hidden);
  const settings = options.map(
    (option): Setting => ({
      name: option.name(),
      formerName: formerNames[option.name()],
      isSwitch: option.isBoolean(),
      list: lists[option.name()],
      parse: (text, previous) => (option.parseArg === undefined ? text : option.parseArg(text, previous)),
    }),
  );
  const values = readSettings(file, readUserText(file, fileBytesMax), settings);
  const given = options.filter((option) => values.has(option.name()));
  return Object.fromEntries(given.map((option) => [option.attributeName(), values.get(option.name())]));
}
