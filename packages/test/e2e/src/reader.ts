// A reader of the manual, who types its commands as they stand there: in a folder with the examples, with the lab in `.lenj`.
//
// Owns:  the folder, with a home of its own, and the labs that were made there.

import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { existsSync, lstatSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { noteCommand } from "@lenj/base/testing";
import { asOrdinaryUser, eventually, Lab, repository, run } from "./lab.js";

/** What stands in the manual, and what it is here: a name for NAME, a free port for 8080. */
export type Given = Readonly<Record<string, string | number>>;

const waitMsMax = 60_000;

export class Reader {
  readonly folder = mkdtempSync(`${tmpdir()}/lenj-reader-`);
  /** A command that takes longer is killed. */
  timeoutMs = 180_000;
  /** Each shell begins with them. */
  readonly #settings: string[] = [];
  #prefix: readonly string[];

  /** Without a lab the reader brings one up. `prefix` precedes each shell. */
  constructor(lab?: Lab, prefix: readonly string[] = []) {
    this.#prefix = prefix;
    if (lab !== undefined) symlinkSync(lab.state, `${this.folder}/.lenj`);
    for (const name of ["examples", "node_modules"]) symlinkSync(`${repository}${name}`, `${this.folder}/${name}`);
    mkdirSync(`${this.folder}/home`);
  }

  /** With LENJ_E2E_ROOTLESS=1, an ordinary user types the commands. */
  rootlessIfRequested(): this {
    if (process.env["LENJ_E2E_ROOTLESS"] !== "1") return this;
    execFileSync("chown", ["nobody:", this.folder]);
    this.#prefix = asOrdinaryUser(`${this.folder}/home`);
    return this;
  }

  /** The lab that the reader brought up. */
  get lab(): Lab {
    return this.#labAt(`${this.folder}/.lenj`);
  }

  /** Types a command, and `then` others in the same shell; returns what they said. Throws Error unless they end well. */
  async type(command: string, given: Given = {}, then = ""): Promise<string> {
    const typed = `${fill(command, given)}\n${then}`;
    const { code, stdout, stderr } = await run(...this.#shell(typed), { ...this.#place, timeoutMs: this.timeoutMs });
    if (code !== 0) throw new Error(`${typed} ended with ${code}:\n${stdout}${stderr}`);
    noteCommand(command);
    if (command.startsWith("export ")) this.#settings.push(typed);
    return stdout + stderr;
  }

  /** Types a command that goes on, waits for what it is to say, and presses Ctrl-C. */
  async watch(command: string, expected: RegExp, given: Given = {}): Promise<void> {
    const child = spawn(...this.#shell(fill(command, given)), { ...this.#place, detached: true });
    let said = "";
    for (const output of [child.stdout, child.stderr]) output.setEncoding("utf8").on("data", (text: string) => (said += text));
    const ended = new Promise<void>((resolve) => child.once("close", () => resolve()));
    try {
      await eventually(`${command} to say ${expected}`, async () => expected.test(said), waitMsMax);
      noteCommand(command);
    } catch (error) {
      throw new Error(`${(error as Error).message}; it said:\n${said}`, { cause: error });
    } finally {
      interrupt(child);
      await ended;
    }
  }

  /** One `lenj up` with all that these say, and `more`: a lab may show several of the manual's at a time. */
  async bringUp(commands: readonly string[], more = "", given: Given = {}): Promise<Lab> {
    const flags = commands.map((command) => fill(command, given).replace(/^lenj up */, ""));
    await this.type(`lenj up ${flags.join(" ")} ${more}`);
    for (const command of commands) noteCommand(command);
    return this.lab;
  }

  /** Ends the labs that the reader made, and forgets all. */
  async close(): Promise<void> {
    const named = `${this.folder}/home/.local/state/lenj/named`;
    const own = lstatSync(this.lab.state, { throwIfNoEntry: false })?.isDirectory() === true ? [this.lab.state] : [];
    for (const state of [...own, ...(existsSync(named) ? readdirSync(named).map((name) => `${named}/${name}`) : [])])
      await this.#labAt(state).down();
    rmSync(this.folder, { recursive: true, force: true });
  }

  #labAt(state: string): Lab {
    return Object.assign(new Lab(state), { prefix: this.#prefix });
  }

  #shell(command: string): [program: string, args: string[]] {
    const [program = "", ...args] = [...this.#prefix, "bash", "-ec", [...this.#settings, command].join("\n")];
    return [program, args];
  }

  get #place(): { readonly cwd: string; readonly env: NodeJS.ProcessEnv } {
    const { NODE_TEST_CONTEXT: _, JEST_WORKER_ID: __, NODE_ENV: ___, LENJ_STATE: ____, XDG_STATE_HOME: _____, ...env } = process.env;
    // Last, a kubectl for machines that have none.
    const path = `${repository}node_modules/.bin:${env["PATH"]}:${repository}dist/envtest`;
    return { cwd: this.folder, env: { ...env, HOME: `${this.folder}/home`, PATH: path } };
  }
}

const fill = (command: string, given: Given): string =>
  Object.entries(given).reduce((text, [name, value]) => text.replaceAll(name, String(value)), command);

/** As a terminal does: everything that was started by the command is told. */
function interrupt({ pid, exitCode }: ChildProcess): void {
  if (pid !== undefined && exitCode === null) process.kill(-pid, "SIGINT");
}
