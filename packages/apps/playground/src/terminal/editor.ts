// Connects `edit FILE` and `kubectl edit` to the page's editor.
import { abortable } from "@lenj/base";
import { FileError, resolvePath } from "@lenj/shell/files";
import type { Command, Process } from "@lenj/shell/process";
import type { TerminalId } from "../replay/recording.js";
import { terminalOf } from "./terminal.js";

export interface EditRequest {
  /** Increases with each request. */
  readonly id: number;
  readonly path: string;
  /** A command waits until the file is saved. */
  readonly isAwaited: boolean;
  /** Where that command runs. */
  readonly terminal?: TerminalId;
}

export class Editor {
  /** The latest one. */
  request: EditRequest | undefined;
  lastId = 0;
  readonly #waiting = new Map<string, (text: string) => void>();

  readonly command: Command = ({ args, cwd, files, stderr }) => {
    const [name] = args;
    if (name === undefined || name.startsWith("-") || args.length > 1) {
      stderr("Usage: edit FILE\n");
      return 2;
    }
    const path = resolvePath(cwd, name);
    if (files.typeOf(path) === "directory") throw new FileError("EISDIR", name);
    this.request = { id: ++this.lastId, path, isAwaited: false };
    return 0;
  };

  /** Resolves with the saved text. */
  readonly editText = async (text: string, { files, env, signal }: Process): Promise<string> => {
    const id = ++this.lastId;
    const path = `/tmp/kubectl-edit-${id}.yaml`;
    files.write(path, text);
    this.request = { id, path, isAwaited: true, terminal: terminalOf(env) };
    try {
      return await abortable(signal, (resolve) => void this.#waiting.set(path, resolve));
    } finally {
      this.#waiting.delete(path);
      // The other terminal may have opened the editor since.
      if (this.request?.id === id) this.request = undefined;
      files.remove(path);
    }
  };

  onSaved(path: string, text: string): void {
    this.#waiting.get(path)?.(text);
  }
}
