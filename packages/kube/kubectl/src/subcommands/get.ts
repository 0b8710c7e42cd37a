import { cut } from "@lenj/base";
import { ApiError, isNotFound } from "@lenj/client";
import { itemsOf, type List, pathOf } from "../api/api.js";
import { blameNamespace, type Reference, resolveReferences, selectorQuery } from "../api/targets.js";
import { quote, reword, UsageError } from "../cli/errors.js";
import type { Invocation } from "../cli/invocation.js";
import {
  allNamespacesFlag,
  fieldSelectorFlag,
  fileFlags,
  noEffect,
  noHeadersFlag,
  outputFlags,
  type Subcommand,
  selectorFlag,
} from "../cli/subcommand.js";
import { formatRows } from "../print/columns.js";
import { listOf } from "../print/printer.js";
import { type Column, customColumns, type Row, sortRows, type Table, tableColumns } from "../print/table.js";

const tableMediaType = "application/json;as=Table;v=v1;g=meta.k8s.io,application/json";

/** Consecutive results of one type. */
interface Section {
  readonly reference: Reference;
  readonly response: Table;
  readonly rows: Row[];
}

export const get: Subcommand = {
  name: "get",
  usage: "TYPE[,TYPE...] [NAME...] | TYPE/NAME...",
  summary: "List objects, or print them in full",
  flags: {
    ...outputFlags,
    "-o, --output=FORMAT":
      "wide, yaml, json, name, jsonpath=TEMPLATE, jsonpath-as-json=PATH, go-template=TEMPLATE or custom-columns=HEADER:PATH,...",
    ...allNamespacesFlag,
    ...selectorFlag,
    ...fieldSelectorFlag,
    ...fileFlags,
    ...noHeadersFlag,
    "-w, --watch": "keep printing changes",
    "--watch-only": "print only changes",
    "--output-watch-events": "show whether each change is ADDED, MODIFIED or DELETED",
    "--show-labels": "add a column with all labels",
    "-L, --label-columns=KEYS": "add a column for each label",
    "--show-kind": "put the type before each name",
    "--sort-by=PATH": "sort by a field, such as .metadata.creationTimestamp",
    "--ignore-not-found": "succeed if an object does not exist",
    "--subresource=NAME": "read the status or scale subresource",
    "--chunk-size=N": noEffect,
    "--raw=PATH": "print the response for an API path, such as /readyz",
  },
  async run(call) {
    const { flags } = call;
    if (flags.has("raw")) return getRaw(call);
    const [format, spec] = cut(call.output, "=");
    const custom = format === "custom-columns" ? customColumns(spec) : undefined;
    const accept = (call.printer ?? custom) === undefined ? tableMediaType : undefined;
    if (accept === undefined && flags.is("show-labels"))
      throw new Error(`--show-labels option cannot be used with ${flags.text("output")} printer`);
    const isWatch = flags.is("watch") || flags.is("watch-only");
    if (!isWatch && flags.is("output-watch-events"))
      throw new UsageError("--output-watch-events option can only be used with --watch or --watch-only");
    const references = await resolveReferences(call, call.args, true);
    if (isWatch && references.length > 1) throw new Error("you may only specify a single resource type");

    const sections = await readSections(call, references, accept);
    const showKind = flags.is("show-kind") || new Set(references.map(({ type }) => type)).size > 1;
    const columnsOf = ({ response, reference }: Section): Column[] => custom ?? tableColumns(response, reference.type, flags, showKind);
    if (isWatch) return sections[0] && watch(call, sections[0], columnsOf(sections[0]), accept);
    if (call.printer !== undefined) {
      const objects = sortRows(
        sections.flatMap(({ rows }) => rows),
        flags.text("sort-by"),
      ).map(({ object }) => object);
      const isSingle = references.length === 1 && references[0]?.name !== undefined;
      if (objects.length === 0 && flags.is("ignore-not-found")) return;
      for (const object of isSingle ? objects : [listOf(objects, { resourceVersion: "" })]) call.io.stdout(call.printer(object));
      return;
    }
    const tables = sections
      .filter(({ rows }) => rows.length > 0 || custom !== undefined)
      .map((section) => formatRows(cellsOf(columnsOf(section), sortRows(section.rows, flags.text("sort-by")), !flags.is("no-headers"))));
    if (tables.length > 0) call.io.stdout(tables.join(flags.is("no-headers") ? "" : "\n"));
    else if (call.errors.length === 0 && !flags.is("ignore-not-found"))
      call.reportNothingFound(references.every(({ type }) => type.namespaced));
  },
};

async function getRaw({ args, flags, api, io }: Invocation): Promise<void> {
  if (args.length > 0) throw new Error("arguments may not be passed when --raw is specified");
  if (["output", "watch", "selector", "filename", "kustomize"].some((name) => flags.has(name)))
    throw new UsageError("--raw cannot be combined with -o, -w, -l, -f or -k");
  for await (const chunk of api.stream("GET", flags.require("raw").replace(/^\/*/, "/"))) io.stdout(chunk);
}

async function readSections(call: Invocation, references: readonly Reference[], accept: string | undefined): Promise<Section[]> {
  const sections: Section[] = [];
  await call.each(references, async (reference) => {
    if (reference.name === undefined && reference.subresource !== undefined) throw new Error("--subresource needs the name of an object");
    try {
      const path = pathOf(reference, { ...selectorQuery(call), includeObject: call.flags.has("sort-by") && "Object" });
      const response = await call.api.json<Table>("GET", path, { accept }).catch(blameNamespace(call, reference));
      if (sections.at(-1)?.reference.type !== reference.type) sections.push({ reference, response, rows: [] });
      sections.at(-1)?.rows.push(...rowsOf(response));
    } catch (error) {
      if (error instanceof ApiError && error.code === 400 && reference.name === undefined) {
        const { group, version, resource } = reference.type;
        const [labels, fields] = ["selector", "field-selector"].map((flag) => quote(call.flags.text(flag) ?? ""));
        const subject = `"${group}/${version}, Resource=${resource}" that match label selector ${labels}, field selector ${fields}`;
        throw reword(error, (message) => `Unable to find ${subject}: ${message}`);
      }
      if (!isNotFound(error) || !call.flags.is("ignore-not-found")) throw error;
    }
  });
  return sections;
}

function rowsOf(response: Table & List): readonly Row[] {
  if (response.apiVersion === "meta.k8s.io/v1") return response.rows ?? [];
  return (response.metadata?.name === undefined ? itemsOf(response) : [response]).map((object) => ({ object }));
}

function cellsOf(columns: readonly Column[], rows: readonly Row[], withHeader: boolean): string[][] {
  return [...(withHeader ? [columns.map(({ header }) => header)] : []), ...rows.map((row) => columns.map(({ cell }) => cell(row)))];
}

async function watch(
  call: Invocation,
  { reference, response, rows }: Section,
  columns: Column[],
  accept: string | undefined,
): Promise<void> {
  const { flags, printer, io } = call;
  const widths: number[] = [];
  const showEvents = flags.is("output-watch-events");
  const print = (type: string, changed: readonly Row[]): void => {
    if (printer !== undefined) for (const { object } of changed) io.stdout(printer(showEvents ? { type, object } : object));
    else if (changed.length > 0) {
      const shown = showEvents ? [{ header: "EVENT", cell: () => type.padEnd("MODIFIED".length) }, ...columns] : columns;
      io.stdout(formatRows(cellsOf(shown, changed, widths.length === 0 && !flags.is("no-headers")), widths));
    }
  };
  if (flags.has("sort-by")) call.warn("warning: --watch requested, --sort-by will be ignored for watch events");
  if (!flags.is("watch-only")) print("ADDED", sortRows(rows, flags.text("sort-by")));
  // The resourceVersion of one object may be too old to watch from, so its watch starts with the current state.
  const seen = response.metadata?.resourceVersion;
  const query = { ...selectorQuery(call), resourceVersion: reference.name === undefined && seen };
  for await (const { type, object } of call.api.watch<Table>(reference, query, { accept }))
    if (object.metadata?.resourceVersion !== seen) print(type, rowsOf(object));
}
