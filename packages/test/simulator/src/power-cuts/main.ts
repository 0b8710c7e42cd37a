import { runCommand } from "./drivers/command.js";

process.exitCode = await runCommand();
