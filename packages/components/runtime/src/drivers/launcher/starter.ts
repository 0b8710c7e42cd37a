// The runtime's client of the starter (core/launch/starter-program.ts): requests programs and receives their reports.
//
// Owns:  the starter process, which is spawned for the first program and respawned if it was killed.
import { type ChildProcess, spawn } from "node:child_process";
import type { Readable, Writable } from "node:stream";
import { RuntimeError } from "../../core/errors.js";
import type { Report } from "../../core/launch/reports.js";
import { decodeNews, encodeRequest, type News, newsBytes } from "../../core/launch/starter-program.js";

/** A program that was started, and has closed its status descriptor. */
export interface StartedProgram {
  readonly pid: number;
  readonly reports: readonly Report[];
  /** Resolves when the process has exited, or with false if the starter was killed first. */
  readonly ended: Promise<boolean>;
}

interface Waiting {
  readonly resolve: (started: StartedProgram) => void;
  readonly reject: (error: Error) => void;
  readonly reports: Report[];
  pid: number | undefined;
}

export class Starter {
  readonly #waiting = new Map<number, Waiting>();
  /** By process ID. */
  readonly #onEnd = new Map<number, (hasEnded: boolean) => void>();
  /** Processes that ended while news of some programs were on their way. */
  readonly #ended = new Set<number>();
  #process: ChildProcess | undefined;
  #count = 0;

  /** `program`: file of the starter's program. */
  constructor(
    private readonly launcher: string,
    private readonly program: string,
  ) {}

  /** Rejects when there is no starter, or it ended meanwhile. */
  start(file: string): Promise<StartedProgram> {
    const starter = (this.#process ??= this.#spawn());
    const number = ++this.#count;
    return new Promise((resolve, reject) => {
      this.#waiting.set(number, { resolve, reject, reports: [], pid: undefined });
      (starter.stdio[4] as Writable).write(encodeRequest(number, file));
    });
  }

  /** Stops the starter, which keeps this process alive. Started programs keep running. */
  close(): void {
    (this.#process?.stdio[4] as Writable | undefined)?.end();
  }

  #spawn(): ChildProcess {
    const starter = spawn(this.launcher, [this.program], {
      detached: true,
      env: {},
      cwd: "/",
      stdio: ["ignore", "ignore", "ignore", "pipe", "pipe"],
    });
    let held: Buffer = Buffer.alloc(0);
    const news = starter.stdio[3] as Readable;
    news.on("data", (chunk: Buffer) => {
      held = held.length === 0 ? chunk : Buffer.concat([held, chunk]);
      for (; held.length >= newsBytes; held = held.subarray(newsBytes)) this.#onNews(decodeNews(held.subarray(0, newsBytes)));
    });
    // The exit handler reports the failure.
    for (const stream of [news, starter.stdio[4] as Writable]) stream.on("error", () => {});
    const onGone = (why: string): void => {
      if (this.#process === starter) this.#process = undefined;
      const [waiting, ends] = [[...this.#waiting.values()], [...this.#onEnd.values()]];
      this.#waiting.clear();
      this.#onEnd.clear();
      for (const resolve of ends) resolve(false);
      for (const { reject } of waiting) reject(new RuntimeError("UNKNOWN", `cannot run the launcher: ${why}`));
    };
    starter.once("error", (error) => onGone(error.message));
    // Not "close": what it started may hold the other ends.
    starter.once("exit", (code, signal) => onGone(`the starter exited with ${signal ?? code}`));
    return starter;
  }

  #onNews(news: News): void {
    if (news.kind === "ended") {
      const onEnd = this.#onEnd.get(news.pid);
      if (onEnd !== undefined) onEnd(true);
      else if (this.#waiting.size > 0) this.#ended.add(news.pid);
      this.#onEnd.delete(news.pid);
      return;
    }
    const waiting = this.#waiting.get(news.number);
    if (waiting === undefined) return;
    if (news.kind === "spawned") waiting.pid = news.pid;
    else if (news.kind === "report") waiting.reports.push(news.report);
    else {
      this.#waiting.delete(news.number);
      const { pid, reports } = waiting;
      if (pid === undefined) return waiting.reject(new RuntimeError("UNKNOWN", "cannot run the launcher: cannot create a process"));
      const ended = this.#ended.delete(pid) ? Promise.resolve(true) : new Promise<boolean>((resolve) => this.#onEnd.set(pid, resolve));
      if (this.#waiting.size === 0) this.#ended.clear();
      waiting.resolve({ pid, reports, ended });
    }
  }
}
