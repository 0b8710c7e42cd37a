// What a campaign did not look at: masked fields, and requests that no fault reached.
import type { MaskedField } from "../result.js";
import type { Access } from "../testbed.js";
import { isBookkeeping } from "./masks.js";
import { type Plan, requestKind } from "./plan.js";
import { keyOf, type Reference } from "./reference.js";
import { compileIgnore } from "./state.js";
import { anyTime } from "./times.js";
import type { Trace } from "./trace.js";

export function listMaskedFields(
  { stages }: Reference,
  traces: readonly Trace[],
  ignore: readonly string[],
  accepted: readonly string[] = [],
): MaskedField[] {
  const isIgnored = compileIgnore(ignore);
  const reasons = new Map<string, MaskedField["reason"]>();
  const add = (reason: MaskedField["reason"], fields: readonly string[]): void =>
    fields.forEach((field) => void reasons.set(field, reason));
  add("accepted", accepted);
  for (const { noise, stages } of traces) {
    add("built-in", noise);
    add(
      "built-in",
      stages.flatMap(({ objects }) => objects.filter(isBookkeeping).map(({ kind }) => `${kind}/* (of built-in controllers)`)),
    );
  }
  for (const { state, varyingFields, unstableFields, driftingFields } of stages) {
    const entries = Object.entries(state);
    const fields = entries.flatMap(([subject, entry]) => Object.entries(entry.fields).map(([path, value]) => ({ subject, path, value })));
    add(
      "built-in",
      entries.flatMap(([subject, { masked }]) => Object.keys(masked).map((path) => keyOf({ subject, path }))),
    );
    add("timestamp", fields.filter(({ value }) => value.includes(anyTime)).map(keyOf));
    add("varies", varyingFields);
    add("unstable", unstableFields);
    add("drifts", driftingFields);
    add(
      "ignored",
      fields
        .filter(({ subject, path }) => isIgnored(subject, path))
        .map((place) => (isIgnored(place.subject) ? place.subject : keyOf(place))),
    );
  }
  return [...reasons].map(([field, reason]) => ({ field, reason })).sort((a, b) => (a.field < b.field ? -1 : 1));
}

export function describeUnstableObjects({ stages }: Reference, ignore: readonly string[]): string[] {
  const isIgnored = compileIgnore(ignore);
  const subjects = stages.flatMap(({ unstableFields }) => unstableFields.filter((key) => !key.includes(" ") && !isIgnored(key)));
  return [...new Set(subjects)].map((subject) => {
    const steps = stages.flatMap(({ step, unstableFields }) => (unstableFields.includes(subject) ? step + 1 : [])).join(" and ");
    return `${subject} was not compared after step ${steps}, because its count differs between runs without faults. The operator may have a race. If a timer is the cause, raise \`recovery\` above it.`;
  });
}

/** `injected` are the plans whose fault was triggered and judged. */
export function listUnreachedRequests(accesses: readonly Access[], injected: readonly Plan[]): string[] {
  const reached = new Set(injected.flatMap(({ targets }) => targets));
  const kinds = accesses.map(({ verb, group, resource: path }) => {
    const [resource = "", subresource = ""] = path.split("/");
    return requestKind({ verb, resource: [resource, group].filter(Boolean).join("."), subresource });
  });
  return [...new Set(kinds)].filter((kind) => !reached.has(kind)).sort();
}

/** Such a pattern is a typo, unless only a fault brings its field about. */
export const listUnmatchedPatterns = ({ stages }: Reference, ignore: readonly string[]): string[] =>
  ignore.filter((pattern) => {
    const isIgnored = compileIgnore([pattern]);
    return !stages.some(({ state }) =>
      Object.entries(state).some(([subject, { fields }]) => Object.keys(fields).some((path) => isIgnored(subject, path))),
    );
  });
