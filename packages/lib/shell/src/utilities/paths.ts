// Utilities that search for paths and take them apart.
import { baseName, FileError, resolvePath } from "../files.js";
import { matchesPattern } from "../language/glob.js";
import type { Command, Process } from "../process.js";
import { formatLines, utility } from "./utility.js";

/** The path and all below it, in the form in which it was given. */
export function walk(caller: Process, path: string, depthMax = Number.POSITIVE_INFINITY): { path: string; isFile: boolean }[] {
  const absolute = resolvePath(caller.cwd, path);
  const type = caller.files.typeOf(absolute);
  if (type === undefined) throw new FileError("ENOENT", path);
  const names = type === "directory" && depthMax > 0 ? caller.files.list(absolute) : [];
  return [{ path, isFile: type === "file" }, ...names.flatMap((name) => walk(caller, path.replace(/\/?$/, "/") + name, depthMax - 1))];
}

export const find: Command = (caller) => {
  const words = [...caller.args];
  const root = (words[0]?.startsWith("-") ? undefined : words.shift()) ?? ".";
  let found = walk(caller, root);
  while (words.length > 0) {
    const [test, value = ""] = words.splice(0, 2);
    if (test === "-name") found = found.filter(({ path }) => matchesPattern(value, baseName(path)));
    else if (test === "-type") found = found.filter(({ isFile }) => value === (isFile ? "f" : "d"));
    else if (test === "-maxdepth") found = walk(caller, root, Number(value)).filter((one) => found.some(({ path }) => path === one.path));
    else throw new Error(`${test} is not supported. Use -name, -type and -maxdepth`);
  }
  caller.stdout(formatLines(found.map(({ path }) => path)));
  return 0;
};

export const basename: Command = utility("", ({ operands: [path = "", suffix = ""], stdout }) => {
  const name = baseName(path.replace(/\/+$/, ""));
  stdout(`${name.endsWith(suffix) ? name.slice(0, name.length - suffix.length) : name}\n`);
});

export const mktemp: Command = utility("d", ({ options, operands, files, stdout }) => {
  if (operands.length > 0) throw new Error("templates are not supported");
  let number = 1;
  while (files.typeOf(`/tmp/tmp.${number}`) !== undefined) number++;
  const path = `/tmp/tmp.${number}`;
  if (options.has("d")) files.createDirectory(path);
  else files.write(path, "");
  stdout(`${path}\n`);
});

/** Files have no modes, and each can be executed. So this only checks that they exist. */
export const chmod: Command = utility("R", (invocation) => {
  for (const path of invocation.operands.slice(1)) walk(invocation, path, 0);
});
