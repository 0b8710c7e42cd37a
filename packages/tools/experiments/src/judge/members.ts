// What the sessions with single members show: what each has acknowledged and lost, and when two were primaries at once. Pure.
import { countBefore, groupBy } from "@lenj/base";
import { isWrite, type Operation } from "@lenj/consistency";
import type { ClientRecord, Span } from "../record.js";
import { timeOf } from "./operations.js";
import { waitMsMax } from "./outages.js";

export interface MemberFigures {
  readonly name: string;
  readonly acknowledged: number;
  readonly lost: number;
}

export function measureMembers(operations: readonly Operation[], lost: readonly Operation[]): MemberFigures[] {
  const own = operations.filter(({ isMember }) => isMember);
  return [...groupBy(own, ({ process }) => process)]
    .map(([name, some]) => ({
      name,
      acknowledged: some.filter((one) => isWrite(one) && one.outcome === "ok").length,
      lost: lost.filter(({ process }) => process === name).length,
    }))
    .sort((one, other) => (one.name < other.name ? -1 : 1));
}

/** A time in which a member has acknowledged every write, however slowly: from the first acknowledgement until the last of them was sent. */
interface Term {
  readonly name: string;
  readonly fromMs: number;
  untilMs: number;
  readonly writes: Pick<Span, "fromMs" | "untilMs">[];
}

function findTerms(name: string, writes: readonly Operation[], client: ClientRecord): Term[] {
  const terms: Term[] = [];
  let term: Term | undefined;
  for (const { outcome, invoked, completed } of writes) {
    const write = { fromMs: timeOf(invoked, client), untilMs: timeOf(completed, client) };
    // Nothing is known of a time in which the client did not try.
    if (outcome !== "ok" || write.fromMs - (term?.writes.at(-1)?.untilMs ?? 0) > waitMsMax) term = undefined;
    if (outcome !== "ok") continue;
    if (term === undefined) {
      term = { name, fromMs: write.untilMs, untilMs: write.untilMs, writes: [] };
      terms.push(term);
    }
    term.untilMs = Math.max(term.fromMs, write.fromMs);
    term.writes.push(write);
  }
  return terms;
}

/** A member that was frozen when its successor began counts from when it answers again. */
const answeringFrom = ({ writes }: Term, atMs: number): number =>
  Math.max(atMs, writes[countBefore(writes, ({ fromMs }) => fromMs <= atMs) - 1]?.untilMs ?? atMs);

export interface Primaries {
  /** When two members have accepted writes at once, earliest first. Each span has both names. Absent if several are meant to. */
  readonly overlaps?: readonly Span[];
  /** When another member than the first was first seen as the primary or leader. Null: never. Absent if the store has no such role. */
  readonly successorMs?: number | null;
}

/** A store has one primary if exactly one member accepted writes before the load began. */
export function findPrimaries(operations: readonly Operation[], client: ClientRecord): Primaries {
  const writes = operations.filter((one) => one.isMember && isWrite(one));
  const early = writes.filter(({ outcome, completed }) => outcome === "ok" && timeOf(completed, client) < 0);
  if (new Set(early.map(({ process }) => process)).size !== 1) return findNextLeader(client);
  const terms = [...groupBy(writes, ({ process }) => process)].flatMap(([name, some]) => findTerms(name, some, client));
  const spans: Span[] = [];
  let longest: Term | undefined;
  for (const term of terms.sort((one, other) => one.fromMs - other.fromMs)) {
    const fromMs = Math.max(answeringFrom(longest ?? term, term.fromMs), spans.at(-1)?.untilMs ?? term.fromMs);
    const untilMs = Math.min(term.untilMs, longest?.untilMs ?? 0);
    if (longest !== undefined && untilMs > fromMs) spans.push({ name: `${longest.name} and ${term.name}`, fromMs, untilMs });
    if (longest === undefined || term.untilMs > longest.untilMs) longest = term;
  }
  return { overlaps: spans, successorMs: terms.find(({ name }) => name !== early[0]?.process)?.fromMs ?? null };
}

function findNextLeader({ leaders = [] }: ClientRecord): Primaries {
  const first = leaders.findLast(({ atMs }) => atMs < 0) ?? leaders[0];
  if (first === undefined) return {};
  return { successorMs: leaders.find(({ member, atMs }) => atMs > first.atMs && member !== first.member)?.atMs ?? null };
}
