// The utilities of a user's terminal. Containers have only the standard ones.
import { standardCommands } from "./commands.js";
import { jq } from "./jq/jq.js";
import type { Command } from "./process.js";
import { diff } from "./utilities/diff.js";
import { watch } from "./utilities/watch.js";

export const terminalCommands: Readonly<Record<string, Command>> = { ...standardCommands, diff, jq, watch };
