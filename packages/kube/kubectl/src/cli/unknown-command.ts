// The error for a word that names no command.

import { editDistance } from "@lenj/base";
import { quote, unsupported } from "./errors.js";

/** The real kubectl has these, so they are no typos. Each has its advice. */
const missingCommands = new Map([
  ["alpha", undefined],
  ["plugin", "Plugins are executables, which this terminal cannot run."],
  ["proxy", "It cannot listen for API requests. Use kubectl get --raw PATH."],
]);
/** cobra's SuggestionsMinimumDistance. */
const editsMax = 2;

export function unknownCommand(path: readonly string[], word: string, known: readonly string[]): Error {
  if (path.length > 0 || missingCommands.has(word))
    return unsupported(
      `the command ${quote([...path, word].join(" "))}`,
      missingCommands.get(word) ?? `See '${["kubectl", ...path].join(" ")} --help' for its commands, or use the real kubectl with a lab.`,
    );
  const typed = word.toLowerCase();
  const near = known.filter((name) => name.startsWith(typed) || editDistance(typed, name) <= editsMax);
  const advice = near.length === 0 ? "" : `\n\nDid you mean this?\n${near.map((name) => `\t${name}\n`).join("")}`;
  return new Error(`unknown command ${quote(word)} for "kubectl"${advice}`);
}
