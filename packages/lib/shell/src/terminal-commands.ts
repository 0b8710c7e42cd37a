// The utilities of a user's terminal. Containers have only the standard ones.
import { standardCommands } from "./commands.js";
import type { Command } from "./process.js";
import { diff } from "./utilities/diff.js";

export const terminalCommands: Readonly<Record<string, Command>> = { ...standardCommands, diff };
