// The error for a word that names no command.
import { quote, unsupported } from "./errors.js";

/** The real kubectl has these, so they are no typos. Each has its advice. */
const missingCommands = new Map([
  ["alpha", undefined],
  ["plugin", "Plugins are executables, which this terminal cannot run."],
  ["proxy", "It cannot listen for API requests. Use kubectl get --raw PATH."],
]);
/** cobra's SuggestionsMinimumDistance. */
const editsMax = 2;

/** Whether the Levenshtein distance is at most `edits`. */
function isNear(a: string, b: string, edits: number): boolean {
  if (a === "" || b === "") return a.length + b.length <= edits;
  const [restA, restB] = [a.slice(1), b.slice(1)];
  if (a[0] === b[0]) return isNear(restA, restB, edits);
  return edits > 0 && (isNear(restA, restB, edits - 1) || isNear(restA, b, edits - 1) || isNear(a, restB, edits - 1));
}

export function unknownCommand(path: readonly string[], word: string, known: readonly string[]): Error {
  if (path.length > 0 || missingCommands.has(word))
    return unsupported(
      `the command ${quote([...path, word].join(" "))}`,
      missingCommands.get(word) ?? `See '${["kubectl", ...path].join(" ")} --help' for its commands, or use the real kubectl with a lab.`,
    );
  const typed = word.toLowerCase();
  const near = known.filter((name) => name.startsWith(typed) || isNear(typed, name, editsMax));
  const advice = near.length === 0 ? "" : `\n\nDid you mean this?\n${near.map((name) => `\t${name}\n`).join("")}`;
  return new Error(`unknown command ${quote(word)} for "kubectl"${advice}`);
}
