// What events say of whom. Both groups store the same objects; the younger one asks for more. Source: pkg/apis/core/validation/events.go.
import { type FieldError, FieldPath, invalid, isQualifiedName, required, semanticEqual, validateImmutable } from "@lenj/apimachinery";
import { utf8Length } from "@lenj/base/bytes";
import type { corev1 } from "@lenj/proto/k8s";
import { checkRule } from "../../../validation/checks.js";

/** An event is about an object of its own namespace: whoever may write events in one must not speak of others. */
export function validateEvent(event: corev1.Event, controllerField = "reportingComponent"): FieldError[] {
  const { eventTime, involvedObject, reportingComponent = "", reportingInstance = "", action = "", reason = "", message = "" } = event;
  const about = involvedObject?.namespace ?? "";
  const namespace = event.metadata?.namespace ?? "";
  const homes = about !== "" ? [about] : eventTime ? ["default", "kube-system"] : ["", "default"];
  // Those with an eventTime may name another namespace; upstream has it so for compatibility.
  const isAtHome = homes.includes(namespace) || (Boolean(eventTime) && about !== "");
  const errors = isAtHome ? [] : [invalid(FieldPath.of("involvedObject", "namespace"), about, "does not match event.namespace")];
  if (!eventTime) return errors;
  const controller = FieldPath.of(controllerField);
  const limited = (field: string, text: string, most: number, isRequired = true): FieldError[] => {
    if (text === "" && isRequired) return [required(field)];
    return utf8Length(text) > most ? [invalid(field, "", `can have at most ${most} characters`)] : [];
  };
  return [
    ...errors,
    ...(reportingComponent === "" ? [required(controller)] : []),
    ...checkRule(reportingComponent, controller, isQualifiedName),
    ...limited("reportingInstance", reportingInstance, 128),
    ...limited("action", action, 128),
    ...limited("reason", reason, 128),
    ...limited("message", message, 1024, false),
  ];
}

/** As events.k8s.io/v1 takes them; `event` in the stored form. */
export function validateNewEvent(event: corev1.Event): FieldError[] {
  const { series, eventTime, type = "", firstTimestamp, lastTimestamp, count, source } = event;
  const unset = (field: string, value: unknown): FieldError[] => (value ? [invalid(field, "", "needs to be unset")] : []);
  return [
    ...validateEvent(event, "reportingController"),
    ...validateSeries(series),
    ...(eventTime ? [] : [required("eventTime")]),
    ...(type === "Normal" || type === "Warning" ? [] : [invalid("type", "", `has invalid value: ${type}`)]),
    ...unset("firstTimestamp", firstTimestamp),
    ...unset("lastTimestamp", lastTimestamp),
    ...unset("count", count),
    ...unset("source", source?.component || source?.host),
  ];
}

const fixedFields = [
  ...["involvedObject", "reason", "message", "source", "firstTimestamp", "lastTimestamp", "count", "type", "eventTime", "action"],
  ...["related", "reportingComponent", "reportingInstance"],
] as readonly (keyof corev1.Event)[];

/** Through events.k8s.io/v1 only the series may change; both events in the stored form. */
export function validateEventUpdate(event: corev1.Event, old: corev1.Event): FieldError[] {
  return [
    ...validateEvent(event, "reportingController"),
    ...(semanticEqual(event.series, old.series) ? [] : validateSeries(event.series)),
    ...fixedFields.flatMap((field) =>
      validateImmutable(
        event[field] ?? (typeof old[field] === "string" ? "" : undefined),
        old[field],
        FieldPath.of(field === "reportingComponent" ? "reportingController" : field),
      ),
    ),
  ];
}

function validateSeries(series: corev1.EventSeries | undefined): FieldError[] {
  if (series === undefined) return [];
  return [
    ...((series.count ?? 0) < 2 ? [invalid("series.count", "", "should be at least 2")] : []),
    ...(series.lastObservedTime ? [] : [required("series.lastObservedTime")]),
  ];
}
