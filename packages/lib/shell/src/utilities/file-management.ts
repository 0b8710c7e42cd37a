// Utilities that list, create and remove files.
import { baseName, FileError, resolvePath } from "../files.js";
import type { Command, FileSystem } from "../process.js";
import { formatLines, type Invocation, utility } from "./utility.js";

function pathsOf({ operands, cwd }: Invocation, countMin = 1): string[] {
  if (operands.length < countMin) throw new Error("missing operand");
  return operands.map((path) => resolvePath(cwd, path));
}

/** Files have no owner, mode or time, so -l shows the type and the size. */
export const ls: Command = utility("1aAhlrt", ({ operands, options, files, cwd, stdout, stderr }) => {
  if (options.has("t")) stderr("ls: files have no times here, so they are sorted by name\n");
  const format = (directory: string, name: string): string => {
    if (!options.has("l")) return name;
    const path = resolvePath(directory, name);
    return files.typeOf(path) === "file" ? `- ${String(files.read(path).length).padStart(8)} ${name}` : `d ${"".padStart(8)} ${name}`;
  };
  const ofType = (type: string | undefined): string[] =>
    (operands.length === 0 ? ["."] : operands).filter((operand) => files.typeOf(resolvePath(cwd, operand)) === type).sort();
  for (const operand of ofType(undefined)) stderr(`ls: cannot access '${operand}': No such file or directory\n`);
  const sections = ofType("directory").map((operand) => {
    const directory = resolvePath(cwd, operand);
    const names = files.list(directory).filter((name) => options.has("a") || options.has("A") || !name.startsWith("."));
    if (options.has("r")) names.reverse();
    return (operands.length > 1 ? `${operand}:\n` : "") + formatLines(names.map((name) => format(directory, name)));
  });
  stdout([formatLines(ofType("file").map((name) => format(cwd, name))), ...sections].filter(Boolean).join("\n"));
  return ofType(undefined).length > 0 ? 2 : 0;
});

export const mkdir: Command = utility("p", (invocation) => {
  const { files, options } = invocation;
  for (const path of pathsOf(invocation)) {
    if (!options.has("p") && files.typeOf(path) !== undefined) throw new FileError("EEXIST", path);
    if (!options.has("p") && files.typeOf(resolvePath(path, "..")) === undefined) throw new FileError("ENOENT", path);
    files.createDirectory(path);
  }
});

export const touch: Command = utility("", (invocation) => {
  for (const path of pathsOf(invocation)) if (invocation.files.typeOf(path) === undefined) invocation.files.write(path, "");
});

export const rm: Command = utility("rf", (invocation) => {
  const { files, options } = invocation;
  for (const path of pathsOf(invocation)) {
    if (files.typeOf(path) === "directory" && !options.has("r")) throw new FileError("EISDIR", path);
    if (files.typeOf(path) !== undefined || !options.has("f")) files.remove(path);
  }
});

/** Each source with its destination. */
function transfersOf(invocation: Invocation): [string, string][] {
  const sources = pathsOf(invocation, 2);
  const target = sources.pop() ?? "";
  const isDirectory = invocation.files.typeOf(target) === "directory";
  if (!isDirectory && sources.length > 1) throw new FileError("ENOTDIR", target);
  return sources.map((source) => {
    const destination = isDirectory ? resolvePath(target, baseName(source)) : target;
    if (source === "/" || `${destination}/`.startsWith(`${source}/`)) throw new Error(`cannot put ${source} into itself`);
    return [source, destination];
  });
}

function copy(files: FileSystem, from: string, to: string, isRecursive: boolean): void {
  if (isRecursive && files.typeOf(from) === "directory") {
    files.createDirectory(to);
    for (const name of files.list(from)) copy(files, `${from}/${name}`, `${to}/${name}`, true);
  } else files.write(to, files.read(from));
}

export const cp: Command = utility("rRaf", (invocation) => {
  for (const [from, to] of transfersOf(invocation))
    copy(
      invocation.files,
      from,
      to,
      [..."rRa"].some((letter) => invocation.options.has(letter)),
    );
});

export const mv: Command = utility("f", (invocation) => {
  for (const [from, to] of transfersOf(invocation)) {
    copy(invocation.files, from, to, true);
    invocation.files.remove(from);
  }
});

export const tee: Command = utility("a", async (invocation) => {
  const { files, options, stdin, stdout } = invocation;
  const paths = pathsOf(invocation, 0).filter((path) => path !== "/dev/null");
  for (const path of paths) if (!options.has("a") || files.typeOf(path) === undefined) files.write(path, "");
  for await (const text of stdin) {
    stdout(text);
    for (const path of paths) files.write(path, files.read(path) + text);
  }
});
