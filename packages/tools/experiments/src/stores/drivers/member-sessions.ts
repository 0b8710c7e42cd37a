// One session of the built-in client with each member of the store, from that member's own node.
//
// M1. A session stays open until it breaks, however long a response takes, and tries to write whatever the member's role is.
// M2. The faults wait until every member has the first write, so that none is lost to a replica that had not yet joined.
// M3. After the faults, each session lasts only a moment, because a server may wait for it before it restarts.
// M4. The writes go on until every member has answered one, and no more accept them than before: an old primary may return as one.
import { setTimeout as sleep } from "node:timers/promises";
import { getOrInsert, messageOf } from "@lenj/base";
import { type ConnectOptions, OtherShard, Refusal, type StoredSet, unreadNote, type Written } from "../store.js";
import { callMsMax, log, onRunMessage, options, readMsMax, report, retryMs, tellRun, within } from "./client-process.js";

const addEveryMs = 50;
const askLeaderEveryMs = 250;
/** A connection on which a member has not said for so long whether it leads is replaced. */
const leaderSilenceMsMax = 10_000;
/** After the faults, a session ends with so many writes. */
const addsPerRound = 10;
const convergeMsMin = 10_000;

export interface MemberTools {
  readonly create: (options: ConnectOptions) => StoredSet;
  readonly written: Written;
  readonly nextValue: () => number;
  readonly add: (to: StoredSet, value: number) => Promise<void>;
}

export class MemberSessions {
  #names: readonly string[] = [];
  readonly #sessions = new Map<string, Promise<unknown>>();
  /** By member: how its latest write ended. */
  readonly #outcomes = new Map<string, "ok" | "refused" | Error>();
  #port = 0;
  #hasLeader = false;
  #isWriting = false;
  #isStopped = false;
  #haveFaultsEnded = false;
  /** Whether just one member has accepted writes before the faults. */
  #hasOnePrimary = false;
  #convergeByMs = 0;
  /** They end the writes that wait for a response. */
  readonly #giveUps = new Set<(error: Error) => void>();

  constructor(private readonly tools: MemberTools) {
    onRunMessage((message) => {
      if ("members" in message) this.#names = message.members;
      if ("convergeWithinMs" in message) {
        this.#convergeByMs = performance.now() + message.convergeWithinMs;
        this.#haveFaultsEnded = true;
        const waiting = [...this.#giveUps];
        setTimeout(() => this.#giveUp(waiting), callMsMax).unref();
      }
      this.#openSessions();
    });
  }

  /** Resolves when nothing keeps the faults from beginning. `first` has been acknowledged. */
  async start(first: number): Promise<void> {
    while (!this.#isStopped) {
      const obstacle = await this.#checkBaseline(first).then(() => "", messageOf);
      tellRun({ obstacle });
      if (obstacle === "") return;
      await sleep(retryMs);
    }
  }

  async stop(): Promise<void> {
    // What a member has answered during a fault says nothing about it now.
    this.#outcomes.clear();
    while (!this.#isSettled() && performance.now() < this.#convergeByMs) await sleep(retryMs);
    this.#isStopped = true;
    const timer = setTimeout(() => this.#giveUp(this.#giveUps), callMsMax);
    await Promise.all(this.#sessions.values()).finally(() => clearTimeout(timer));
  }

  #giveUp(writes: Iterable<(error: Error) => void>): void {
    for (const giveUp of writes) giveUp(new Error("no response until the end"));
  }

  /** M4 */
  #isSettled(): boolean {
    const outcomes = this.#names.map((name) => this.#outcomes.get(name));
    const hasTwoPrimaries = this.#hasOnePrimary && outcomes.filter((outcome) => outcome === "ok").length > 1;
    return !hasTwoPrimaries && outcomes.every((outcome) => typeof outcome === "string");
  }

  /** Reports a last read of each member, as soon as it has just these elements, or when the time is over. Resolves with whether all had. */
  async readBack(elements: readonly number[]): Promise<boolean> {
    const deadlineMs = Math.max(this.#convergeByMs, performance.now() + convergeMsMin);
    const expected = new Set(elements);
    const hasConverged = (found: readonly number[]): boolean => found.length === elements.length && found.every((one) => expected.has(one));
    const readOne = async (name: string): Promise<boolean> => {
      for (;;) {
        const found = await this.#read(name).catch((error: Error) => error);
        if (!this.#names.includes(name) || found instanceof OtherShard) return true;
        const isDone = !(found instanceof Error) && hasConverged(found);
        if (!isDone && performance.now() < deadlineMs) await sleep(retryMs);
        else {
          if (found instanceof Error) log(`${unreadNote}${name}: ${found.message}`);
          else reads.set(name, found);
          return isDone || found instanceof Error;
        }
      }
    };
    const reads = new Map<string, number[]>();
    const results = await Promise.all(this.#names.map(readOne));
    // No write has begun since before these reads.
    for (const [name, value] of reads)
      for (const line of [
        { type: "invoke", f: "read", member: true },
        { type: "ok", value },
      ])
        report({ process: name, ...line });
    return !results.includes(false);
  }

  async #checkBaseline(first: number): Promise<void> {
    if (this.#names.length === 0) throw new Error("`members` selects no running pod");
    this.#port ||= await this.#using(this.tools.create(options), (set) => {
      this.#hasLeader = set.isLeader !== undefined;
      return within(callMsMax, set.readPort());
    });
    for (const name of this.#names) {
      const found = await this.#read(name).catch((cause: Error) => {
        if (cause instanceof OtherShard) return undefined;
        throw new Error(`cannot read from the member ${name} on port ${this.#port}: ${cause.message}`, { cause });
      });
      if (found?.includes(first) === false) throw new Error(`the member ${name} has not received the first write`);
    }
    this.#isWriting = true;
    this.#openSessions();
    const outcomes = this.#names.map((name) => [name, this.#outcomes.get(name) ?? new Error("no response yet")] as const);
    for (const [name, outcome] of outcomes)
      if (outcome instanceof Error) throw new Error(`cannot write to the member ${name}: ${outcome.message}`);
    if (!outcomes.some(([, outcome]) => outcome === "ok")) throw new Error(`none of the members ${this.#names.join(", ")} accepts writes`);
    this.#hasOnePrimary = outcomes.filter(([, outcome]) => outcome === "ok").length === 1;
  }

  #openSessions(): void {
    if (this.#isWriting && !this.#isStopped)
      for (const name of this.#names)
        void getOrInsert(this.#sessions, name, () =>
          Promise.all([this.#write(name), this.#watchLeader(name)]).finally(() => this.#sessions.delete(name)),
        );
  }

  async #open(member: string): Promise<StoredSet> {
    return this.tools.create({ ...options, port: await options.forward({ member, port: this.#port }), isMember: true });
  }

  async #using<T>(set: StoredSet, use: (set: StoredSet) => Promise<T>): Promise<T> {
    try {
      await within(callMsMax, set.connect());
      return await use(set);
    } finally {
      set.close();
    }
  }

  async #read(member: string): Promise<number[]> {
    return await this.#using(await this.#open(member), (set) => within(readMsMax, set.read(this.tools.written)));
  }

  /** M1. A pod that was deleted by force may still run, so only a failure ends its session. */
  async #write(member: string): Promise<void> {
    while (!this.#isStopped && this.#names.includes(member)) {
      await this.#using(await this.#open(member), async (set) => {
        for (let count = 0; !this.#isStopped && !(this.#haveFaultsEnded && count >= addsPerRound); count++) {
          const isAdded = await this.#add(member, set);
          await sleep(isAdded ? addEveryMs : retryMs);
        }
      }).catch((error: Error) => this.#outcomes.set(member, error));
      await sleep(retryMs);
    }
  }

  /** On a connection of its own, and without waiting for answers: during an election, writes and questions hang for longer than it takes. */
  async #watchLeader(member: string): Promise<void> {
    const isWanted = (): boolean => !this.#isStopped && this.#names.includes(member);
    while (this.#hasLeader && isWanted()) {
      await this.#using(await this.#open(member), async (set) => {
        let answeredMs = performance.now();
        const onAnswer = (isLeader: boolean): void => {
          answeredMs = performance.now();
          if (isLeader) tellRun({ leader: member });
        };
        for (; isWanted() && performance.now() - answeredMs < leaderSilenceMsMax; await sleep(askLeaderEveryMs))
          set.isLeader?.().then(onAnswer, () => {}); // It is asked again.
      }).catch(() => sleep(retryMs));
    }
  }

  /** Resolves with false after a refusal. */
  async #add(member: string, set: StoredSet): Promise<boolean> {
    const value = this.tools.nextValue();
    report({ process: member, type: "invoke", f: "add", value, member: true });
    try {
      await new Promise<void>((resolve, reject) => {
        this.#giveUps.add(reject);
        const added = this.tools.add(set, value);
        (this.#haveFaultsEnded ? within(callMsMax, added) : added).then(resolve, reject).finally(() => this.#giveUps.delete(reject));
      });
      report({ process: member, type: "ok" });
      this.#outcomes.set(member, "ok");
      return true;
    } catch (error) {
      report({ process: member, type: error instanceof Refusal ? "fail" : "unknown", error: messageOf(error) });
      if (!(error instanceof Refusal)) throw error;
      this.#outcomes.set(member, "refused");
      return false;
    }
  }
}
