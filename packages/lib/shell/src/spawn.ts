// Finds a command by its name and runs it.
import { messageOf } from "@lenj/base";
import { untilAborted } from "./cancellation.js";
import { resolvePath } from "./files.js";
import type { Process } from "./process.js";

/** An error of the command becomes a message and exit code 1. Rejects only if the signal aborts. */
export async function spawn([path = "", ...args]: readonly string[], parent: Omit<Process, "args">): Promise<number> {
  const { commands, files, cwd, signal, stderr } = parent;
  const name = path.replace(/^(\/usr(\/local)?)?\/s?bin\//, "");
  const command = Object.hasOwn(commands, name) ? commands[name] : undefined;
  if (command === undefined) {
    if (path.includes("/") && files.typeOf(resolvePath(cwd, path)) === "file") return await spawn(["sh", path, ...args], parent);
    stderr(`sh: ${path}: not found\n`);
    return 127;
  }
  try {
    return await untilAborted(signal, command({ ...parent, args }));
  } catch (error) {
    signal.throwIfAborted();
    stderr(`${name}: ${messageOf(error)}\n`);
    return 1;
  }
}
