// One supervised process. It restarts by the rules of a real lab (process-state.ts).
//
// P1. At most one incarnation is alive. One that has exited runs no timer and sends no message.

import type { Clock, Logger, Random, Timer } from "@lenj/base";
import { messageOf } from "@lenj/base";
import type { JournalPage } from "@lenj/base/journal";
import { applyExit, applyStart, type EventFeed, exitEvent, newRecord, type ProcessKind, type ProcessRecord, startEvent } from "@lenj/lab";
import { Incarnation } from "./incarnation.js";
import type { LabLoop } from "./lab-loop.js";
import { ProcessLog } from "./process-log.js";

const stopGraceMs = 5_000;

export interface Program {
  /** Resolves if it cannot continue. */
  readonly failed: Promise<unknown>;
  readonly journal?: { read(cursor: string): JournalPage } | undefined;
  /** Also called after a kill, to free memory. It then need not finish. */
  close(): Promise<void>;
}

export interface ProgramPorts {
  readonly incarnation: Incarnation;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export interface ProcessDefinition<Running extends Program = Program> {
  readonly name: string;
  readonly kind: ProcessKind;
  readonly boot: (ports: ProgramPorts) => Running | Promise<Running>;
}

export interface Supervision {
  readonly loop: LabLoop;
  readonly skewsMs: ReadonlyMap<string, number>;
  isPoweredOn(host: string): boolean;
  readonly events: EventFeed;
}

export class LabProcess<Running extends Program = Program> {
  readonly name: string;
  readonly log = new ProcessLog();
  record: ProcessRecord = newRecord;
  incarnation: Incarnation | undefined;
  /** Undefined while it is down, starting or stopping. */
  running: Running | undefined;
  #restart: Timer | undefined;
  #isStopping = false;

  constructor(
    readonly definition: ProcessDefinition<Running>,
    readonly supervision: Supervision,
  ) {
    this.name = definition.name;
  }

  get host(): string {
    return this.name.split("/")[0] as string;
  }

  get isRunning(): boolean {
    return this.incarnation !== undefined;
  }

  get isPaused(): boolean {
    return this.incarnation?.isPaused === true;
  }

  get isResponsive(): boolean {
    return this.running !== undefined && !this.isPaused;
  }

  get isKeptDown(): boolean {
    return this.record.held && !this.isPaused;
  }

  /** Takes over the history of the process in another lab. It stays down. */
  restore(record: ProcessRecord, log: readonly string[]): void {
    this.record = { ...record, phase: "stopped", held: false };
    this.log.lines.push(...log);
  }

  /** Starts or resumes it. False if it is running already. */
  start(): boolean {
    const { loop, skewsMs } = this.supervision;
    if (!this.supervision.isPoweredOn(this.host)) throw new Error(`${this.host} is powered off: use \`lenj power on ${this.host}\``);
    this.#restart?.cancel();
    if (this.incarnation !== undefined) {
      const { isPaused } = this;
      this.resume();
      return isPaused;
    }
    const incarnation = new Incarnation(loop, this.name, skewsMs.get(this.name));
    this.incarnation = incarnation;
    this.#isStopping = false;
    this.record = applyStart(this.record, loop.nowMs);
    this.supervision.events.add({ subject: this.name, ...startEvent });
    void this.#run(incarnation);
    return true;
  }

  async kill(signal: string, hold: boolean): Promise<void> {
    if (hold && this.record.phase === "backoff") {
      this.#restart?.cancel();
      this.record = { ...this.record, phase: "held", held: true };
      return;
    }
    const incarnation = this.#alive();
    this.record = { ...this.record, held: hold, killedAtMs: this.supervision.loop.nowMs };
    this.#signal(incarnation, signal);
  }

  async pause(hold: boolean): Promise<void> {
    this.#alive().pause();
    this.record = { ...this.record, held: hold };
  }

  resume(): void {
    this.#alive().resume();
    this.record = { ...this.record, held: false };
  }

  /** It does not restart. SIGKILL is in effect when this returns. */
  stop(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    const { incarnation } = this;
    this.#isStopping = true;
    this.#restart?.cancel();
    this.record = { ...this.record, held: false, ...(incarnation === undefined && { phase: "stopped" }) };
    return new Promise((resolve) => {
      if (incarnation === undefined) return resolve();
      incarnation.exitListeners.add(resolve);
      this.#signal(incarnation, signal);
    });
  }

  async #run(incarnation: Incarnation): Promise<void> {
    const { clock } = incarnation;
    const wallMs = (): number | undefined => (this.incarnation === incarnation ? clock.wallMs() : undefined);
    const logger = this.log.logger(wallMs, { component: `lenj-${this.definition.kind}` });
    let error: unknown;
    try {
      const running = await this.definition.boot({ incarnation, clock, logger, random: incarnation.loop.newRandom() });
      if (this.incarnation !== incarnation) return await running.close();
      this.running = running;
      error = await running.failed;
    } catch (thrown) {
      error = thrown;
    }
    logger.error("Cannot continue", { error });
    this.#exit(incarnation, `exit code 1: ${messageOf(error)}`, false);
  }

  #signal(incarnation: Incarnation, signal: string): void {
    const { running } = this;
    if (running === undefined || (signal !== "SIGTERM" && signal !== "SIGINT")) return this.#exit(incarnation, signal);
    this.running = undefined;
    incarnation.resume();
    incarnation.after(stopGraceMs, () => this.#exit(incarnation, "SIGKILL"));
    running.close().then(
      () => this.#exit(incarnation, "exit code 0"),
      () => this.#exit(incarnation, "exit code 1"),
    );
  }

  #exit(incarnation: Incarnation, exit: string, isAsked = true): void {
    if (this.incarnation !== incarnation) return;
    const { loop } = this.supervision;
    this.incarnation = undefined;
    incarnation.terminate();
    this.running?.close().catch(() => {}); // The process no longer exists, so it reports nothing.
    this.running = undefined;
    const { record, restartInMs } = applyExit(this.record, exit, loop.nowMs, this.#isStopping);
    this.record = record;
    this.supervision.events.add({ subject: this.name, ...exitEvent(exit, isAsked, restartInMs) });
    if (restartInMs === undefined) return;
    this.#restart = loop.after(restartInMs, () => {
      loop.describe(`${this.name} restarts`);
      this.start();
    });
  }

  #alive(): Incarnation {
    if (this.incarnation !== undefined) return this.incarnation;
    throw new Error(`${this.name} is not running (${this.record.phase}): start it with \`lenj start ${this.name}\``);
  }
}
