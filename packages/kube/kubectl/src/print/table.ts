// The rows of `kubectl get`: a server's Table, or custom columns.
import { formatLabels, ownValue, Quantity } from "@lenj/apimachinery";
import { cut } from "@lenj/base";
import type { KubeObject } from "@lenj/client";
import { groupKind, type ResourceType } from "../api/resource-types.js";
import { quote } from "../cli/errors.js";
import type { CommandLine } from "../cli/flags.js";
import { formatValue } from "./json.js";
import { compileField } from "./json-path.js";
import { compare, naturalKey } from "./order.js";

export interface Row {
  readonly cells?: readonly unknown[];
  readonly object: KubeObject;
}

export interface Table extends KubeObject {
  readonly columnDefinitions?: readonly { readonly name: string; readonly format?: string; readonly priority?: number }[] | null;
  readonly rows?: readonly Row[] | null;
}

export interface Column {
  readonly header: string;
  readonly cell: (row: Row) => string;
}

export function tableColumns(table: Table, type: ResourceType, flags: CommandLine, showKind: boolean): Column[] {
  const columns: Column[] = [];
  const prefix = showKind ? `${groupKind(type).toLowerCase()}/` : "";
  if (flags.is("all-namespaces") && type.namespaced)
    columns.push({ header: "NAMESPACE", cell: ({ object }) => object.metadata?.namespace ?? "" });
  // An aggregated API server may not serve Tables.
  if (table.kind !== "Table") columns.push({ header: "NAME", cell: ({ object }) => prefix + object.metadata?.name });
  for (const [index, { name, format, priority }] of (table.columnDefinitions ?? []).entries()) {
    if (priority && flags.text("output") !== "wide") continue;
    const cell = ({ cells }: Row): string =>
      (format === "name" ? prefix : "") + formatValue(cells?.[index] ?? "").replace(/[\n\r\f].*/s, "...");
    columns.push({ header: name.toUpperCase(), cell });
  }
  for (const label of flags.list("label-columns"))
    columns.push({ header: label.replace(/.*\//, "").toUpperCase(), cell: ({ object }) => ownValue(object.metadata?.labels, label) ?? "" });
  if (flags.is("show-labels")) columns.push({ header: "LABELS", cell: ({ object }) => formatLabels(object.metadata?.labels) });
  return columns;
}

export function customColumns(spec: string | undefined): Column[] {
  if (!spec) throw new Error("custom-columns format specified but no custom columns given");
  return spec.split(",").map((part) => {
    const [header, path] = cut(part, ":");
    if (path === undefined) throw new Error(`unexpected custom-columns spec: ${part}, expected <header>:<json-path-expr>`);
    const query = compileField(path);
    return { header, cell: ({ object }) => (query(object).length === 0 ? "<none>" : query(object).map(formatValue).join(",")) };
  });
}

export function sortRows(rows: readonly Row[], field: string | undefined): readonly Row[] {
  if (field === undefined || rows.length === 0) return rows;
  const query = compileField(field);
  const keyed = rows.map((row) => ({ row, key: query(row.object)[0] }));
  if (keyed.every(({ key }) => key === undefined))
    throw new Error(`couldn't find any field with path ${quote(`{${field}}`)} in the list of objects`);
  return keyed.sort((a, b) => compareValues(a.key ?? "", b.key ?? "")).map(({ row }) => row);
}

function compareValues(a: unknown, b: unknown): number {
  const [left, right] = [formatValue(a), formatValue(b)];
  const areQuantities = [left, right].every((text) => /^-?\d+(\.\d+)?([numkMGTPE]|[KMGTPE]i)?$/.test(text));
  return areQuantities ? Quantity.parse(left).compare(Quantity.parse(right)) : compare(naturalKey(left), naturalKey(right));
}
