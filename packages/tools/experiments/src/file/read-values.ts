// Values that several parts of an experiment file have: namespaces, commands, selections of pods and addresses. Pure.
import { isJSONObject, parseLabelSelector } from "@lenj/apimachinery";
import { typedTextOf } from "@lenj/apimachinery/yaml";
import { type PodSelection, pickCount } from "@lenj/faults";
import { defined } from "@lenj/lab";
import type { Command } from "../experiment.js";
import type { FieldReader } from "./field-reader.js";

export const readNamespace = (reader: FieldReader): string | undefined =>
  reader.matching("namespace", "the name of a namespace", /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/);

export const readReference = (reader: FieldReader, name: string): string | undefined =>
  reader.matching(name, "KIND/NAME, such as deployment/web", /^[a-z][a-z0-9.-]*\/[^/\s]+$/i);

export function isAddress(text: string): boolean {
  const port = Number(/^[a-z0-9.-]+:(\d+)$/.exec(text)?.[1]);
  return port > 0 && port < 65_536;
}

const isScalar = (value: unknown): boolean => typeof value !== "object";

/** A string is a shell command. */
export function readArgv(reader: FieldReader, name: string): string[] | undefined {
  return reader.read(name, "a shell command, or a list of a program and its arguments", (value) => {
    if (typeof value === "string" && value !== "") return ["sh", "-c", value];
    return Array.isArray(value) && value.length > 0 && value[0] !== "" && value.every(isScalar)
      ? value.map((_, index) => typedTextOf(value, index))
      : undefined;
  });
}

export function readCommand(reader: FieldReader, namespace: string): Command {
  const argv = reader.required("run", readArgv(reader, "run")) ?? [];
  const pods = readSelection(reader, "in", namespace);
  if ((pods?.pick ?? "one") !== "one") reader.report(["in", "pick"], "does not apply: a command runs in one pod");
  if (reader.has("container") && !reader.has("in")) reader.report(["container"], "needs `in`, the pod to run the command in");
  return defined({ argv, in: pods ?? readReference(reader, "in"), container: reader.text("container") });
}

/** Undefined unless the field is a mapping. */
export function readSelection(reader: FieldReader, name: string, namespace: string): PodSelection | undefined {
  if (!reader.isMapping(name)) return undefined;
  return reader.mapping(name, (nested) =>
    defined({
      namespace: readNamespace(nested) ?? namespace,
      selector: nested.required("pods", nested.parsable("pods", parseLabelSelector)),
      pick: nested.read("pick", "one, all, a number or a percentage", (value) =>
        pickCount(String(value), 1) === undefined ? undefined : String(value),
      ),
      where: readArgv(nested, "where"),
      namedBy: readArgv(nested, "namedBy"),
      container: nested.text("container"),
    }),
  );
}

export function readStatuses(reader: FieldReader): number[] | undefined {
  return reader.read("status", "an HTTP status code from 200 to 599, or a list of them", (value) => {
    const codes = [value].flat() as number[];
    return codes.length > 0 && codes.every((code) => Number.isInteger(code) && code >= 200 && code <= 599) ? codes : undefined;
  });
}

export function readPairs(
  reader: FieldReader,
  name: string,
  expected: string,
  isValid: (key: string, value: string) => boolean,
): Record<string, string> | undefined {
  return reader.read(name, `a mapping of ${expected}`, (value) => {
    if (!isJSONObject(value) || !Object.values(value).every(isScalar)) return undefined;
    const pairs = Object.keys(value).map((key) => [key, typedTextOf(value, key)] as const);
    return pairs.every((pair) => isValid(...pair)) ? Object.fromEntries(pairs) : undefined;
  });
}
