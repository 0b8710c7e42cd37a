// Every `lenj` command in the manual is one: its name, its arguments, its flags and their values.

import { readdirSync, readFileSync } from "node:fs";
import { lenjPath } from "@lenj/base/installation";
import type { Command } from "commander";
import { createProgram } from "./program.js";

const root = lenjPath();
const pages = [
  "README.md",
  "examples/README.md",
  "deploy/README.md",
  ...readdirSync(`${root}docs`, { recursive: true }).map((name) => `docs/${String(name)}`),
]
  .filter((name) => name.endsWith(".md") && !name.startsWith("docs/reference/"))
  .sort();

/** As typed after `lenj`, up to a comment or another command of the shell. */
function commandsOf(text: string): string[] {
  const spans = [...text.matchAll(/`([^`\n]+)`/g)].map(([, span = ""]) => span);
  const found = [...text.replaceAll("`", "\n").split("\n"), ...spans].flatMap((line) => {
    const typed = /(?:^|\$\(|[;|] *|\t| {4})(?:npx )?lenj ((?:[^#;|><)&"]|"[^"]*")+)/.exec(line)?.[1]?.trim();
    return typed === undefined || /^[A-Z]|\.\.\./.test(typed) ? [] : [typed.replaceAll("\\", "")];
  });
  return [...new Set(found)];
}

/** Takes a command line apart as the real program does, and does nothing. */
function understand(command: string): void {
  const program = createProgram();
  const disarm = (one: Command): void => {
    one.exitOverride().configureOutput({ writeErr: () => {}, writeOut: () => {} });
    if (one.commands.length === 0) one.action(() => {});
    one.commands.forEach(disarm);
  };
  disarm(program);
  program.parse(
    (command.match(/(?:'[^']*'|"[^"]*"|\S)+/g) ?? []).map((word) => word.replace(/^\$.*/, "x").replaceAll(/["']/g, "")),
    { from: "user" },
  );
}

describe("the manual", () => {
  it.each(pages)("%s", (page) => {
    const wrong = commandsOf(readFileSync(`${root}${page}`, "utf8")).flatMap((command) => {
      // Only the playground's `lenj` has it. packages/apps/playground/src/session/session.int.test.ts runs that page.
      if (page === "docs/how-to/playground.md" && command.startsWith("image define ")) return [];
      try {
        understand(command);
        return [];
      } catch (error) {
        // Prose may name a command alone.
        const { code } = error as { code: string };
        if (["commander.missingArgument", "commander.version"].includes(code)) return [];
        if (code === "commander.help" && !command.includes(" ")) return [];
        return [`lenj ${command}: ${(error as Error).message}`];
      }
    });
    expect(wrong).toEqual([]);
  });

  it("is found to have commands", () => expect(commandsOf(readFileSync(`${root}docs/how-to/labs.md`, "utf8")).length).toBeGreaterThan(20));
});
