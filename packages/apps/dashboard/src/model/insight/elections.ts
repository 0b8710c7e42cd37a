// Joins the journals of the store's members into rounds of voting. Pure.
//
// E1. Nothing is inferred: a round is won only if a member recorded its candidate in the next role.
// E2. A candidate may ask for pre-votes for one term many times. Only these rounds are told apart by time.
import type { Timed } from "@lenj/base/journal";
import type { RecordedElectionEvent } from "@lenj/store/election-journal";

export type MemberEvent = Timed<RecordedElectionEvent> & { readonly process: string };

export interface Ballot {
  readonly outcome: "granted" | "rejected" | "ignored";
  /** Known only from the voter's journal. */
  readonly reason: string;
  /** From the start of the round to the voter's decision. A request may arrive after a partition has healed. */
  readonly delayMs?: number;
  /** Known only from the candidate's journal. */
  readonly isCounted: boolean;
}

export interface Round {
  readonly term: number;
  readonly candidate: string;
  readonly isPreVote: boolean;
  readonly timeMs: number;
  /** The end of the candidate's log. Absent if the candidate's journal is lost. */
  log?: { readonly lastIndex: number; readonly lastTerm: number };
  readonly ballots: Map<string, Ballot>;
  isWon: boolean;
  /** This many rounds in a row had the same result. This is the last of them. */
  repeats: number;
}

export interface Term {
  readonly term: number;
  leader?: string;
  readonly rounds: Round[];
}

const reasons = {
  alreadyVoted: "already voted in this term",
  hasLeader: "still has a leader",
  logBehind: "the candidate's log is behind",
  staleTerm: "is in a later term",
};

/** Newest first. */
export function termsOf(events: readonly MemberEvent[]): Term[] {
  const terms = new Map<number, Term>();
  const termOf = (term: number): Term => terms.get(term) ?? (terms.set(term, { term, rounds: [] }).get(term) as Term);
  const find = (term: number, candidate: string, isPreVote: boolean): Round | undefined =>
    terms.get(term)?.rounds.findLast((round) => round.candidate === candidate && round.isPreVote === isPreVote);
  const begin = (term: number, candidate: string, isPreVote: boolean, timeMs: number): Round => {
    const round = { term, candidate, isPreVote, timeMs, ballots: new Map(), isWon: false, repeats: 1 };
    termOf(term).rounds.push(round);
    return round;
  };
  // Within one millisecond, a request precedes its votes.
  for (const event of events.toSorted((a, b) => a.timeMs - b.timeMs || Number(a.type !== "role") - Number(b.type !== "role"))) {
    const { term, timeMs, process: member } = event;
    if (event.type === "role") {
      const { role, leader, lastIndex, lastTerm } = event;
      if (leader !== "") termOf(term).leader = leader;
      if (role === "preCandidate") begin(term + 1, member, true, timeMs).log = { lastIndex, lastTerm };
      if (role === "candidate") (find(term, member, false) ?? begin(term, member, false, timeMs)).log = { lastIndex, lastTerm };
      continue;
    }
    const [candidate, voter] = event.type === "vote" ? [event.candidate, member] : [member, event.voter];
    const { ballots, timeMs: startMs } = find(term, candidate, event.isPreVote) ?? begin(term, candidate, event.isPreVote, timeMs);
    const known = { reason: "", isCounted: false, ...ballots.get(voter) };
    if (event.type === "tally") ballots.set(voter, { ...known, outcome: event.isGranted ? "granted" : "rejected", isCounted: true });
    else
      ballots.set(voter, {
        ...known,
        outcome: event.outcome,
        delayMs: timeMs - startMs,
        reason: "reason" in event ? reasons[event.reason] : "",
      });
  }
  for (const { term, leader, rounds } of terms.values())
    for (const round of rounds.filter(({ isPreVote }) => !isPreVote)) {
      round.isWon = round.candidate === leader;
      const preVote = find(term, round.candidate, true);
      if (preVote !== undefined) preVote.isWon = true;
    }
  return [...terms.values()].map((term) => ({ ...term, rounds: withoutRepeats(term.rounds) })).sort((a, b) => b.term - a.term);
}

/** A partitioned member asks for pre-votes after every election timeout. */
function withoutRepeats(rounds: readonly Round[]): Round[] {
  const resultOf = ({ isPreVote, isWon, ballots }: Round): string =>
    [isPreVote, isWon, ...[...ballots].map(([voter, { outcome }]) => `${voter} ${outcome}`).sort()].join();
  const kept: Round[] = [];
  for (const round of rounds) {
    const last = kept.findLast(({ candidate }) => candidate === round.candidate);
    if (last !== undefined && resultOf(last) === resultOf(round)) {
      round.repeats += last.repeats;
      kept.splice(kept.indexOf(last), 1);
    }
    kept.push(round);
  }
  return kept;
}
