// The building blocks of a description: lines whose tabs are aligned at the end.
import type { KubeObject } from "@lenj/client";
import { controllerOf } from "@lenj/client/object-state";
import { lastAppliedAnnotation } from "../api/write.js";
import { alignTabs } from "../print/columns.js";
import { sortedEntries } from "../print/order.js";

/** Falsy entries are left out, so that a line can be written as `condition && text`. */
export type Lines = string | false | 0 | null | undefined | readonly Lines[];

type Value = string | number | boolean | null | undefined;
type Pairs = Readonly<Record<string, string | number>> | undefined;

const annotationLengthMax = 140;

function flatten(lines: Lines): string[] {
  return !lines ? [] : typeof lines === "string" ? [lines] : lines.flatMap(flatten);
}

export function render(lines: Lines, isAligned = true): string {
  const text = `${flatten(lines).join("\n")}\n`;
  return isAligned ? alignTabs(text) : text;
}

export const indent = (lines: Lines, by = "  "): Lines => flatten(lines).map((line) => by + line);
export const field = (label: string, value: Value): string => `${label}:\t${value ?? ""}`;
/** A field that is shown only if it is set. */
export const optional = (label: string, value: Value): Lines => (value ?? "") !== "" && field(label, value);
export const fields = (values: Readonly<Record<string, Value>>): Lines =>
  Object.entries(values).map(([label, value]) => field(label, value));

/** A title with indented lines. Without lines it is `whenEmpty` as a field, or nothing. */
export function section(title: string, lines: Lines, whenEmpty?: string): Lines {
  return flatten(lines).length > 0 ? [`${title}:`, indent(lines)] : optional(title, whenEmpty);
}

/** A field with one value on each line. */
export const multiline = (label: string, values: readonly string[]): string => field(label, values.join("\n\t") || "<none>");
export const pairs = (map: Pairs): string[] => sortedEntries(map).map(([key, value]) => `${key}=${value}`);
export const quantities = (map: Pairs): Lines => sortedEntries(map).map(([name, value]) => field(name, value));

/** Nothing if there are no rows. */
export function table(headers: readonly string[], rows: readonly (readonly Value[])[] | undefined): Lines {
  return rows?.length ? [headers, headers.map((header) => "-".repeat(header.length)), ...rows].map((row) => row.join("\t")) : [];
}

/** RFC 1123 in UTC. */
export function timestamp(time: string | null | undefined): string {
  return new Date(time ?? "0001-01-01T00:00:00Z").toUTCString().replace("GMT", "+0000");
}

export function identity({ metadata }: KubeObject): Lines {
  return [field("Name", metadata?.name), optional("Namespace", metadata?.namespace)];
}

export const labels = ({ metadata }: KubeObject): string => multiline("Labels", pairs(metadata?.labels));

export function annotations({ metadata }: KubeObject): string {
  const shorten = (line: string): string => (line.length > annotationLengthMax - 2 ? `${line.slice(0, annotationLengthMax - 2)}...` : line);
  const shown = sortedEntries(metadata?.annotations).filter(([key]) => key !== lastAppliedAnnotation);
  const lines = shown.flatMap(([key, text]) => {
    const value = text.replace(/\n$/, "");
    const line = `${key}: ${value}`;
    return line.length <= annotationLengthMax && !value.includes("\n")
      ? [line]
      : [`${key}:`, ...value.split("\n").map((part) => `  ${shorten(part)}`)];
  });
  return multiline("Annotations", lines);
}

export const heading = (object: KubeObject): Lines => [identity(object), labels(object), annotations(object)];

export function controlledBy(object: KubeObject): Lines {
  const owner = controllerOf(object);
  return owner && field("Controlled By", `${owner.kind}/${owner.name}`);
}
