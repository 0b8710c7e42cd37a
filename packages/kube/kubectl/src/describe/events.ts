import { escapeFieldValue, formatHumanDuration } from "@lenj/apimachinery";
import { ignoring } from "@lenj/base";
import { isForbidden, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { Target } from "../api/targets.js";
import type { Invocation } from "../cli/invocation.js";
import { sortBy } from "../print/order.js";
import { type Lines, section } from "./lines.js";

export function ageOf(time: string | null | undefined, nowMs: number): string {
  return time ? formatHumanDuration(nowMs - Date.parse(time)) : "<unknown>";
}

export function lastSeenMs({ series, lastTimestamp, eventTime }: corev1.Event): number {
  return Date.parse(series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? "") || 0;
}

/** "5s (x3 over 2m)". */
export function formatEventAge({ eventTime, firstTimestamp, lastTimestamp, series, count = 1 }: corev1.Event, nowMs: number): string {
  const first = ageOf(eventTime ?? firstTimestamp, nowMs);
  return series || count > 1
    ? `${ageOf(series?.lastObservedTime ?? lastTimestamp, nowMs)} (x${series?.count ?? count} over ${first})`
    : first;
}

/** For `catch`: a description leaves out the related objects that the user may not list. */
export const ignoreForbidden = ignoring(isForbidden);

export async function describeEvents(call: Invocation, { type, namespace, name, object }: Target): Promise<Lines> {
  const fieldSelector = `involvedObject.kind=${type.kind},involvedObject.name=${escapeFieldValue(name)}`;
  const events = await call.api.list<corev1.Event>({ type: resources.events, namespace }, { fieldSelector }).catch(ignoreForbidden);
  if (events === undefined) return [];
  // A kubelet uses the node's name as its UID.
  const own = events.filter(({ involvedObject: { uid } }) => uid === object.metadata?.uid || uid === name);
  const rows = sortBy(own, ({ lastTimestamp }) => lastTimestamp ?? "").map((event) => {
    const source = event.source?.component ?? event.reportingComponent;
    return [event.type, event.reason, formatEventAge(event, call.io.clock.wallMs()), source, event.message?.trim()].join("\t");
  });
  return section("Events", rows.length > 0 && ["Type\tReason\tAge\tFrom\tMessage", "----\t------\t----\t----\t-------", rows], "<none>");
}
