// What a command sees of its environment.
import type { Clock } from "@lenj/base";

/** Paths are absolute and normalized. Methods throw FileError. */
export interface FileSystem {
  typeOf(path: string): "file" | "directory" | undefined;
  read(path: string): string;
  write(path: string, text: string): void;
  /** Sorted names. */
  list(path: string): string[];
  /** Also creates the parents. */
  createDirectory(path: string): void;
  /** Also removes the contents of a directory. */
  remove(path: string): void;
}

export interface Process {
  /** Without the name of the command. */
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly cwd: string;
  readonly files: FileSystem;
  readonly stdin: AsyncIterable<string>;
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
  /** Present if standard input is a terminal. In raw mode, it delivers every key, including Ctrl-C, without echo. */
  readonly terminal?: { setRawMode(isRaw: boolean): void } | undefined;
  readonly clock: Clock;
  /** Aborts when the process is killed or interrupted. The command may then reject with the signal's reason. */
  readonly signal: AbortSignal;
  /** Registers a handler for SIGTERM. The first process of a container ignores SIGTERM if it has none. */
  readonly onTerminate?: ((handler: () => void) => void) | undefined;
  /** The commands that the process can run, by name. */
  readonly commands: Readonly<Record<string, Command>>;
}

/** Returns the exit code. */
export type Command = (process: Process) => Promise<number> | number;

export async function readAll(input: AsyncIterable<string>): Promise<string> {
  let text = "";
  for await (const chunk of input) text += chunk;
  return text;
}

export async function* inputOf(text: string): AsyncIterable<string> {
  if (text !== "") yield text;
}
