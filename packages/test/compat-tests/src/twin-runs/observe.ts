// Turns what a play has seen into what is compared. The first word of each key of a step names the channel.
import type { APIObject, Response } from "./connection.js";
import { merge } from "./merge.js";
import { keyed, type Normalizer } from "./normalize.js";
import type { Fields } from "./scenario.js";
import type { WatchEvent, Witness } from "./witness.js";

export type Entry = readonly [key: string, value: unknown];

/** One step for each operation. An `api` scenario has one more, with the watch events and the final objects. */
export type Observation = readonly Fields[];

const labelOf = ({ kind, metadata }: APIObject): string => `${kind} ${metadata?.name}`;

export function stepOf(entries: readonly Entry[], normalizer: Normalizer): Fields {
  const normal = entries.map(([key, value]): Entry => [normalizer.text(key), normalizer.value(value)]);
  // Equal Events are aggregated, or not, depending on timing.
  return {
    ...keyed(normal.filter(([key]) => !key.startsWith("event "))),
    ...Object.fromEntries(normal.filter(([key]) => key.startsWith("event "))),
  };
}

export function responseEntry({ code, headers, warnings, body }: Response): Entry {
  return ["response", { code, contentType: headers["content-type"], retryAfter: headers["retry-after"], warnings, body }];
}

/** While controllers run, the object in a response depends on timing. The step's objects show the effect. */
export function outcomeEntry({ code, warnings, body }: Response): Entry {
  return ["response", { code, warnings, ...(code >= 400 && { body }) }];
}

/** Upstream repeats admission when its cached copy of the object was stale, so the last review of each kind counts. */
export function reviewEntries(reviews: Witness["reviews"]): Entry[] {
  const entries = reviews.map(({ webhook, request }): Entry => {
    const { operation, resource, subResource, object, oldObject } = request as Fields &
      Record<"object" | "oldObject" | "resource", APIObject | null>;
    const subject = [resource?.["resource"], subResource].filter(Boolean).join("/");
    return [`review ${webhook}:${operation}:${subject} ${request["name"] ?? (oldObject ?? object)?.metadata?.name}`, request];
  });
  return [...new Map(entries)];
}

export function auditEntries(entries: readonly Fields[]): Entry[] {
  return entries.map((entry) => {
    const annotations = Object.entries(entry["annotations"] ?? {}).filter(([key]) => !key.includes("latency"));
    return [`audit ${entry["stage"]}`, { ...entry, annotations: Object.fromEntries(annotations) }];
  });
}

export function historyEntry(events: readonly WatchEvent[]): Entry {
  const objects = events.map(({ object }) => object);
  return [`watch ${labelOf(objects[0] as APIObject)}`, { types: events.map(({ type }) => type).join(" "), objects }];
}

export const objectEntry = (object: APIObject): Entry => [`object ${labelOf(object)}`, object];

/** The state at quiescence. Which controller owns which field depends on the order of their writes, so that is left out. */
export function stateEntries(witness: Witness): Entry[] {
  // RegisteredNode comes with the node controller's next period, at no fixed step.
  const all = [...witness.objects().values()].filter((object) => object["reason"] !== "RegisteredNode");
  // Whether the scheduler tries a pod again depends on the nodes of other scenarios, so only its first refusal counts.
  const refusedIn = (object: APIObject): unknown =>
    /^0\/\d+ nodes/.test(String(object["message"])) && (object["involvedObject"] as Fields)["uid"];
  const objects = all.filter((object) => !refusedIn(object) || all.find((other) => refusedIn(other) === refusedIn(object)) === object);
  return objects.map((object) => {
    if (object.kind !== "Event") return objectEntry(merge(object, { metadata: { managedFields: null } }));
    const { involvedObject, reason, type, message, source, reportingComponent, action } = object;
    const { kind, name } = involvedObject as Fields;
    const event = { type, action, reportingComponent, component: (source as Fields | undefined)?.["component"] };
    return [`event ${kind}:${reason} ${name}: ${message}`, event];
  });
}

/**
 * What was created, marked for deletion and removed, in the order of each object's watch events. The state at quiescence would not
 * show an object that lived only briefly, or one that was replaced. `seen` has the number of events that earlier steps reported.
 */
export function lifeEntries({ histories }: Witness, seen: Map<string, number>): Entry[] {
  return [...histories].flatMap(([path, events]): Entry[] => {
    const changes = events.map((event, index) => lifeChangeOf(event, events[index - 1])).slice(seen.get(path));
    seen.set(path, events.length);
    const { object } = events[0] as WatchEvent;
    const types = changes.filter((change) => change !== undefined).join(" ");
    return types === "" || object.kind === "Event" ? [] : [[`watch ${labelOf(object)}`, { types }]];
  });
}

function lifeChangeOf({ type, object }: WatchEvent, previous: WatchEvent | undefined): string | undefined {
  if (type !== "MODIFIED") return type;
  return object.metadata?.deletionTimestamp && !previous?.object.metadata?.deletionTimestamp ? "TERMINATING" : undefined;
}
