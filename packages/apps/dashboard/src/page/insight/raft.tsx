// The Raft view: the members now, and their elections.
import type { ProcessStatus } from "@lenj/lab";
import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import { faultAction } from "../../model/actions.js";
import { termsOf } from "../../model/insight/elections.js";
import { runAction } from "../../protocol/commands.js";
import { watchElections } from "../../protocol/insight.js";
import { useCluster, useSource } from "../app/hooks.js";
import { Empty, Page } from "../ui/basics.js";
import { Missing } from "../ui/sources.js";
import { toast } from "../ui/toasts.js";
import { JournalProblems, useJournal } from "./journal.js";
import { keyOf, RoundDiagram, TermCard } from "./raft-rounds.js";
import { Ring } from "./ring.js";

const termsShownMax = 30;
const faultDuration = "15s";
const tones: Readonly<Record<string, string>> = { leader: "good", follower: "busy", candidate: "warn", preCandidate: "warn" };

export function RaftView(): JSX.Element {
  const source = useSource();
  const members = useCluster().status.value?.processes.filter(({ kind }) => kind === "store") ?? [];
  const { entries, problems, isLoading } = useJournal(watchElections, "store");
  const terms = useMemo(() => termsOf(entries).slice(0, termsShownMax), [entries]);
  const [selectedKey, select] = useState("");
  const rounds = terms.flatMap((term) => term.rounds.toReversed());
  const selected = rounds.find((round) => keyOf(round) === selectedKey) ?? rounds.find(({ isWon }) => isWon) ?? rounds[0];
  // A deposed leader may not know it yet.
  const [leader] = members.filter(({ store }) => store?.role === "leader").sort((a, b) => (b.store?.term ?? 0) - (a.store?.term ?? 0));
  const names = members.map(({ name }) => name);
  const button = (label: string, type: "kill" | "partition"): JSX.Element => {
    const { command, path, parameters } = faultAction(label, type, leader?.name ?? "", { for: faultDuration }, `--for ${faultDuration}`);
    const inject = (): void => {
      select("");
      source.command(runAction, { path, parameters }).then(
        ({ text }) => toast(text),
        ({ message }: Error) => toast(message, "bad"),
      );
    };
    return (
      <button type="button" class="button danger" title={command} disabled={leader === undefined} onClick={inject}>
        {label}
      </button>
    );
  };
  return (
    <Page
      title="Raft"
      description={`The store's leader elections, as its members recorded them. A quorum is ${Math.floor(names.length / 2) + 1} of ${names.length}.`}
      actions={
        <>
          {button("Kill the leader", "kill")}
          {button("Partition the leader", "partition")}
        </>
      }
    >
      <div class="side-by-side">
        <Members members={members} leader={leader} />
        {selected !== undefined && <RoundDiagram round={selected} members={names} />}
      </div>
      {terms.length === 0 && <Empty title={isLoading ? <Missing /> : "No election is recorded"} />}
      {terms.map((term) => (
        <TermCard key={term.term} term={term} members={names} selected={selected} onSelect={(round) => select(keyOf(round))} />
      ))}
      <JournalProblems problems={problems} />
    </Page>
  );
}

function Members({
  members,
  leader,
}: {
  readonly members: readonly ProcessStatus[];
  readonly leader: ProcessStatus | undefined;
}): JSX.Element {
  const followers = members.filter(({ store }) => store?.role === "follower" && store.hasLeader && store.term === leader?.store?.term);
  return (
    <section class="card" aria-label="Members">
      <h3>{leader === undefined ? "There is no leader" : `${leader.name} leads term ${leader.store?.term}`}</h3>
      <Ring
        members={members.map(({ name, state, store }) => ({
          name,
          symbol: String(store?.term ?? ""),
          caption: store?.role.replace("preC", "pre-c") ?? (state === "running" ? "no response" : state === "paused" ? state : "down"),
          tone: tones[store?.role ?? ""] ?? "muted",
          isEmphasized: store?.role === "leader",
        }))}
        arrows={followers.map(({ name }) => ({ from: leader?.name ?? "", to: name, tone: "good" }))}
      />
      <table class="plain">
        <thead>
          <tr>
            <th>Member</th>
            <th>Term</th>
            <th>Commit index</th>
            <th>Applied</th>
          </tr>
        </thead>
        <tbody>
          {members.map(({ name, store }) => (
            <tr key={name}>
              <td>{name}</td>
              <td>{store?.term ?? "–"}</td>
              <td>{store?.commit ?? "–"}</td>
              <td>{store?.applied ?? "–"}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
