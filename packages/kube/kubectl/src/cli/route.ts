import { flagsOf } from "./flags.js";
import { commandsBelow } from "./help.js";
import { globalFlags, type Subcommand } from "./subcommand.js";

export interface Route {
  /** The words that name the command or group. */
  readonly path: readonly string[];
  readonly command: Subcommand | undefined;
  /** The other words. */
  readonly rest: readonly string[];
  /** The first word that is neither a flag nor part of the path. */
  readonly operand: string | undefined;
}

/** Finds the subcommand. Flags may come before its name. */
export function route(commands: readonly Subcommand[], words: readonly string[]): Route {
  const path: string[] = [];
  const rest = [...words];
  let command: Subcommand | undefined;
  let at = 0;
  for (let word = rest[at]; word !== undefined && word !== "--"; word = rest[at]) {
    if (word.startsWith("-")) {
      const flag = flagsOf({ ...globalFlags, ...command?.flags }).find(({ name, short }) => word === `--${name}` || word === `-${short}`);
      const takesValue = flag === undefined ? /^(-.|--[^=]+)$/.test(word) : flag.placeholder !== undefined;
      at += takesValue ? 2 : 1;
      continue;
    }
    const next = commandsBelow(commands, path).flatMap(({ name, aliases, groupAliases }) => {
      const [first, ...later] = name.split(" ").slice(path.length);
      return first === word || [aliases, groupAliases][later.length]?.includes(word) ? [first] : [];
    })[0];
    if (next === undefined) break;
    path.push(next);
    rest.splice(at, 1);
    command = commands.find(({ name }) => name === path.join(" "));
  }
  return { path, command, rest, operand: rest[at] };
}
