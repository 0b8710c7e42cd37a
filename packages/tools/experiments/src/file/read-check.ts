// Reads a check: the body of a probe, of `when` and of `until`. Pure.
import { parseLabelSelector } from "@lenj/apimachinery";
import { defined } from "@lenj/lab";
import { compileCondition, compileSeriesSelector } from "../conditions.js";
import type { Check, CheckType } from "../experiment.js";
import type { FieldReader } from "./field-reader.js";
import { isAddress, readCommand, readNamespace, readPairs, readReference, readStatuses } from "./read-values.js";

type Fields<T extends CheckType> = Omit<Check<T>, "type" | "namespace" | "timeoutMs">;

const readers: { readonly [T in CheckType]: (reader: FieldReader, namespace: string) => Fields<T> } = {
  http: (reader) =>
    defined({
      url: readURL(reader, "http"),
      statuses: readStatuses(reader),
      body: reader.parsable("body", RegExp),
      method: reader.matching("method", "an HTTP method such as POST", /^[A-Z]+$/),
      headers: readPairs(reader, "headers", "header names to ASCII text", (name, text) => /^[\w-]+$/.test(name) && /^[ -~]*$/.test(text)),
      send: reader.text("send"),
    }),
  grpc: (reader) => ({ address: readAddress(reader, "grpc"), service: reader.text("service") ?? "" }),
  tcp: (reader) => ({ address: readAddress(reader, "tcp") }),
  run: (reader, namespace) => ({ ...readCommand(reader, namespace), ...defined({ output: reader.parsable("output", RegExp) }) }),
  cel: readCondition,
  metric: (reader) => ({ series: reader.parsable("metric", compileSeriesSelector) ?? "", ...readSource(reader) }),
  promql: (reader) => ({ query: reader.text("promql") ?? "", ...readSource(reader) }),
};

export function readCheck(reader: FieldReader, defaultNamespace: string): Check {
  const type = reader.kind(Object.keys(readers) as CheckType[]);
  const namespace = readNamespace(reader) ?? defaultNamespace;
  const timeoutMs = reader.duration("timeout") ?? (type === "run" || type === "cel" ? 10_000 : 2_000);
  // Without a type the file is refused.
  return { type, namespace, timeoutMs, ...(type && readers[type](reader, namespace)) } as Check;
}

function readURL(reader: FieldReader, name: string): string {
  const parse = (value: unknown): string | undefined =>
    typeof value === "string" && /^https?:\/\//.test(value) && URL.canParse(value) ? value : undefined;
  return reader.required(name, reader.read(name, "a URL such as http://web:8080/healthz", parse)) ?? "";
}

function readAddress(reader: FieldReader, name: string): string {
  return (
    reader.read(name, "HOST:PORT, such as db:5432", (value) => (typeof value === "string" && isAddress(value) ? value : undefined)) ?? ""
  );
}

function readSource(reader: FieldReader): Omit<Fields<"metric">, "series"> {
  if (!reader.has("min") && !reader.has("max")) reader.report([], "needs min or max");
  return defined({ url: readURL(reader, "url"), min: reader.number("min"), max: reader.number("max") });
}

function readCondition(reader: FieldReader): Fields<"cel"> {
  const variable = reader.kind(["object", "objects"]);
  const expression = reader.parsable("cel", (text) => variable && compileCondition(text, variable)) ?? "";
  if (variable === "objects")
    return defined({
      expression,
      resource: reader.matching("objects", "a kind such as pods", /^[\w.-]+$/) ?? "",
      selector: reader.parsable("selector", parseLabelSelector),
    });
  const [resource = "", name = ""] = readReference(reader, "object")?.split("/") ?? [];
  return { expression, resource, name };
}
