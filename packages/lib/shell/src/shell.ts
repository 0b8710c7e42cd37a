// A shell whose variables and working directory last from one script to the next.
import { execute, exitCodeOf } from "./language/interpreter.js";
import { parseScript } from "./language/parser.js";
import { copyState, Jump, type ShellState } from "./language/state.js";
import { IncompleteScriptError } from "./language/syntax.js";
import { LineReader } from "./pipe.js";
import { inputOf, type Process } from "./process.js";

export interface ShellOptions extends Pick<Process, "files" | "commands" | "clock">, Partial<Pick<Process, "env" | "cwd">> {
  /** $0, $1 and so on. */
  readonly positional?: readonly string[];
}

export type Streams = Pick<Process, "stdout" | "stderr" | "signal" | "terminal" | "onTerminate"> & Partial<Pick<Process, "stdin">>;

/** What a subshell inherits: variables, aliases, options and the working directory. It is plain data. */
export type ShellEnvironment = Readonly<ShellState>;

const interruptedCode = 130;

export class Shell {
  /** Whether a script has run `exit`. */
  hasExited = false;
  readonly #state: ShellState;

  constructor(private readonly options: ShellOptions) {
    const { env = {}, cwd = "/", positional = ["sh"] } = options;
    this.#state = {
      variables: new Map(Object.entries({ ...env, PWD: cwd, $: "1" })),
      exported: new Set(Object.keys(env)),
      aliases: new Map(),
      options: new Set("B"),
      jobs: new Map(),
      cwd,
      positional,
      status: 0,
    };
  }

  get cwd(): string {
    return this.#state.cwd;
  }

  get aliases(): ReadonlyMap<string, string> {
    return this.#state.aliases;
  }

  get hasRunningJobs(): boolean {
    return [...this.#state.jobs.values()].some(({ signal }) => !signal.aborted);
  }

  copyEnvironment(): ShellEnvironment {
    return copyState(this.#state);
  }

  replaceEnvironment(environment: ShellEnvironment): void {
    Object.assign(this.#state, copyState(environment));
  }

  /** Resolves with the exit code, which is 130 if the signal aborted. Background jobs run until the signal aborts. */
  async run(script: string, streams: Streams): Promise<number> {
    const state = this.#state;
    try {
      await execute(parseScript(script), { ...this.options, ...streams, stdin: new LineReader(streams.stdin ?? inputOf("")), state });
    } catch (error) {
      this.hasExited ||= error instanceof Jump && error.kind === "exit";
      state.status = exitCodeOf(error, streams);
    }
    if (streams.signal.aborted) state.status = interruptedCode;
    return state.status;
  }

  /** False if the script ends inside a quote, a here-document or a compound command. */
  isComplete(script: string): boolean {
    try {
      parseScript(script);
      return true;
    } catch (error) {
      return !(error instanceof IncompleteScriptError);
    }
  }
}
