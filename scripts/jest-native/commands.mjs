// Observes the command lines that a test file starts, for scripts/test/manual.mjs.
import { subscribe } from "node:diagnostics_channel";
import { appendFileSync } from "node:fs";

/** Tests that run Jest themselves must not inherit it. */
const { LENJ_TEST_COMMANDS: file } = process.env;
delete process.env.LENJ_TEST_COMMANDS;
const commands = new Set();

if (file !== undefined) {
  subscribe("child_process", ({ process: child }) => child.once("spawn", () => commands.add(child.spawnargs.join(" "))));
  // What a shell ran for a test: see `noteCommand` in @lenj/base/testing.
  subscribe("lenj.test.command", (command) => commands.add(command));
}

/** Adds the commands since the last call to the JSON lines of LENJ_TEST_COMMANDS. */
export function reportCommands(path) {
  if (file !== undefined) appendFileSync(file, `${JSON.stringify({ path, commands: [...commands] })}\n`);
  commands.clear();
}
