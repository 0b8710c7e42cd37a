// An interactive shell. Its output includes the prompts and the echo of each line, so a replay reproduces the whole screen.
//
// Owns: the foreground command and the input that nobody has read yet.
// T1. A line goes to the foreground command if that reads it, and otherwise to the shell afterwards. A script only goes to the shell.
// T2. An interrupt ends the foreground command and discards the unread input.
import type { Process } from "@lenj/shell/process";
import type { Shell, ShellEnvironment } from "@lenj/shell/shell";
import type { TerminalId, TerminalInput } from "../replay/recording.js";
import { shortenPath } from "../session/home.js";
import { isWatching } from "./watching.js";

export interface TerminalState {
  /** The script that runs in the foreground. */
  readonly running?: string | undefined;
  readonly queued: number;
  readonly isRaw: boolean;
}

export interface SavedTerminal {
  readonly environment: ShellEnvironment;
  readonly history: readonly string[];
  readonly screen: string;
  readonly partial: string;
  readonly unread: readonly Unread[];
  /** A foreground command that only watches. */
  readonly watching: string | undefined;
}

type Unread = Exclude<TerminalInput, { type: "interrupt" }>;

/** A command finds its terminal in its environment. */
export const secondTerminalEnv = { TTY: "/dev/pts/2" };
export const terminalOf = (env: Process["env"]): TerminalId => (env["TTY"] === secondTerminalEnv.TTY ? 2 : 1);

/** Older output that nobody took is dropped. */
const outputLengthMax = 200_000;

const append = (output: string, text: string): string =>
  output.length + text.length > 2 * outputLengthMax ? (output + text).slice(-outputLengthMax) : output + text;

export class Terminal {
  /** The commands that this session has run here. */
  readonly history: string[] = [];
  #unread: Unread[] = [];
  #reader: ((result: IteratorResult<string>) => void) | undefined;
  #foreground: { readonly script: string; readonly stop: AbortController } | undefined;
  /** The lines of a command that is not complete yet. */
  #partial = "";
  #isRaw = false;
  #output = "";
  /** The latest output, whether or not it was taken. */
  #screen = "";
  #isAtLineStart = true;

  constructor(
    readonly shell: Shell,
    greeting: string,
  ) {
    this.write(greeting);
    this.#prompt();
  }

  get state(): TerminalState {
    return {
      running: this.#foreground?.script,
      queued: this.#unread.filter((input) => "text" in input && input.text.trim() !== "").length,
      isRaw: this.#isRaw,
    };
  }

  /** The shell would run the next line at once, as a command of its own. */
  get isAtPrompt(): boolean {
    return this.#foreground === undefined && this.#partial === "";
  }

  readonly write = (text: string): void => {
    if (text === "") return;
    this.#output = append(this.#output, text);
    this.#screen = append(this.#screen, text);
    this.#isAtLineStart = text.endsWith("\n") || text === clearScreen;
  };

  /** Writes a line of its own, and a new prompt if the shell is waiting. */
  notify(text: string): void {
    this.write(`${this.#isAtLineStart ? "" : "\n"}${text}\n`);
    if (this.#foreground !== undefined) return;
    if (this.#partial === "") this.#prompt();
    else this.write("> ");
  }

  /** The output since the last call. */
  takeOutput(): string {
    const output = this.#output;
    this.#output = "";
    return output;
  }

  /** Undefined while a command runs that cannot simply start again. */
  save(): SavedTerminal | undefined {
    const { shell } = this;
    const watching = this.#foreground?.script;
    if (shell.hasRunningJobs || (watching !== undefined && !isWatching(watching, shell.aliases))) return undefined;
    const [history, unread] = [[...this.history], [...this.#unread]];
    return { environment: shell.copyEnvironment(), history, screen: this.#screen, partial: this.#partial, unread, watching };
  }

  /** Call it on a new terminal. Its output begins with the saved screen. */
  restore({ environment, history, screen, partial, unread, watching }: SavedTerminal, notice: string): void {
    this.shell.replaceEnvironment(environment);
    this.history.push(...history);
    [this.#output, this.#screen, this.#partial, this.#unread] = ["", "", partial, [...unread]];
    this.write(screen);
    if (watching === undefined) return notice === "" ? undefined : this.notify(notice);
    this.write(`${this.#isAtLineStart ? "" : "\n"}${notice && `${notice}\n`}Starting again: ${watching}\n`);
    void this.#run(watching);
  }

  receive(input: TerminalInput): void {
    if (input.type === "interrupt") this.#interrupt();
    else this.#unread.push(input);
    this.#deliver();
  }

  #interrupt(): void {
    this.#unread = [];
    this.#partial = "";
    this.write("^C\n");
    if (this.#foreground === undefined) this.#prompt();
    else this.#foreground.stop.abort();
  }

  #deliver(): void {
    while (this.#foreground === undefined && this.#unread.length > 0) {
      const input = this.#unread.shift();
      if (input?.type === "line") this.#onLine(input.text);
      if (input?.type === "script") this.#onScript(input.text);
    }
    const index = this.#unread.findIndex(({ type }) => type !== "script");
    const input = this.#unread[index];
    if (this.#reader === undefined || input === undefined) return;
    this.#unread.splice(index, 1);
    if (input.type === "line" && !this.#isRaw) this.write(`${input.text}\n`);
    this.#reader(
      input.type === "eof" ? { done: true, value: undefined } : { value: input.type === "line" ? `${input.text}\n` : input.text },
    );
    this.#reader = undefined;
  }

  /** Enters the script's first command, and puts the rest back. */
  #onScript(text: string): void {
    const lines = text.trimEnd().split("\n");
    this.#partial = "";
    while (lines.length > 0 && this.#foreground === undefined) this.#onLine(lines.shift() ?? "");
    if (lines.length > 0) this.#unread.unshift({ type: "script", text: lines.join("\n") });
  }

  #onLine(text: string): void {
    this.write(`${text}\n`);
    const script = `${this.#partial}${text}\n`;
    this.#partial = this.shell.isComplete(script) ? "" : script;
    if (this.#partial !== "") return this.write("> ");
    if (script.trim() !== "") this.history.push(script.trim());
    void this.#run(script);
  }

  async #run(script: string): Promise<void> {
    const stop = new AbortController();
    const isForeground = (): boolean => this.#foreground?.stop === stop;
    const next = (): Promise<IteratorResult<string>> =>
      new Promise((resolve) => {
        if (!isForeground()) return resolve({ done: true, value: undefined });
        this.#endReader();
        this.#reader = resolve;
        this.#deliver();
      });
    this.#foreground = { script: script.trim(), stop };
    await this.shell.run(script, {
      stdin: { [Symbol.asyncIterator]: () => ({ next }) },
      stdout: this.write,
      stderr: this.write,
      signal: stop.signal,
      terminal: {
        setRawMode: (isRaw) => {
          if (isForeground()) this.#isRaw = isRaw;
        },
      },
    });
    this.#endReader();
    this.#foreground = undefined;
    this.#isRaw = false;
    this.#prompt();
    this.#deliver();
  }

  #endReader(): void {
    this.#reader?.({ done: true, value: undefined });
    this.#reader = undefined;
  }

  #prompt(): void {
    this.write(`${this.#isAtLineStart ? "" : "\n"}\x1b[1;34m${shortenPath(this.shell.cwd)} $\x1b[0m `);
  }
}

export const clearScreen = "\x1b[H\x1b[2J";
