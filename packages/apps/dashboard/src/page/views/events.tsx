// The cluster's Events, newest first: all of them, or those of one object.
import type { corev1 } from "@lenj/proto/k8s";
import { useRef, useState } from "preact/hooks";
import { refTo } from "../../model/object-ref.js";
import type { TabProps } from "../app/extensions.js";
import { useObjects, useWidth } from "../app/hooks.js";
import { filter, namespace } from "../app/router.js";
import { Age, Badge, Empty, ObjectLink, Page } from "../ui/basics.js";
import { Loading } from "../ui/sources.js";
import { type Column, Table } from "../ui/table.js";
import { namespaceColumn, uidOf } from "./columns.js";

interface Row {
  readonly object: corev1.Event;
  readonly atMs: number;
  readonly count: number;
}

const eventKind = { group: "", kind: "Event" };
/** A narrower view shows a list, whose messages wrap. */
const tablePixelsMin = 860;
/** A list has only the newest events. */
const listedMax = 200;

function rowsOf(events: readonly corev1.Event[]): Row[] {
  const rows = events.map((object) => {
    const { series, lastTimestamp, eventTime, metadata, count } = object;
    const atMs = Date.parse(series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? metadata?.creationTimestamp ?? "");
    // Most timestamps have whole seconds, so the order within a second comes from the resource version.
    return { object, atMs: atMs - (atMs % 1_000), count: series?.count ?? count ?? 1, version: Number(metadata?.resourceVersion) };
  });
  return rows.sort((a, b) => b.atMs - a.atMs || b.version - a.version);
}

const reasonOf = ({ object }: Row) => <Badge tone={object.type === "Warning" ? "warn" : "muted"}>{object.reason}</Badge>;

function objectOf({ object }: Row) {
  const target = refTo(object.involvedObject ?? {});
  return (
    <span class="tree-name">
      <span class="kind">{target.kind}</span> <ObjectLink target={target} tab="events" />
    </span>
  );
}

const columns: readonly Column<Row>[] = [
  { title: "Age", width: 76, isOptional: true, render: ({ atMs }) => <Age sinceMs={atMs} />, sortBy: ({ atMs }) => -atMs },
  { title: "Reason", width: 160, render: reasonOf, sortBy: ({ object }) => object.reason ?? "" },
  { title: "Object", width: 250, render: objectOf, sortBy: ({ object }) => object.involvedObject?.name ?? "" },
  { title: "Message", widthMin: 300, render: ({ object }) => object.message },
  { ...namespaceColumn, isOptional: false },
  { title: "Count", width: 76, isOptional: true, render: ({ count }) => count, sortBy: ({ count }) => count },
];

export function Events() {
  const [isWarningsOnly, setWarningsOnly] = useState(false);
  const { value } = useObjects<corev1.Event>({
    ...eventKind,
    namespace: namespace.value,
    fields: isWarningsOnly ? { type: "Warning" } : {},
  });
  const events = value?.filter(({ involvedObject, reason, message }) =>
    filter.value(involvedObject, involvedObject?.kind, reason, message),
  );
  const frame = useRef<HTMLDivElement>(null);
  const width = useWidth(frame);
  const toggle = (
    <label class="check">
      <input type="checkbox" checked={isWarningsOnly} onChange={() => setWarningsOnly(!isWarningsOnly)} />
      Warnings only
    </label>
  );
  return (
    <Page title="Events" description="What controllers, the scheduler and kubelets report about objects." actions={toggle}>
      <div ref={frame} class="tab-panel">
        {width < tablePixelsMin ? (
          <div class="card">
            <EventList events={width > 0 ? events : undefined} showsObjects />
          </div>
        ) : (
          <Table label="Events" rows={events && rowsOf(events)} keyOf={uidOf} columns={columns} />
        )}
      </div>
    </Page>
  );
}

export function EventsTab({ object, target }: TabProps) {
  // A kubelet gives its node's name as the UID.
  const fields =
    target.kind === "Node"
      ? { "involvedObject.kind": "Node", "involvedObject.name": target.name }
      : { "involvedObject.uid": object.metadata?.uid ?? "" };
  const { value: events } = useObjects<corev1.Event>({ ...eventKind, namespace: target.namespace, fields });
  return <EventList events={events} />;
}

function EventList({ events, showsObjects }: { events: readonly corev1.Event[] | undefined; showsObjects?: boolean }) {
  if (events === undefined) return <Loading />;
  if (events.length === 0) return <Empty title="No events" />;
  return (
    <ul class="entries">
      {rowsOf(events)
        .slice(0, listedMax)
        .map((row) => (
          <li key={uidOf(row)}>
            <div class="row">
              {reasonOf(row)}
              <span class="muted">
                <Age sinceMs={row.atMs} /> ago{row.count > 1 && ` · ${row.count} times`} ·{" "}
                {row.object.reportingComponent || row.object.source?.component}
                {showsObjects && ` · ${row.object.metadata?.namespace}`}
              </span>
            </div>
            {showsObjects && objectOf(row)}
            {row.object.message}
          </li>
        ))}
      {events.length > listedMax && <li class="muted">{events.length - listedMax} older events are not shown.</li>}
    </ul>
  );
}
