// Tab completion. It reads the cluster as an observer, so it is no action and works while time stands still.

import { listUnits } from "@lenj/course/catalog";
import { subcommands } from "@lenj/course/usage";
import { complete } from "@lenj/lab-commands/completion";
import { resolvePath } from "@lenj/shell/files";
import type { TerminalId } from "../replay/recording.js";
import { home } from "../session/home.js";
import type { Session } from "../session/session.js";
import { shapeOfProgram } from "./program.js";

/** Candidates for the last word of `line`. */
export async function completeLine(session: Session, line: string, terminal: TerminalId = 1): Promise<string[]> {
  const { shell } = session.terminals[terminal];
  const [first = "", ...rest] = (line.split(/[|;&(]/).at(-1) ?? "").trimStart().split(/\s+/);
  const word = rest.at(-1);
  if (word === undefined)
    return [...new Set([...Object.keys(session.commands), ...shell.aliases.keys()])].filter((command) => command.startsWith(first)).sort();
  // Once, as the shell expands it.
  const [name = "", ...words] = [...(shell.aliases.get(first) ?? first).trim().split(/\s+/), ...rest];
  const isFile = ["-f", "--filename", ">", ">>", "<"].includes(words.at(-2) ?? "") && !words.includes("logs");
  const found = isFile ? [] : await completeArguments(session, name, words);
  return (found.length > 0 ? found : listPaths(session, shell.cwd, word)).filter((candidate) => candidate.startsWith(word));
}

async function completeArguments({ kubectl, programs, lab, learnHost }: Session, name: string, words: string[]): Promise<string[]> {
  if (name === "kubectl") return kubectl.complete(words, lab.observer.transport);
  const program = programs.find((each) => each.name === name);
  if (program === undefined) return [];
  if (words[0] === "learn" && words.length === 2) return Object.keys(subcommands);
  if (words[0] === "learn" && words[1] === "start")
    return listUnits(learnHost.course)
      .map((unit) => unit.name)
      .filter((unit) => unit.startsWith(words[2] ?? ""));
  const { faults } = await lab.observer.lab.capabilities();
  const { processes, nodes } = await lab.observer.lab.status();
  const targets = Object.entries(faults).find(([type]) => type === words[0])?.[1];
  const named: Record<string, string[]> = {
    state: ["on", "off"],
    process: processes.map((process) => process.name),
    node: nodes.map((node) => node.name),
    id: (await lab.observer.lab.faults()).map(({ id }) => id),
  };
  return complete(shapeOfProgram(program), words, (argument) => targets ?? named[argument] ?? []);
}

function listPaths({ files }: Session, cwd: string, word: string): string[] {
  const start = word.slice(0, word.lastIndexOf("/") + 1);
  const directory = resolvePath(cwd, start.replace(/^~/, home));
  if (files.typeOf(directory) !== "directory") return [];
  return files.list(directory).map((name) => start + name + (files.typeOf(resolvePath(directory, name)) === "directory" ? "/" : ""));
}
