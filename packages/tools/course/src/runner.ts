// Runs the commands of a unit. They see an in-memory file system, and cannot start a process on the host.
import { delay, startDeadline } from "@lenj/base";
import { faultTypes } from "@lenj/faults";
import { standardCommands } from "@lenj/shell/commands";
import { MemoryFiles } from "@lenj/shell/files";
import { type Command, inputOf } from "@lenj/shell/process";
import { Shell } from "@lenj/shell/shell";
import { findMissingLine } from "./conditions.js";
import { UnitError } from "./file/blocks.js";
import type { LearnHost } from "./host.js";
import type { Block, Script, Unit } from "./unit.js";

/** Longer than the kubelet's longest backoff and the default toleration of a lost node. */
export const patienceMs = 360_000;
const kubectlTimeoutMs = 30_000;
const pollIntervalMs = { first: 250, max: 4000 };
const outputLengthMax = 2 ** 20;
/** The other commands read or write the host's files, or run its executables. */
const lenjCommands = [...faultTypes, "faults", "clear", "heal", "resume", "start", "replace", "power", "status", "events", "logs", "why"];

export interface Outcome {
  readonly exitCode: number;
  /** Standard output and standard error. */
  readonly output: string;
}

/** A shell with a directory of its own. */
export interface Terminal {
  /** Stops at the first command that fails. */
  run(script: string): Promise<Outcome>;
  write(name: string, text: string): void;
}

export class Runner {
  readonly #kubectl: Command;

  constructor(
    readonly host: LearnHost,
    readonly unit: Unit,
    readonly signal: AbortSignal,
  ) {
    this.#kubectl = host.kubectl(unit.namespace);
  }

  async tryKubectl(args: readonly string[], input = ""): Promise<Outcome & { readonly stdout: string }> {
    let stdout = "";
    const outcome = await this.#capture(kubectlTimeoutMs, async (write, signal) =>
      this.#kubectl({
        args,
        env: {},
        cwd: "/",
        files: new MemoryFiles(),
        commands: {},
        clock: this.host.clock,
        signal,
        stdin: inputOf(input),
        stderr: write,
        stdout: (text) => {
          stdout += text;
          write(text);
        },
      }),
    );
    return { ...outcome, stdout };
  }

  /** Returns the standard output. Throws Error with kubectl's message. */
  async kubectl(args: readonly string[], input?: string): Promise<string> {
    const { exitCode, stdout, output } = await this.tryKubectl(args, input);
    if (exitCode !== 0) throw new Error(output.replace(stdout, "").trim() || `exit code ${exitCode}`);
    return stdout;
  }

  /** The objects that `kubectl get ARGS` selects. */
  async get<T>(...args: readonly string[]): Promise<T[]> {
    const text = await this.kubectl(["get", ...args, "--ignore-not-found", "-o", "json"]);
    if (text.trim() === "") return [];
    const result = JSON.parse(text) as { kind: string; items: T[] };
    return result.kind === "List" ? result.items : [result as T];
  }

  createTerminal(extra: Readonly<Record<string, Command>> = {}): Terminal {
    const files = new MemoryFiles();
    const lenj: Command = (call) => {
      if (lenjCommands.includes(call.args[0] ?? "")) return this.host.lenj(call);
      call.stderr(`lenj ${call.args[0] ?? ""}: a lesson or incident can run only lenj ${lenjCommands.join(", ")}\n`);
      return 1;
    };
    const commands = { ...standardCommands, ...extra, kubectl: this.host.kubectl(this.unit.namespace), lenj };
    const shell = new Shell({ files, commands, clock: this.host.clock, cwd: "/" });
    return {
      write: (name, text) => files.write(`/${name}`, text),
      run: (script) =>
        this.#capture(patienceMs, (write, signal) => shell.run(`set -e; ${script}`, { stdout: write, stderr: write, signal })),
    };
  }

  /** Writes the files and runs the scripts among `blocks`. Throws UnitError if one does not have its expected result. */
  async execute(blocks: readonly Block[], terminal = this.createTerminal()): Promise<void> {
    for (const block of blocks) {
      if (block.type === "file") terminal.write(block.name, block.text);
      if (block.type === "details") await this.execute(block.blocks, terminal);
      if (block.type !== "script") continue;
      await this.retry(block.flags.includes("retry") ? patienceMs : 0, async () => {
        const outcome = await terminal.run(block.text);
        const problem = findProblem(block, outcome);
        if (problem !== undefined) throw new UnitError(this.unit, block.line, `${problem}:\n${outcome.output.trimEnd()}`);
      });
    }
  }

  /** Repeats `attempt` until it does not throw. After the timeout, throws its last error. */
  async retry(timeoutMs: number, attempt: () => Promise<unknown>): Promise<void> {
    const failure = await this.poll(
      timeoutMs,
      () =>
        attempt().then(
          () => undefined,
          (error: unknown) => error as Error,
        ),
      (error) => error === undefined,
    );
    if (failure !== undefined) throw failure;
  }

  /** Returns the first result that is final, or the last one before the timeout. */
  async poll<T>(
    timeoutMs: number,
    observe: () => Promise<T>,
    isFinal: (result: T) => boolean,
    intervalMsMax: number = pollIntervalMs.max,
  ): Promise<T> {
    const { clock } = this.host;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    for (let intervalMs = pollIntervalMs.first; ; intervalMs = Math.min(2 * intervalMs, intervalMsMax)) {
      const result = await observe();
      this.signal.throwIfAborted();
      const remainingMs = deadlineMs - clock.monotonicMs();
      if (isFinal(result) || remainingMs < 1) return result;
      await delay(clock, Math.min(intervalMs, remainingMs), this.signal);
    }
  }

  async #capture(timeoutMs: number, run: (write: (text: string) => void, signal: AbortSignal) => Promise<number>): Promise<Outcome> {
    const deadline = startDeadline(this.host.clock, timeoutMs, this.signal);
    let output = "";
    try {
      const exitCode = await run((text) => {
        if (output.length < outputLengthMax) output += text;
      }, deadline.signal);
      if (!deadline.signal.aborted) return { exitCode, output };
    } catch (error) {
      if (!deadline.signal.aborted) throw error;
    } finally {
      deadline.cancel();
    }
    this.signal.throwIfAborted();
    return { exitCode: 124, output: `${output}timed out after ${timeoutMs / 1000}s` };
  }
}

function findProblem(script: Script, { exitCode, output }: Outcome): string | undefined {
  if (script.flags.includes("fails") === (exitCode === 0))
    return exitCode === 0 ? "the commands should fail, but succeeded" : `the commands failed with exit code ${exitCode}`;
  const missing = findMissingLine(output, script.output ?? "");
  return missing === undefined ? undefined : `the output lacks the line "${missing}"`;
}
