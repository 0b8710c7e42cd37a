// The execution environment of a shell. A subshell gets a copy.
import type { LineReader } from "../pipe.js";
import type { Process } from "../process.js";

export interface Job {
  readonly exited: Promise<number>;
  readonly kill: () => void;
  /** Aborts when it is killed or exits. */
  readonly signal: AbortSignal;
}

export interface ShellState {
  readonly variables: Map<string, string>;
  readonly exported: Set<string>;
  readonly aliases: Map<string, string>;
  /** The letters of `set -eu` and so on. B is brace expansion, and P is pipefail. */
  readonly options: Set<string>;
  readonly jobs: Map<string, Job>;
  cwd: string;
  /** $0, $1 and so on. */
  positional: readonly string[];
  status: number;
  /** The script of `trap`, once SIGTERM has arrived and until it runs. */
  pendingTrap?: string | undefined;
  interruptWait?: (() => void) | undefined;
}

export interface Context extends Omit<Process, "args" | "env" | "cwd"> {
  readonly state: ShellState;
  readonly stdin: LineReader;
  /** The exit code is being tested, so `set -e` does not apply. */
  readonly isCondition?: boolean;
  /** Of nested `eval` and `source`. */
  readonly depth?: number;
  /** The aliases whose text is being executed, in which their own names are commands. */
  readonly expanding?: readonly string[];
}

/** Thrown to leave a script or a loop. */
export class Jump extends Error {
  constructor(
    readonly kind: "exit" | "break" | "continue",
    readonly status = 0,
  ) {
    super(kind);
  }
}

export function copyState({ variables, exported, aliases, options, cwd, positional, status }: ShellState): ShellState {
  const copies = { variables: new Map(variables), exported: new Set(exported), aliases: new Map(aliases), options: new Set(options) };
  return { ...copies, jobs: new Map(), cwd, positional, status };
}

export const environmentOf = ({ variables, exported }: ShellState): Record<string, string> =>
  Object.fromEntries([...variables].filter(([name]) => exported.has(name)));
