// Columns of custom resources, from the printer columns of their definition.
// Source: k8s.io/apiextensions-apiserver pkg/registry/customresource/tableconvertor.
import {
  type ColumnDefinition,
  compileJSONPath,
  formatAge,
  isTime,
  JSONPathError,
  type JSONPathQuery,
  type JSONValue,
  type KubernetesObject,
  nameColumn,
  type TableCell,
  type TableDefinition,
} from "@lenj/apimachinery";
import { sortedJSON } from "@lenj/apimachinery/apply";
import type { apiextensionsv1 } from "@lenj/proto/k8s";

type PrinterColumn = apiextensionsv1.CustomResourceColumnDefinition;

/** What a version without columns of its own shows beside the name. */
const ageOnly: readonly PrinterColumn[] = [
  { name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp", description: "Time at which the object was created." },
];

const zeroTimeMs = Date.parse("0001-01-01T00:00:00Z");

/** Columns whose path cannot be read are left out with all that follow them. */
export function printerTable(printed: readonly PrinterColumn[] | undefined): TableDefinition {
  const columns: ColumnDefinition[] = [nameColumn];
  const cells: ((object: KubernetesObject, nowMs: number) => TableCell)[] = [(object) => object.metadata?.name ?? ""];
  for (const printer of printed === undefined || printed.length === 0 ? ageOnly : printed) {
    const query = queryOf(printer.jsonPath);
    if (query === undefined) break;
    const type = printer.type as ColumnDefinition["type"];
    columns.push({
      name: printer.name,
      type,
      format: printer.format ?? "",
      description: printer.description || `Custom resource definition column (in JSONPath format): ${printer.jsonPath}`,
      priority: printer.priority ?? 0,
    });
    cells.push((object, nowMs) => cellOf(type, query(object)[0], nowMs));
  }
  return { columns, row: (object, nowMs) => cells.map((show) => show(object, nowMs)) };
}

function queryOf(path: string): JSONPathQuery | undefined {
  try {
    return compileJSONPath(path);
  } catch (error) {
    if (error instanceof JSONPathError) return undefined;
    throw error;
  }
}

/** As Go prints it. */
function textOf(value: unknown): string {
  if (value === null) return "<no value>";
  if (typeof value === "object") return sortedJSON(value as JSONValue);
  if (typeof value !== "number" || Number.isInteger(value)) return String(value);
  const hasExponent = Math.abs(value) < 1e-4 || Math.abs(value) >= 1e6;
  return hasExponent ? value.toExponential().replace(/(?<=e[+-])\d$/, "0$&") : String(value);
}

/** A value of another type than the column's shows nothing. */
function cellOf(type: ColumnDefinition["type"], value: unknown, nowMs: number): TableCell {
  if (value === undefined) return null;
  switch (type) {
    case "string":
      return textOf(value);
    case "integer":
      return typeof value === "bigint" ? value : typeof value === "number" ? Math.trunc(value) : null;
    case "number":
      return typeof value === "number" || typeof value === "bigint" ? Number(value) : null;
    case "boolean":
      return typeof value === "boolean" ? value : null;
    case "date":
      if (typeof value !== "string") return null;
      if (value === "" || value === "null" || (isTime(value) && Date.parse(value) === zeroTimeMs)) return "<unknown>";
      return isTime(value) ? formatAge(value, nowMs) : "<invalid>";
  }
}
