import { writeFileSync } from "node:fs";
import { temporaryDirectory } from "@lenj/base/testing";
import type { Command } from "commander";
import { completeWords } from "./actions/complete.js";
import { readUpConfig } from "./actions/up-config.js";
import { ProgramContext } from "./commands/context.js";
import { createProgram } from "./commands/program.js";

const upCommand = (): Command => createProgram().commands.find((command) => command.name() === "up") as Command;

function parseFlags(line: string): unknown {
  const up = upCommand()
    .exitOverride()
    .configureOutput({ writeErr: () => {} });
  up.parseOptions(line.split(" "));
  return up.opts();
}

describe("the former option names of `lenj up`", () => {
  const file = `${temporaryDirectory("up-config")}/lab.yaml`;
  const parseFile = (text: string): unknown => {
    writeFileSync(file, text);
    return readUpConfig(file, upCommand());
  };

  it.each([
    ["--pretend-nodes 5", "--fake-nodes 5", { fakeNodes: 5 }],
    ["--pretend-nodes=0", "--fake-nodes=0", { fakeNodes: 0 }],
    ["--outside", "--egress", { egress: true }],
    ["--no-outside", "--no-egress", { egress: false }],
  ])("%s means %s", (former, current, flags) => {
    expect(parseFlags(former)).toEqual(flags);
    expect(parseFlags(current)).toEqual(flags);
  });

  it("are validated like the current ones", () => expect(() => parseFlags("--pretend-nodes 1001")).toThrow("from 0 to 1000"));

  it("work as keys of a --config file", () => {
    expect(parseFile("pretend-nodes: 5\noutside: false\n")).toEqual({ fakeNodes: 5, egress: false });
    expect(parseFile("fake-nodes: 5\negress: false\n")).toEqual({ fakeNodes: 5, egress: false });
  });

  it("cannot be set together with the current key", () =>
    expect(() => parseFile("fake-nodes: 5\npretend-nodes: 6\n")).toThrow("lab.yaml:2: pretend-nodes is the former name of fake-nodes"));

  it("are left out of help, completion and the list of valid keys", () => {
    const program = createProgram();
    const completed = completeWords(program, ["up", "--"], new ProgramContext(program));
    for (const text of [upCommand().helpInformation(), completed]) {
      expect(text).toContain("--fake-nodes");
      expect(text).not.toMatch(/pretend|outside/);
    }
    expect(() => parseFile("nods: 1\n")).toThrow(/must be one of (?!.*(pretend|outside)).*fake-nodes/);
  });
});
