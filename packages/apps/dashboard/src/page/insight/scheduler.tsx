// The Scheduler view, and the Scheduling tab of pods.
import type { Timed } from "@lenj/base/journal";
import type { KubeObject } from "@lenj/client";
import type { RecordedAttempt } from "@lenj/scheduler/attempt-journal";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { describeChoice } from "../../model/insight/placement.js";
import { podRef } from "../../model/object-ref.js";
import { recomputePlacement, watchAttempts } from "../../protocol/insight.js";
import { useQuery } from "../app/hooks.js";
import { filter, hrefTo, route } from "../app/router.js";
import { Age, Badge, Name, ObjectLink, Page } from "../ui/basics.js";
import { formatTime, Loading, Missing } from "../ui/sources.js";
import { Table } from "../ui/table.js";
import { JournalProblems, useJournal } from "./journal.js";
import { Filters, Scores } from "./placement.js";

type Attempt = Timed<RecordedAttempt>;

const keyOf = ({ uid, attempt, timeMs }: Attempt): string => `${uid}.${attempt}.${Math.round(timeMs)}`;
const resultOf = ({ feasible }: Attempt): string => feasible[0]?.node ?? "Unschedulable";

export function SchedulerView(): JSX.Element {
  const { entries, problems, isLoading } = useJournal(watchAttempts, "scheduler");
  const { attempt } = route.value.params;
  const matches = filter.value;
  const rows = entries.filter((one) => matches(one, resultOf(one))).reverse();
  const selected = rows.find((one) => keyOf(one) === attempt) ?? rows[0];
  return (
    <Page
      title="Scheduler"
      description="For each pod, the scheduler filters out the nodes that cannot run it, scores the rest, and binds the pod to the best."
    >
      <JournalProblems problems={problems} />
      <div class="side-by-side attempts">
        <Table
          label="Scheduling attempts"
          rows={rows}
          keyOf={keyOf}
          empty={isLoading ? <Missing /> : "No scheduling attempts match"}
          columns={[
            {
              title: "Pod",
              widthMin: 160,
              sortBy: ({ name }) => name,
              render: (one) => (
                <a href={hrefTo({ params: { attempt: keyOf(one) } })} aria-current={one === selected}>
                  <Name text={one.name} />
                </a>
              ),
            },
            {
              title: "Namespace",
              width: 112,
              isOptional: true,
              sortBy: ({ namespace }) => namespace,
              render: ({ namespace }) => namespace,
            },
            {
              title: "Result",
              width: 136,
              sortBy: resultOf,
              render: (one) => <Badge tone={one.feasibleCount === 0 ? "bad" : "good"}>{resultOf(one)}</Badge>,
            },
            { title: "Age", width: 72, sortBy: ({ timeMs }) => -timeMs, render: ({ timeMs }) => <Age sinceMs={timeMs} /> },
          ]}
        />
        {selected !== undefined && (
          <section class="card stack" aria-label="Selected attempt">
            <h3>
              <ObjectLink target={podRef(selected)}>
                {selected.namespace}/{selected.name}
              </ObjectLink>
            </h3>
            <Recorded attempt={selected} />
          </section>
        )}
      </div>
    </Page>
  );
}

export function SchedulingTab({ object: { metadata } }: { readonly object: KubeObject }): JSX.Element {
  const { namespace = "", name = "", uid = "" } = metadata ?? {};
  const { entries, problems, isLoading } = useJournal(watchAttempts, "scheduler", uid);
  const [choice, choose] = useState("");
  if (isLoading) return <Loading />;
  const attempt = choice === "now" ? undefined : (entries.find((one) => keyOf(one) === choice) ?? entries.at(-1));
  return (
    <div class="stack">
      <JournalProblems problems={problems} />
      {entries.length === 0 ? (
        <p class="muted">The scheduler's journal has no attempt for this pod. It holds recent attempts since the scheduler started.</p>
      ) : (
        <label class="field">
          Scheduling attempt
          <select value={attempt === undefined ? "now" : keyOf(attempt)} onChange={(event) => choose(event.currentTarget.value)}>
            {entries.map((one) => (
              <option key={keyOf(one)} value={keyOf(one)}>
                Attempt {one.attempt}: {resultOf(one)}
              </option>
            ))}
            <option value="now">If it were scheduled now</option>
          </select>
        </label>
      )}
      {attempt === undefined ? <Recomputed namespace={namespace} name={name} /> : <Recorded attempt={attempt} />}
    </div>
  );
}

const Recorded = ({ attempt }: { readonly attempt: Attempt }): JSX.Element => (
  <>
    <p>
      <Badge tone="good">Recorded</Badge> by the scheduler <Age sinceMs={attempt.timeMs} /> ago, in attempt {attempt.attempt}.{" "}
      {describeChoice(attempt)}
    </p>
    <Filters placement={attempt} />
    <Scores placement={attempt} />
  </>
);

function Recomputed({ namespace, name }: { readonly namespace: string; readonly name: string }): JSX.Element {
  const { value, loadedMs } = useQuery(recomputePlacement, { namespace, name });
  if (value === undefined) return <Loading />;
  return (
    <>
      <p>
        <Badge tone="warn">Recomputed</Badge> from the state of the cluster at {formatTime(loadedMs)}, with the default profile. The
        scheduler's own decision may differ.
      </p>
      <Filters placement={value} />
      <Scores placement={value} />
    </>
  );
}
