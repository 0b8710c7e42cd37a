// Docker's --format: its template functions, and its tables. Pure.
import { isJSONObject } from "@lenj/apimachinery";
import { messageOf } from "@lenj/base";
import { functions } from "@lenj/kubectl/print/go-functions";
import { compileGoTemplate, type Dialect } from "@lenj/kubectl/print/go-template";
import { DockerError } from "./command-line.js";

/** A line of `docker ps` or `docker network ls`. */
export type Row = Readonly<Record<string, string>>;

const isObject = (value: unknown): boolean => typeof value === "object";

const dialect: Dialect = {
  functions: {
    // A map of strings has the empty one for a key that it lacks.
    index: (value, ...keys) => functions["index"]?.(value, ...keys) ?? (Object.values(value ?? {}).some(isObject) ? undefined : ""),
    json: (value) => JSON.stringify(value ?? null),
    join: (list, separator) => ((list ?? []) as unknown[]).join(String(separator)),
    split: (text, separator) => String(text).split(String(separator)),
    lower: (text) => String(text).toLowerCase(),
    upper: (text) => String(text).toUpperCase(),
    title: (text) => String(text).replace(/\b\w/g, (letter) => letter.toUpperCase()),
    truncate: (text, length) => String(text).slice(0, Number(length)),
    pad: (text, before, after) => text && `${" ".repeat(Number(before))}${text}${" ".repeat(Number(after))}`,
    label(row, key) {
      const { Labels = "" } = row as Row;
      if (Labels === "LABELS") return String(key).replace(/.*\./, "").replace(/[-_]/g, " ");
      return Labels.split(",").flatMap((pair) => (pair.startsWith(`${key}=`) ? pair.slice(`${key}=`.length) : []))[0] ?? "";
    },
  },
  // Docker has structs, whose fields are capitalized and may differ from their JSON (ID and Id), and maps, which may lack a key.
  missingField(object, key) {
    if (!/^[A-Z]/.test(key)) return undefined;
    const name = Object.keys(object).find((one) => one.toLowerCase() === key.toLowerCase());
    if (name === undefined) throw new Error(`map has no entry for key "${key}"`);
    return object[name];
  },
};

/** Both it and its result throw DockerError. */
export function compileFormat(format: string, exitCode: number): (value: unknown) => string {
  const guard = <T>(code: number, work: () => T): T => {
    try {
      return work();
    } catch (error) {
      throw new DockerError(`template parsing error: ${messageOf(error)}`, code);
    }
  };
  const render = guard(exitCode, () => compileGoTemplate(format.replace(/\.Label\s+(?=["`])/g, "label . "), dialect));
  return (value) => guard(1, () => render(value));
}

/** The output of `docker inspect`. */
export function formatObjects(objects: readonly unknown[], format: string | undefined): string {
  if (!format) return `${JSON.stringify(objects, undefined, 4)}\n`;
  if (format === "json") return `${JSON.stringify(objects)}\n`;
  return `${objects.filter(isJSONObject).map(compileFormat(format, 64)).join("\n")}\n`;
}

export interface ListFormat {
  readonly isTable: boolean;
  /** The template of one row. */
  readonly row: string;
}

/** `columns`: the fields of the default table. */
export function parseListFormat(format: string | undefined, isQuiet: boolean, columns: readonly string[]): ListFormat {
  if (isQuiet) return { isTable: false, row: "{{.ID}}" };
  if (!format || format === "table") return { isTable: true, row: columns.map((name) => `{{.${name}}}`).join("\t") };
  if (format === "json") return { isTable: false, row: "{{json .}}" };
  const row = format.replace(/^table/, "").replace(/^ +| +$/g, "");
  return { isTable: format.startsWith("table"), row: row.replaceAll("\\t", "\t").replaceAll("\\n", "\n") };
}

/** Aligns the cells, which tabs separate. */
export function formatTable(lines: readonly string[]): string[] {
  const rows = lines.flatMap((line) => line.split("\n")).map((line) => line.split("\t"));
  const widthOf = (column: number): number => Math.max(10, ...rows.map((cells) => (cells.slice(0, -1)[column]?.length ?? 0) + 3));
  return rows.map((cells) => cells.map((cell, column) => (column < cells.length - 1 ? cell.padEnd(widthOf(column)) : cell)).join(""));
}
