// The Writes view, and the tab of that name on every object.
import type { KubeObject } from "@lenj/client";
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { actionOf, actorOf, isByUser, WriteGraph } from "../../model/insight/write-graph.js";
import { watchWrites } from "../../protocol/insight.js";
import { filter, hrefTo, navigate, route } from "../app/router.js";
import { Age, Empty, Page } from "../ui/basics.js";
import { Missing } from "../ui/sources.js";
import { Table } from "../ui/table.js";
import { JournalProblems, useJournal } from "./journal.js";
import { Action, Causes, WriteChain, WriteLink, WriteSummary, WrittenObject } from "./write-chain.js";

const tabRowsMax = 100;

export function WritesView(): JSX.Element {
  const { entries, problems, isLoading } = useJournal(watchWrites, "apiserver");
  const graph = useMemo(() => new WriteGraph(entries), [entries]);
  const { write: selected, by } = route.value.params;
  if (selected !== undefined) {
    const write = graph.get(Number(selected));
    return (
      <Page
        title={`Write #${selected}`}
        description="A cause is a write whose watch event triggered the component. Times are relative to this write."
        actions={
          <a class="button" href={hrefTo({ params: { write: undefined } })}>
            All writes
          </a>
        }
      >
        <JournalProblems problems={problems} />
        {write === undefined ? (
          <Empty title={isLoading ? <Missing /> : "This write is not in the journal"} />
        ) : (
          <WriteChain key={selected} graph={graph} write={write} />
        )}
      </Page>
    );
  }
  const matches = filter.value;
  const rows = graph.writes
    .filter(
      (write) =>
        (by === undefined || isByUser(write)) &&
        matches(write, `#${write.revision}`, actionOf(write), write.kind, actorOf(write), write.because),
    )
    .reverse();
  return (
    <Page
      title="Writes"
      description="Recent writes to the API, without Events and Lease renewals. Select a revision to see its causes and effects."
      actions={
        <label class="row">
          <input
            type="checkbox"
            checked={by !== undefined}
            onChange={() => navigate({ params: { by: by === undefined ? "users" : undefined } })}
          />{" "}
          Only user requests
        </label>
      }
    >
      <JournalProblems problems={problems} />
      <Table
        label="Writes"
        rows={rows}
        keyOf={({ revision }) => String(revision)}
        empty={isLoading ? <Missing /> : "No writes match"}
        columns={[
          { title: "Revision", width: 84, sortBy: ({ revision }) => revision, render: ({ revision }) => <WriteLink revision={revision} /> },
          { title: "Action", width: 128, sortBy: actionOf, render: (write) => <Action write={write} /> },
          {
            title: "Object",
            widthMin: 240,
            sortBy: ({ kind, name }) => `${kind} ${name}`,
            render: (write) => <WrittenObject write={write} />,
          },
          {
            title: "Namespace",
            width: 112,
            isOptional: true,
            sortBy: ({ namespace = "" }) => namespace,
            render: ({ namespace }) => namespace,
          },
          { title: "By", width: 180, isOptional: true, sortBy: actorOf, render: actorOf },
          { title: "Cause", width: 140, isOptional: true, render: (write) => <Causes write={write} /> },
          {
            title: "Effects",
            width: 72,
            isOptional: true,
            sortBy: ({ revision }) => graph.countEffects(revision),
            render: ({ revision }) => graph.countEffects(revision) || "",
          },
          { title: "Age", width: 68, isOptional: true, sortBy: ({ timeMs }) => -timeMs, render: ({ timeMs }) => <Age sinceMs={timeMs} /> },
        ]}
      />
    </Page>
  );
}

export function WritesTab({ object }: { readonly object: KubeObject }): JSX.Element {
  const { entries, problems, isLoading } = useJournal(watchWrites, "apiserver", object.metadata?.uid ?? "");
  const writes = new WriteGraph(entries).writes.slice(-tabRowsMax).reverse();
  return (
    <div class="stack">
      <JournalProblems problems={problems} />
      {writes.length === 0 ? (
        <Empty title={isLoading ? <Missing /> : "The journal has no write of this object"} />
      ) : (
        <p class="muted">The latest writes come first. Select a revision to see its causes and effects.</p>
      )}
      <ol class="writes">
        {writes.map((write) => (
          <li key={write.revision}>
            <WriteSummary write={write} />
          </li>
        ))}
      </ol>
    </div>
  );
}
