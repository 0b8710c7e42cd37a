// Runs a session at the speed that the page wants, and reports on it.
//
// Owns: the page's unhandled messages, the speed and the target of a seek.
// H1. Messages are handled in order, between two slices of the simulation. Real time only decides where the slices end.
// H2. There is a report before every action, after every slice, and at least one per second, so the page notices a worker that is stuck.
// H3. Input waits for the end of the first replay. Otherwise a key would discard the rest of the recording.
// H4. A lesson of the course begins in an unused cluster, so that a reload or a rewind replays only that lesson.
import type { Clock } from "@lenj/base";
import { queueMacrotask } from "@lenj/base/macrotask";
import type { Request } from "@lenj/dashboard/protocol/calls";
import { Dispatcher, handle } from "@lenj/dashboard/protocol/dispatcher";
import { startReadService } from "@lenj/dashboard/service/reads";
import { planLessonStart } from "../course/lesson-start.js";
import type { Checkpoint, Player } from "../replay/player.js";
import type { Input, Target } from "../replay/recording.js";
import type { Session } from "../session/session.js";
import { completeLine } from "../terminal/completion.js";
import { Checkpointer } from "./checkpointer.js";
import { completionQuery, type PageMessage, type WorkerMessage } from "./messages.js";
import { Reporter } from "./reporter.js";

const sliceMs = 50;
const heartbeatMs = 1_000;
/** A simulation that cannot keep up does not catch up later. */
const lagMsMax = 250;
/** A cluster without actions counts as unused until this virtual time. */
const unusedMsMax = 60_000;

export class Host {
  readonly #player: Player;
  readonly #reporter: Reporter;
  readonly #checkpointer: Checkpointer;
  /** The recorded ID of each of the page's running commands. The page's own IDs could collide with those in the recording. */
  readonly #recordedIds = new Map<number, number>();
  #inbox: PageMessage[] = [];
  #wake = (): void => {};
  #reads: Dispatcher | undefined;
  #speed = 0;
  #handledCount = 0;
  #seek: { readonly fromMs: number; readonly target: Target } | undefined;

  constructor(
    player: Player,
    target: Target | undefined,
    private readonly realClock: Clock,
    private readonly send: (message: WorkerMessage) => void,
  ) {
    this.#player = player;
    this.#reporter = new Reporter(player);
    this.#checkpointer = new Checkpointer(player, realClock);
    player.beforeAction = () => this.#report();
    player.onRestarted = (checkpoint) => this.#onRestarted(checkpoint);
    this.#startSeek(target);
    this.#forwardReplies();
  }

  private get session(): Session {
    return this.#player.session;
  }

  receive(message: PageMessage): void {
    if (message.type === "seek") this.#startSeek(message.target);
    else this.#inbox.push(message);
    this.#wake();
  }

  /** Resolves when the page must replace this worker. Rejects if the simulation fails. */
  async run(): Promise<void> {
    this.#report();
    while (this.#seek !== undefined) await this.#runSlice(0);
    for (let lastMs = this.realClock.monotonicMs(); ;) {
      const nowMs = this.realClock.monotonicMs();
      const elapsedMs = this.#speed === 0 ? 0 : Math.min(nowMs - lastMs, lagMsMax);
      lastMs = nowMs;
      for (const message of this.#inbox.splice(0)) {
        if (message.type !== "input") await this.#handle(message);
        else if (!(await this.#onInput(message.input))) return;
      }
      await this.#runSlice(elapsedMs);
    }
  }

  #forwardReplies(): void {
    this.session.onReply = (reply) => {
      const id = [...this.#recordedIds].find(([, recorded]) => recorded === reply.id)?.[0];
      if (id === undefined) return;
      if (reply.type !== "item") this.#recordedIds.delete(id);
      this.send({ type: "reply", reply: { ...reply, id } });
    };
  }

  #onRestarted(checkpoint: Checkpoint): void {
    this.#reads?.close();
    this.#reads = undefined;
    // The page sends its reads again.
    this.#inbox = this.#inbox.filter((message) => message.type !== "request" || message.request.channel !== "read");
    this.#forwardReplies();
    this.send({ type: "restarted", checkpoint });
  }

  async #handle(message: PageMessage): Promise<void> {
    if (message.type === "speed") this.#speed = message.speed;
    else if (message.type === "step") {
      await this.#player.step();
      this.send({ type: "step", event: this.session.lab.lastEvent, ...this.#player.position });
    } else if (message.type === "request") await this.#onRequest(message.request);
  }

  /** Resolves with false if the input belongs in a new cluster. */
  async #onInput(input: Input): Promise<boolean> {
    const script = planLessonStart(this.session, input);
    const { actions, end } = this.#player.recording;
    if (script !== undefined && (actions.length > 0 || end.timeMs > unusedMsMax)) {
      this.#report();
      this.send({ type: "lesson", script, handledCount: this.#handledCount });
      return false;
    }
    this.#handledCount++;
    await this.#player.act(script === undefined ? input : { type: "script", text: script });
    return true;
  }

  async #onRequest(request: Request): Promise<void> {
    if (request.channel === "read") {
      this.#reads ??= this.#startReads();
      return this.#reads.receive(request);
    }
    if (request.type === "call") this.#recordedIds.set(request.id, this.#player.applied);
    const id = this.#recordedIds.get(request.id);
    if (request.type === "cancel") this.#recordedIds.delete(request.id);
    if (id !== undefined) await this.#player.act({ type: "dashboard", request: { ...request, id } });
  }

  #startReads(): Dispatcher {
    const { lab } = this.session;
    const handlers = [
      ...startReadService({ ...lab.observer, clock: lab.clock, realClock: this.realClock, experiments: this.session.experiments }).handlers,
      handle(completionQuery, ({ line, terminal }) => completeLine(this.session, line, terminal)),
    ];
    return new Dispatcher(handlers, (reply) => this.send({ type: "reply", reply }));
  }

  #startSeek(target: Target | undefined): void {
    this.#seek = target && { fromMs: this.#player.position.timeMs, target };
  }

  async #runSlice(elapsedMs: number): Promise<void> {
    const endMs = this.realClock.monotonicMs() + sliceMs;
    const isOver = (): boolean => this.realClock.monotonicMs() >= endMs;
    const { timeMs } = this.#player.position;
    const seek = this.#seek;
    if (seek !== undefined) {
      if ((await this.#player.advance(seek.target, isOver)) && this.#seek === seek) this.#seek = undefined;
    } else if (this.#speed >= 1 && this.session.isPreparing)
      await this.#player.advance({ timeMs: timeMs + 60_000 }, () => isOver() || !this.session.isPreparing);
    // Short numbers keep a link short.
    else if (this.#speed > 0) await this.#player.advance({ timeMs: Math.ceil((timeMs + elapsedMs * this.#speed) * 10) / 10 }, isOver);
    this.#report();
    const checkpoint = this.#checkpointer.take();
    if (checkpoint !== undefined) this.send({ type: "checkpoint", checkpoint });
    const isIdle = this.#speed === 0 && this.#seek === undefined;
    await this.#sleep(isIdle ? heartbeatMs : endMs - this.realClock.monotonicMs());
  }

  #report(): void {
    const seek = this.#seek;
    const progress = seek && (this.#player.position.timeMs - seek.fromMs) / Math.max(1, seek.target.timeMs - seek.fromMs);
    const { terminals } = this.session;
    const outputs = { 1: terminals[1].takeOutput(), 2: terminals[2].takeOutput() };
    this.send({ type: "report", changes: this.#reporter.takeChanges(progress), outputs });
  }

  /** A message ends it early. */
  #sleep(durationMs: number): Promise<void> {
    return new Promise((resolve) => {
      if (durationMs <= 0 || this.#inbox.length > 0) return queueMacrotask(resolve);
      const timer = this.realClock.after(durationMs, resolve);
      this.#wake = () => {
        timer.cancel();
        resolve();
      };
    });
  }
}
