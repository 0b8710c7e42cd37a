// Values from a file that a container of the pod wrote: NAME='value' lines in a strict part of the shell's syntax.
// Upstream: pkg/kubelet/util/env.

import { KubeletCoreError } from "../errors.js";

/**
 * The value of `key`; undefined when the file does not set it or sets nothing. Values stand in single quotes and may span
 * lines; blank lines and comments are passed by. Throws KubeletCoreError "CONFIG" for a line before it that is not of this form.
 */
export function envFileValue(text: string, key: string): string | undefined {
  const line = /[ \t]*(?:(?:#[^\n]*)?(?:\n|$)|([^\s=#][^\s=]*)=(?:[ \t][^\n]*(?:\n|$)|'([^']*)'[ \t]*(?:#[^\n]*)?(?:\n|$)))/y;
  const lines = text.replaceAll("\r\n", "\n");
  while (line.lastIndex < lines.length) {
    const match = line.exec(lines);
    if (match === null) throw new KubeletCoreError("CONFIG", "couldn't parse env file");
    if (match[1] === key) return match[2] === "" ? undefined : match[2];
  }
  return undefined;
}
