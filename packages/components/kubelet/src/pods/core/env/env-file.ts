// Values from a file that a container of the pod wrote: NAME='value' lines in a strict part of the shell's syntax.
// Upstream: pkg/kubelet/util/env.

import { cut } from "@lenj/base";
import { KubeletCoreError } from "../errors.js";

/**
 * The value of `key`; undefined when the file does not set it or sets nothing. Values stand in single quotes and may span
 * lines; blank lines and comments are passed by. Throws KubeletCoreError "CONFIG" for a line before it that is not of this form.
 */
export function envFileValue(text: string, key: string): string | undefined {
  const line = /[ \t]*(?:(?:#[^\n]*)?(?:\n|$)|([^\s=#][^\s=]*)=(?:[ \t][^\n]*(?:\n|$)|'([^']*)'[ \t]*(?:#[^\n]*)?(?:\n|$)))/y;
  const lines = text.replaceAll("\r\n", "\n");
  while (line.lastIndex < lines.length) {
    const start = line.lastIndex;
    const match = line.exec(lines);
    if (match === null) {
      const number = lines.slice(0, start).split("\n").length;
      const format = "couldn't parse env file: invalid environment variable format";
      throw new KubeletCoreError("CONFIG", `${format} at line ${number}: ${describeFault(lines.slice(start))}`);
    }
    if (match[1] === key) return match[2] === "" ? undefined : match[2];
  }
  return undefined;
}

/** What is wrong with the first line of `text`, in upstream's words. */
function describeFault(text: string): string {
  const [line = ""] = text.split("\n", 1);
  const [name, value] = cut(line.trimStart(), "=");
  if (value === undefined) return "missing '='";
  if (name.trimEnd() === "") return "empty variable name";
  if (/\s/.test(name)) return "whitespace before '=' is not allowed";
  if (!value.startsWith("'")) return "value must be enclosed in single quotes";
  return text.split("'").length === 2 ? "unclosed single quote" : "unexpected content after closing quote";
}
