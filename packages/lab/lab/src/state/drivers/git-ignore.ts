// Lenj's part of a .gitignore file. The rest of the file is the user's, and is kept byte for byte.
import { existsSync, readFileSync } from "node:fs";
import { removeDurably, writeDurably } from "@lenj/base/durable";

const [begin, end] = ["# Lenj's lab, with its keys and Secrets. `lenj down --purge` removes these lines.", "# End of Lenj's lab."];
/** A user's file gets a line break before the block, because it may not end with one. */
const block = /(\r?\n)?# Lenj's lab,[\s\S]*?# End of Lenj's lab\.(\r?\n(?=$))?/;

/** Makes git ignore `patterns` in `directory`, in place of those of an earlier call. With none, it removes a file that Lenj created. */
export function ignoreInGit(directory: string, patterns: readonly string[]): void {
  const file = `${directory}/.gitignore`;
  // Latin-1 maps each byte to one character.
  const before = existsSync(file) ? readFileSync(file, "latin1") : "";
  const users = before.replace(block, "");
  const own = [begin, ...(users === "" ? ["/.gitignore"] : []), ...patterns, end, ""].join("\n");
  const after = patterns.length === 0 ? users : users === "" ? own : `${users}\n${own}`;
  if (after === before) return;
  if (after === "") removeDurably(file);
  else writeDurably(file, Buffer.from(after, "latin1"), { draftSuffix: ".lenj-tmp", ...(before === "" && { mode: 0o644 }) });
}
