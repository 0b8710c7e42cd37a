#!/usr/bin/env node
// The `lenj` command.
import { createProgram } from "./commands/program.js";

// Exit quietly when the reader closes the pipe, as in `lenj events | head`.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code !== "EPIPE") throw error;
  process.exit();
});

try {
  await createProgram().parseAsync();
} catch (error) {
  process.stderr.write(`lenj: ${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
}
