// One process of the lab: started, watched, started again, told to stop.
//
// Owns:  the child process, its log file and its restart timer.
// P1. What runs is looked up, not remembered: signals may come from anywhere.

import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, mkdirSync, openSync, statSync } from "node:fs";
import { constants } from "node:os";
import { dirname } from "node:path";
import { attempt, pollUntil, readFilePart, SystemClock } from "@lenj/base";
import { bystanderMessage } from "@lenj/component-base";
import { exitEvent, type ProcessEvent, startEvent } from "../../../events/status-changes.js";
import { areStopped } from "../../../host/drivers/process-tree.js";
import { lastWords } from "../../../status/log-errors.js";
import type { ProcessSpec } from "../../../topology/spec.js";
import { childrenOf, observeProcess } from "../nodes/drivers/node-sandbox.js";
import { applyExit, applyStart, isKilledByUser, newRecord, type ProcessPhase, type ProcessRecord, quickDeathMs } from "../process-state.js";

/** As much of a log's end is searched for the reason of a death. */
const lastWordsBytesMax = 256 * 1024;
/** How long a program may take to appear behind the shell that starts it. */
const appearMsMax = 2_000;
const appearPollMs = 5;

/** Sends signals and observes their effect. */
export interface Signals {
  send(pid: number, signal: NodeJS.Signals): void;
  observe(pid: number): "runs" | "stopped" | "gone";
}

const linuxSignals: Signals = { send: (pid, signal) => void process.kill(pid, signal), observe: observeProcess };

const escapeMsMax = 500;

export interface ProcessOptions {
  /** Default: kill(2) and /proc. */
  readonly signals?: Signals | undefined;
  readonly spec: Pick<ProcessSpec, "name">;
  readonly logFile: string;
  /** The logs of the other components of a combined process, by their names. */
  readonly colocatedLogs?: ReadonlyMap<string, string>;
  /** The command that runs the process where it belongs; asked anew at every start. Throws while its node is off. */
  readonly command: () => { program: string; args: string[]; env: NodeJS.ProcessEnv; entersPidNamespace: boolean };
  /** Told of every start and end. */
  readonly onEvent: (event: ProcessEvent) => void;
  /** Gets the exit code as a shell reports it: 128 and the number of a signal. */
  readonly onExit?: (code: number) => void;
  /** Gives the process an IPC channel, for `send` too. */
  readonly onMessage?: ((message: unknown) => void) | undefined;
}

export class SupervisedProcess {
  #record: ProcessRecord = newRecord;
  #child: ChildProcess | undefined;
  #exited: Promise<void> = Promise.resolve();
  #entersPidNamespace = false;
  #stopping = false;
  #restart: NodeJS.Timeout | undefined;
  readonly #logFiles: ReadonlyMap<string, string>;
  /** The size of each log at the last start. */
  readonly #logOffsets = new Map<string, number>();
  /** How it last exited, if one of its components gave a reason. */
  #failure: { readonly exit: string; readonly culprit: string } | undefined;
  #startedAtWallMs = 0;
  #isPaused = false;
  /** Since when it has run despite its pause. */
  #escapedMs: number | undefined;
  readonly #signals: Signals;

  constructor(readonly options: ProcessOptions) {
    this.#signals = options.signals ?? linuxSignals;
    this.#logFiles = new Map([[options.spec.name, options.logFile], ...(options.colocatedLogs ?? [])]);
  }

  /** By the host's wall clock. */
  get startedAtWallMs(): number {
    return this.#startedAtWallMs;
  }

  /** `record.lastExit` for one of its components. */
  lastExitOf(name: string): string | undefined {
    const failure = this.#failure;
    return failure === undefined || failure.culprit === name ? this.#record.lastExit : `${failure.exit}, because ${failure.culprit} failed`;
  }

  /** `record.quickDeaths` for the component that caused them, until the process has run for long enough. */
  quickExitsOf(name: string): number {
    const { phase, startedAtMs, quickDeaths } = this.#record;
    const isRecent = phase === "backoff" || performance.now() - startedAtMs < quickDeathMs;
    return isRecent && (this.#failure?.culprit ?? name) === name ? quickDeaths : 0;
  }

  get record(): ProcessRecord {
    return this.#record;
  }

  get isRunning(): boolean {
    return this.pid() !== undefined;
  }

  /** Whether `pause` is in effect. Unlike `phase` it does not read /proc, where a signal shows only after a while. */
  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Like `isPaused`, but a SIGCONT from elsewhere ends the pause. A stopped process also runs briefly when a tracer attaches. */
  observePause(): boolean {
    if (!this.#isPaused) return false;
    const nowMs = performance.now();
    this.#escapedMs = this.phase === "running" && !areStopped([this.pid() ?? 0]) ? (this.#escapedMs ?? nowMs) : undefined;
    if (nowMs - (this.#escapedMs ?? nowMs) > escapeMsMax) this.resume();
    return this.#isPaused;
  }

  /** Whether a `kill` with `hold` is in effect, even if the process has not exited yet. */
  get isKeptDown(): boolean {
    return this.#record.held && !this.#isPaused;
  }

  /** As it is now; a process that somebody stopped is paused. */
  get phase(): ProcessPhase {
    const { phase } = this.#record;
    if (phase !== "running") return phase;
    const pid = this.pid();
    return pid !== undefined && this.#signals.observe(pid) === "stopped" ? "paused" : "running";
  }

  /** The program's pid as the supervisor sees it; undefined while it is not running. */
  pid(): number | undefined {
    const pid = this.#child?.pid;
    if (pid === undefined || !this.#isAlive()) return undefined;
    // The shell that waits for it stays outside the pid namespace.
    const program = this.#entersPidNamespace ? childrenOf(pid)[0] : pid;
    return program === undefined || this.#signals.observe(program) === "gone" ? undefined : program;
  }

  /** Starts the process, or lets it go on when it is paused. False when it runs already; it is not held any more then. */
  start(): boolean {
    clearTimeout(this.#restart);
    this.#record = { ...this.#record, held: false };
    if (this.#isAlive()) {
      if (!this.#isPaused && this.phase !== "paused") return false;
      this.resume();
      return true;
    }
    this.#stopping = false;
    const { program, args, env, entersPidNamespace } = this.options.command();
    this.#entersPidNamespace = entersPidNamespace;
    const log = this.#openLog();
    this.#startedAtWallMs = Date.now();
    const { onMessage } = this.options;
    // The shell that enters a node uses descriptor 3.
    const channel = onMessage === undefined ? [] : (["ignore", "ipc"] as const);
    const child = spawn(program, args, { stdio: ["ignore", log, log, ...channel], env, cwd: "/", windowsHide: true });
    child.on("message", (message) => !hasExited(child) && onMessage?.(message));
    if (log !== "ignore") closeSync(log);
    this.#child = child;
    this.#record = applyStart(this.#record, performance.now());
    this.options.onEvent(startEvent);
    this.#exited = new Promise((resolve) => {
      const onEnd = (exit: string, code = 128): void => {
        this.options.onExit?.(code);
        if (this.#child === child) this.#onExit(exit);
        resolve();
      };
      child.once("error", (error) => onEnd(error.message));
      child.once("exit", (code, signal) =>
        onEnd(signal ?? describeExit(code ?? 0, entersPidNamespace), signal === null ? (code ?? 0) : 128 + constants.signals[signal]),
      );
    });
    return true;
  }

  /** For a start that nobody waits for. Its node may have lost power meanwhile; power on starts its processes. */
  startIfPossible(): void {
    try {
      this.start();
    } catch {
      this.#record = { ...this.#record, phase: "stopped" };
    }
  }

  /** A process that is not running gets nothing. */
  send(message: object): void {
    if (this.#child?.connected === true) this.#child.send(message, () => {});
  }

  /** With `hold` the process is not started again when it ends. Throws Error when it does not run. */
  async kill(signal: NodeJS.Signals, hold: boolean): Promise<void> {
    const pid = await this.#appeared();
    if (pid === undefined) {
      if (!hold || this.#record.phase !== "backoff") throw this.#notRunning();
      clearTimeout(this.#restart);
      this.#record = { ...this.#record, phase: "held", held: true };
      return;
    }
    this.#record = { ...this.#record, held: hold, killedAtMs: performance.now() };
    this.#signals.send(pid, signal);
    this.#isPaused = false;
    // One that is paused has to go on to hear of it.
    this.#trySignal("SIGCONT");
  }

  async pause(hold: boolean): Promise<void> {
    const pid = await this.#appeared();
    // One that is held down may not have exited yet.
    if (pid === undefined || this.isKeptDown) throw this.#notRunning();
    this.#signals.send(pid, "SIGSTOP");
    this.#isPaused = true;
    this.#escapedMs = undefined;
    this.#record = { ...this.#record, held: hold };
  }

  resume(): void {
    const pid = this.pid();
    if (pid === undefined) throw this.#notRunning();
    this.#signals.send(pid, "SIGCONT");
    this.#isPaused = false;
    this.#record = { ...this.#record, held: false };
  }

  /** Ends a hold without starting the process. */
  release(): void {
    this.#record = { ...this.#record, held: false };
  }

  /** Ends the process in order, and by force after `graceMs`. It is not started again. */
  async stop(graceMs: number, signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
    this.#stopping = true;
    clearTimeout(this.#restart);
    // The hold of a pause ends with the process.
    if (this.#isPaused) this.release();
    if (!this.#isAlive()) {
      this.#record = { ...this.#record, phase: "stopped" };
      return;
    }
    const force = setTimeout(() => this.#trySignal("SIGKILL"), graceMs);
    // Its shell alone would leave behind a program that it is just starting.
    if (graceMs > 0) await this.#appeared();
    this.#trySignal(signal);
    this.#trySignal("SIGCONT");
    await this.#exited;
    clearTimeout(force);
  }

  #isAlive(): boolean {
    return this.#child !== undefined && !hasExited(this.#child);
  }

  /** The program's pid, once it has one; undefined when the process does not run. */
  async #appeared(): Promise<number | undefined> {
    const isDecided = (): boolean => !this.#isAlive() || this.pid() !== undefined;
    await pollUntil(isDecided, { clock: new SystemClock(), intervalMs: appearPollMs, timeoutMs: appearMsMax });
    return this.pid();
  }

  #notRunning(): Error {
    const { name } = this.options.spec;
    const { phase } = this.#record;
    return new Error(
      phase === "backoff"
        ? `${name} is not running: it ended (${this.#record.lastExit}) and starts again in a moment`
        : `${name} is not running (${this.isKeptDown ? "held" : phase}): start it with \`lenj start ${name}\``,
    );
  }

  #trySignal(signal: NodeJS.Signals): void {
    try {
      const pid = this.pid() ?? this.#child?.pid;
      if (pid !== undefined && this.#isAlive()) this.#signals.send(pid, signal);
    } catch {
      // It ended between the look and the signal.
    }
  }

  #onExit(exit: string): void {
    this.#isPaused = false;
    const nowMs = performance.now();
    const isAsked = this.#stopping || isKilledByUser(this.#record, nowMs);
    const culprit = isAsked ? undefined : attempt(() => this.#findCulprit(exit));
    this.#failure = culprit && { exit, culprit: culprit.name };
    const described = culprit === undefined ? exit : `${exit}: ${culprit.reason}`;
    const { record, restartInMs } = applyExit(this.#record, described, nowMs, this.#stopping);
    this.#record = record;
    this.options.onEvent(exitEvent(described, isAsked, restartInMs));
    if (restartInMs === undefined) return;
    this.#restart = setTimeout(() => this.startIfPossible(), restartInMs);
  }

  /** The component that ended a combined process is the one that did not stop because of another. */
  #findCulprit(exit: string): { name: string; reason: string } | undefined {
    const names = exit.startsWith("exit code") ? [...this.#logFiles.keys()] : [this.options.spec.name];
    return names.flatMap((name) => {
      const log = this.readLog(name);
      const reason = log.includes(bystanderMessage) ? undefined : lastWords(log);
      return reason === undefined ? [] : [{ name, reason }];
    })[0];
  }

  /** The end of what one of its components has logged since the last start. */
  readLog(name: string): string {
    const logFile = this.#logFiles.get(name) ?? this.options.logFile;
    const size = sizeOf(logFile);
    if (size < (this.#logOffsets.get(logFile) ?? 0)) this.#logOffsets.set(logFile, 0); // It was rotated.
    const offset = this.#logOffsets.get(logFile) ?? 0;
    const length = Math.min(size - offset, lastWordsBytesMax);
    if (length === 0) return "";
    const text = readFilePart(logFile, size - length, length).toString("utf8");
    return size - length <= offset ? text : text.slice(text.indexOf("\n") + 1);
  }

  /** A process runs without a log rather than not at all. */
  #openLog(): number | "ignore" {
    const { logFile } = this.options;
    try {
      mkdirSync(dirname(logFile), { recursive: true });
      for (const file of this.#logFiles.values()) {
        // The directory may be the user's own, and open to others.
        closeSync(openSync(file, "a", 0o600));
        this.#logOffsets.set(file, sizeOf(file));
      }
      return openSync(logFile, "a");
    } catch (error) {
      this.options.onEvent({ code: "warning", text: `has no log: ${(error as Error).message}` });
      return "ignore";
    }
  }
}

export const sizeOf = (file: string): number => statSync(file, { throwIfNoEntry: false })?.size ?? 0;

function hasExited(child: ChildProcess): boolean {
  return child.exitCode !== null || child.signalCode !== null || child.pid === undefined;
}

/** A shell says by a code above 128 which signal ended its child. */
function describeExit(code: number, isOfShell: boolean): string {
  const signal = isOfShell ? Object.entries(constants.signals).find(([, number]) => number === code - 128)?.[0] : undefined;
  return signal ?? `exit code ${code}`;
}
