// Each lesson has a directory of its own, because lessons use the same file names.
import { findUnitFile } from "@lenj/course/catalog";
import { unitNameOf } from "@lenj/course/unit";
import type { Input } from "../replay/recording.js";
import { enterDirectory, quote } from "../session/home.js";
import type { Session } from "../session/session.js";

const startPattern = /^lenj +learn +start +([\w-]+)( +--seed[ =]\d+)?$/;

/** If the input starts a unit of the course, returns a script that does so in its directory, in any cluster. */
export function planLessonStart({ terminals, learnHost }: Session, input: Input): string | undefined {
  if (input.type !== "script" && !(input.type === "line" && terminals[input.terminal ?? 1].isAtPrompt)) return undefined;
  const [command, name] = startPattern.exec(input.text.trim()) ?? [];
  const file = name === undefined ? undefined : findUnitFile(learnHost.course, name);
  if (file === undefined) return undefined;
  const aliases = [...terminals[1].shell.aliases].map(([alias, text]) => `alias ${alias}=${quote(text)}`);
  return [...aliases, enterDirectory(unitNameOf(file.path)), command].join("\n");
}
