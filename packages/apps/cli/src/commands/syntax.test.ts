// The playground's parser against commander, on the commands that both have.
import { formatHelp, parseCommandLine } from "@lenj/lab-commands/command-line";
import { faultCommands } from "@lenj/lab-commands/faults";
import * as inspection from "@lenj/lab-commands/inspection";
import { Command } from "commander";
import { addSyntax } from "./syntax.js";

function outcomeOf(parse: () => unknown): unknown {
  try {
    return parse();
  } catch (error) {
    return (error as Error).message.replace(/^error: /, "");
  }
}

it.each([...faultCommands, ...Object.values(inspection)])("lenj $name has the same results, errors and help", (syntax) => {
  const define = (): Command =>
    addSyntax(
      new Command("lenj")
        .exitOverride()
        .showSuggestionAfterError(false)
        .configureOutput({ writeErr: () => {} }),
      syntax,
    ).action(() => {});
  const flags = (syntax.options ?? []).flatMap(({ usage }) => usage.match(/-[\w-]+/g) ?? []);
  const operands = ["", "a", "a 5s", "a -5m", "a b c d", "-", "-- --a", "a --unknown"];
  for (const line of [
    ...operands,
    ...flags.flatMap((flag) => [`a ${flag}`, `${flag} 5s a`, `a 5s ${flag} -1`, ...(flag.length > 2 ? [`a ${flag}=3`] : [])]),
  ]) {
    const words = line.split(" ").filter((word) => word !== "");
    const expected = outcomeOf(() => {
      const command = define().parse(words, { from: "user" });
      return { args: command.processedArgs, options: command.opts() };
    });
    expect([line, outcomeOf(() => parseCommandLine(syntax, words))]).toEqual([line, expected]);
  }
  const linesOf = (help: string): string[] => help.split("\n").map((line) => line.replace(/ +/g, " "));
  expect(linesOf(formatHelp("lenj", syntax))).toEqual(linesOf(define().configureHelp({ helpWidth: 1_000 }).helpInformation()));
});
