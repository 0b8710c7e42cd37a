// The utilities of a user's terminal. Containers have only the standard ones.
import { standardCommands } from "./commands.js";
import { jq } from "./jq/jq.js";
import type { Command } from "./process.js";
import { column } from "./utilities/column.js";
import { time, which } from "./utilities/control.js";
import { diff } from "./utilities/diff.js";
import { bash } from "./utilities/sh.js";
import { contentsOf, utility } from "./utilities/utility.js";
import { watch } from "./utilities/watch.js";

/** The terminal scrolls, so it prints everything, as less does into a pipe. */
const less = utility("RSFX", async (invocation) => {
  for await (const chunk of contentsOf(invocation)) invocation.stdout(chunk);
});

export const terminalCommands: Readonly<Record<string, Command>> = {
  ...standardCommands,
  bash,
  column,
  diff,
  jq,
  less,
  more: less,
  time,
  watch,
  which,
};
