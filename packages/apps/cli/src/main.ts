// The `lenj` command.
import { messageOf } from "@lenj/base";
import { allowConcurrentWaits } from "@lenj/base/listeners";
import { createProgram } from "./commands/program.js";
import { wrapperCommand } from "./docker/wrapper-script.js";

// Exit quietly when the reader closes the pipe, as in `lenj events | head`. A command that must finish something adds a listener.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code !== "EPIPE") throw error;
  if (process.stdout.listenerCount("error") === 1) process.exit();
});

async function main(): Promise<void> {
  // A lab's processes and images need real files, and Plug'n'Play keeps packages in archives.
  if (process.versions["pnp"] !== undefined)
    throw new Error("Yarn's Plug'n'Play is not supported. Run `yarn config set nodeLinker node-modules`, then `yarn install`.");
  allowConcurrentWaits();
  // Docker's arguments must arrive as they are.
  if (process.argv[2] === wrapperCommand) process.exitCode = await (await import("./actions/docker.js")).docker(process.argv.slice(3));
  else await createProgram().parseAsync();
}

main().catch((error: unknown) => {
  process.stderr.write(`lenj: ${messageOf(error)}\n`);
  process.exitCode = 1;
});
