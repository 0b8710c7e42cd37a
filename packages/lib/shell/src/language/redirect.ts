// Applies redirections to a command's streams.
import { resolvePath } from "../files.js";
import { LineReader } from "../pipe.js";
import { inputOf } from "../process.js";
import type { Context } from "./state.js";
import { type Redirection, ShellError } from "./syntax.js";

/** `target` is the expanded word. Throws FileError. */
export function redirect(context: Context, { descriptor, operator }: Redirection, target: string): Context {
  if (descriptor > 2 || (operator === ">&" && !/^[12]$/.test(target))) throw new ShellError("Only file descriptors 0 to 2 are supported");
  if (operator.startsWith(">")) return { ...context, [descriptor === 2 ? "stderr" : "stdout"]: openOutput(context, operator, target) };
  const readFile = (): string => (target === "/dev/null" ? "" : context.files.read(resolvePath(context.state.cwd, target)));
  return {
    ...context,
    terminal: undefined,
    stdin: new LineReader(inputOf(operator === "<" ? readFile() : operator === "<<<" ? `${target}\n` : target)),
  };
}

function openOutput({ files, state, stdout, stderr }: Context, operator: string, target: string): (text: string) => void {
  if (operator === ">&") return target === "1" ? stdout : stderr;
  const path = resolvePath(state.cwd, target);
  if (path === "/dev/null") return () => {};
  if (path === "/dev/stdout") return stdout;
  if (path === "/dev/stderr") return stderr;
  files.write(path, operator === ">>" && files.typeOf(path) === "file" ? files.read(path) : "");
  return (text) => {
    // Output to a file that was deleted meanwhile is lost, as on Linux.
    if (files.typeOf(path) === "file") files.write(path, files.read(path) + text);
  };
}
