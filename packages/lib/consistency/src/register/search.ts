// Searches for a linearization of one register, depth first and just in time: an operation takes effect only when one must complete
// (Lowe, "Testing for linearizability", 2017). These rules prune the search, and none changes its result:
//
// S1. A read takes effect as soon as the register holds its value.
// S2. A write that is in flight while another write takes effect may have been overwritten unseen. So it takes effect early only for an
//     operation that needs its value. If only reads in flight need that value, all of them go just before the other write.
// S3. Of equal operations, the one with the earliest deadline goes first.
// S4. A value is not given up while an operation still needs it and nothing can write it again in time.
// S5. A state is skipped if it was reached before with fewer operations of unknown outcome used up.
import { countBefore, groupBy } from "@lenj/base";
import { type Access, empty, isAcknowledged, none } from "./access.js";

export interface SearchLimits {
  /** Bounds the memory. */
  readonly statesMax: number;
  /** Polled during the search. */
  readonly isTimeUp: () => boolean;
}

export type SearchResult = "linearizable" | "out of time" | "out of memory" | { readonly impossible: Access };

/** Equal operations with an unknown outcome, by their start. */
type Pool = readonly Access[];
type Used = ReadonlyMap<Pool, number>;

interface State {
  /** The number of acknowledged operations that have completed. */
  readonly position: number;
  readonly value: number;
  /** Acknowledged operations that have started and not taken effect, by deadline. */
  readonly waiting: readonly Access[];
  /** The line at which the latest write took effect. */
  readonly writtenAt: number;
  readonly used: Used;
}

/** A state counts once more toward the limit for this many entries in it. */
const entriesPerState = 16;

export class Search {
  readonly #byStart: readonly Access[];
  readonly #byEnd: readonly Access[];
  /** For each position, how many operations have started by its deadline. */
  readonly #started: readonly number[];
  /** These four are by value. */
  readonly #needers: ReadonlyMap<number, readonly Access[]>;
  readonly #writers: ReadonlyMap<number, readonly Access[]>;
  readonly #pools: ReadonlyMap<number, readonly Pool[]>;
  /** The line after which only reads that are in flight need the value. */
  readonly #neededUntil = new Map<number, number>();
  /** No order gets past the end of this operation. */
  #furthest: Access | undefined;

  constructor(accesses: readonly Access[]) {
    this.#byStart = accesses.filter(isAcknowledged);
    this.#byEnd = this.#byStart.toSorted((a, b) => a.end - b.end);
    this.#started = this.#byEnd.map(({ end }) => countBefore(this.#byStart, ({ start }) => start < end));
    this.#needers = groupBy(this.#byEnd, ({ needs }) => needs);
    this.#writers = groupBy(this.#byStart, ({ writes }) => writes);
    const unknown = accesses.filter((access) => !isAcknowledged(access));
    // A write can stand in for a compare-and-swap, so it is kept for last.
    const pools = groupBy(
      unknown.toSorted((a, b) => b.needs - a.needs),
      effectOf,
    ).values();
    this.#pools = groupBy(pools, ([first]) => first?.writes ?? none);
    for (const { needs, writes, start, end } of accesses)
      this.#neededUntil.set(needs, Math.max(this.#neededUntil.get(needs) ?? 0, writes === none ? start : end));
  }

  run({ statesMax, isTimeUp }: SearchLimits): SearchResult {
    const stack = [this.#advance({ position: -1, value: empty, waiting: [], writtenAt: 0, used: new Map() })];
    const seen = new Map<string, Used[]>();
    let size = 0;
    for (let state = stack.pop(); state !== undefined; state = stack.pop()) {
      const [due] = state.waiting;
      if (due === undefined) return "linearizable";
      if (size > statesMax) return "out of memory";
      if (isTimeUp()) return "out of time";
      if (!isNew(state, due, seen)) continue;
      this.#reach(due);
      for (const next of this.#successors(state, due).reverse()) {
        stack.push(this.#advance(next));
        size += 1 + (next.waiting.length + (next.used === state.used ? 0 : 4 * next.used.size)) / entriesPerState;
      }
    }
    return { impossible: this.#furthest as Access };
  }

  /** S1. Moves on to the next deadline of an operation that has not taken effect. */
  #advance({ position: from, value, waiting: before, writtenAt, used }: State): State {
    const isWaiting = ({ needs, writes }: Access): boolean => writes !== none || needs !== value;
    const waiting = before.filter(isWaiting);
    let position = from;
    while (position < 0 || waiting[0] !== this.#byEnd[position]) {
      position++;
      for (const access of this.#byStart.slice(this.#started[position - 1] ?? 0, this.#started[position]))
        if (isWaiting(access))
          waiting.splice(
            countBefore(waiting, ({ end }) => end < access.end),
            0,
            access,
          );
    }
    return { position, value, waiting: waiting.slice(), writtenAt, used };
  }

  /** The most promising first. */
  #successors(state: State, due: Access): State[] {
    const now = due.end;
    const wanted = new Set(state.waiting.map(({ needs }) => needs));
    const choices: { access: Access; pool?: Pool }[] = [];
    // The set grows during the loop: a compare-and-swap may lead to a wanted value.
    for (const value of wanted)
      for (const pool of this.#pools.get(value) ?? []) {
        const access = pool[state.used.get(pool) ?? 0];
        if (access === undefined || access.start > now) continue;
        wanted.add(access.needs);
        choices.push({ access, pool });
      }
    const isDirect = (access: Access): boolean => access === due || access.writes === due.needs;
    const acknowledged = state.waiting
      .filter(
        (access) =>
          access.writes !== none &&
          (isDirect(access) || access.needs !== none || (wanted.has(access.writes) && this.#isNeeded(access.writes, now))),
      )
      .sort((a, b) => Number(isDirect(b)) - Number(isDirect(a)));
    choices.unshift(...acknowledged.map((access) => ({ access })));
    const successors: State[] = [];
    const tried = new Set<string>();
    for (const { access, pool } of choices) {
      if ((access.needs !== none && access.needs !== state.value) || tried.has(effectOf(access))) continue;
      tried.add(effectOf(access));
      const next = this.#apply(state, access, pool, now);
      if (this.#canGiveUp(state.value, next, now)) successors.push(next);
    }
    if (due.needs === none && due.start < state.writtenAt) {
      const overwritten = { ...state, waiting: state.waiting.slice(1) };
      if (this.#canGiveUp(due.writes, overwritten, now)) successors.splice(1, 0, overwritten);
    }
    return successors;
  }

  #apply(state: State, access: Access, pool: Pool | undefined, now: number): State {
    let { used, writtenAt } = state;
    let waiting = state.waiting.filter((other) => other !== access);
    if (pool !== undefined) {
      const isLive = (value = none): boolean => this.#isNeeded(value, now) || waiting.some(({ needs }) => needs === value);
      used = new Map([...used].filter(([[first]]) => isLive(first?.writes))).set(pool, (used.get(pool) ?? 0) + 1);
    }
    if (access.needs === none) {
      const spent = waiting.filter(({ needs, writes }) => needs === none && !this.#isNeeded(writes, now)).map(({ writes }) => writes);
      waiting = waiting.filter(({ needs, writes }) => !spent.includes(needs === none ? writes : needs));
      writtenAt = now;
    }
    return { position: state.position, value: access.writes, waiting, writtenAt, used };
  }

  #isNeeded(value: number, now: number): boolean {
    return (this.#neededUntil.get(value) ?? 0) >= now;
  }

  /** S4. */
  #canGiveUp(value: number, next: State, now: number): boolean {
    if (next.value === value || next.waiting.some(({ writes }) => writes === value)) return true;
    const needers = this.#needers.get(value) ?? [];
    const hasTakenEffect = (access?: Access): boolean => access !== undefined && access.start < now && !next.waiting.includes(access);
    let index = countBefore(needers, ({ end }) => end < now);
    while (hasTakenEffect(needers[index])) index++;
    const needer = needers[index];
    if (needer === undefined) return true;
    const writers = this.#writers.get(value) ?? [];
    const spare = (this.#pools.get(value) ?? []).map((pool) => pool[next.used.get(pool) ?? 0]);
    const later = writers[countBefore(writers, ({ start }) => start < now)];
    if ([later, ...spare].some((writer) => writer !== undefined && writer.start < needer.end)) return true;
    this.#reach(needer);
    return false;
  }

  #reach(access: Access): void {
    if (access.end > (this.#furthest?.end ?? 0)) this.#furthest = access;
  }
}

const effectOf = ({ needs, writes }: Access): string => `${needs} ${writes}`;

/** S5. Records the state if it is new. */
function isNew({ position, value, waiting, writtenAt, used }: State, due: Access, seen: Map<string, Used[]>): boolean {
  const overwritable = waiting.filter(({ needs, start }) => needs === none && start < writtenAt).length;
  const key = [position, value, overwritable, ...waiting.map(({ end }) => end - due.end)].join();
  const earlier = seen.get(key) ?? [];
  if (earlier.some((other) => isAtMost(other, used))) return false;
  seen.set(key, earlier.filter((other) => !isAtMost(used, other)).concat([used]));
  return true;
}

function isAtMost(some: Used, other: Used): boolean {
  if (some !== other) for (const [pool, count] of some) if (count > (other.get(pool) ?? 0)) return false;
  return true;
}
