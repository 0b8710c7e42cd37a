// Rounds of voting: as a diagram, and as the history of each term.
import type { JSX } from "preact";
import type { Ballot, Round, Term } from "../../model/insight/elections.js";
import { Age, Badge } from "../ui/basics.js";
import { formatOffset } from "./journal.js";
import { Ring } from "./ring.js";

const looks = {
  granted: { tone: "good", symbol: "✓" },
  rejected: { tone: "bad", symbol: "✗" },
  ignored: { tone: "warn", symbol: "–" },
  "no record": { tone: "muted", symbol: "?" },
} as const;

const outcomeOf = (ballot: Ballot | undefined): keyof typeof looks => ballot?.outcome ?? "no record";
const stageOf = ({ isPreVote }: Round): string => (isPreVote ? "Pre-vote" : "Election");
const votersOf = ({ candidate, ballots }: Round, members: readonly string[]): string[] => [
  ...new Set([...members, candidate, ...ballots.keys()]),
];
export const keyOf = ({ term, candidate, isPreVote, timeMs }: Round): string => [term, candidate, isPreVote, timeMs].join();

export function RoundDiagram({ round, members }: { readonly round: Round; readonly members: readonly string[] }): JSX.Element {
  const { term, candidate, ballots, isPreVote } = round;
  const voters = votersOf(round, members).map((name) => ({ name, outcome: outcomeOf(ballots.get(name)) }));
  return (
    <section class="card" aria-label="Selected round">
      <h3>
        {stageOf(round)} for term {term}
      </h3>
      <Ring
        members={voters.map(({ name, outcome }) => ({
          name,
          ...looks[outcome],
          caption: name === candidate ? "candidate" : outcome,
          isEmphasized: name === candidate,
        }))}
        arrows={voters
          .filter(({ name }) => name !== candidate)
          .flatMap(({ name, outcome }) => [
            { from: candidate, to: name, tone: "muted", isDashed: outcome === "no record" },
            ...(outcome === "granted" || outcome === "rejected"
              ? [{ from: name, to: candidate, tone: looks[outcome].tone, isDashed: ballots.get(name)?.isCounted !== true }]
              : []),
          ])}
      />
      <p class="muted">
        {isPreVote
          ? `In a pre-vote, ${candidate} asks whether it could win. No term changes, so a partitioned member cannot disrupt the leader.`
          : `${candidate} starts term ${term}, votes for itself and sends RequestVote. Each member has one vote per term, and grants it only if the candidate's log is at least as up to date as its own.`}{" "}
        A dashed arrow is a message that was not counted.
      </p>
    </section>
  );
}

interface TermProps {
  readonly term: Term;
  readonly members: readonly string[];
  readonly selected: Round | undefined;
  readonly onSelect: (round: Round) => void;
}

export function TermCard({ term: { term, leader, rounds }, members, selected, onSelect }: TermProps): JSX.Element {
  const startMs = rounds[0]?.timeMs;
  const hasBegun = rounds.some(({ isPreVote }) => !isPreVote);
  return (
    <section class="card raft-term" aria-label={`Term ${term}`}>
      <div class="row">
        <h3>Term {term}</h3>
        {leader === undefined ? (
          <Badge tone="warn">{hasBegun ? "no leader recorded" : "not started"}</Badge>
        ) : (
          <Badge tone="good">{leader} elected</Badge>
        )}
        <span class="muted">
          {startMs === undefined ? (
            "The journals have no votes of this term."
          ) : (
            <>
              <Age sinceMs={startMs} /> ago
            </>
          )}
        </span>
      </div>
      {rounds.map((round) => (
        <div class="raft-round" key={keyOf(round)}>
          <div>
            <button type="button" class="button" aria-pressed={round === selected} onClick={() => onSelect(round)}>
              {stageOf(round)}: {round.candidate}
            </button>
            <small>
              {formatOffset(round.timeMs - (startMs ?? 0))} · <b>{round.isWon ? "won" : "not won"}</b>
              {round.repeats > 1 && ` ${round.repeats} times`}
              {round.log && ` · last log index ${round.log.lastIndex}, term ${round.log.lastTerm}`}
            </small>
          </div>
          {votersOf(round, members).map((name) => {
            const outcome = outcomeOf(round.ballots.get(name));
            return (
              <div key={name}>
                {name} <Badge tone={looks[outcome].tone}>{outcome}</Badge> <small>{remarkOn(round, name)}</small>
              </div>
            );
          })}
        </div>
      ))}
    </section>
  );
}

function remarkOn({ ballots, candidate, log }: Round, voter: string): string {
  const ballot = ballots.get(voter);
  if (ballot === undefined) return "not reached, or restarted since";
  if (voter === candidate) return "votes for itself";
  const { delayMs, reason, isCounted, outcome } = ballot;
  const isUncounted = !isCounted && log !== undefined && outcome !== "ignored";
  return [log !== undefined && delayMs !== undefined && formatOffset(delayMs), reason, isUncounted && "too late or lost"]
    .filter(Boolean)
    .join(" · ");
}
