// Reads one entry of `faults` or `random.choose`. Its keys come from the descriptors of @lenj/faults. Pure.
import {
  deprecatedSpellings,
  expectationOf,
  faultsOf,
  InvalidFaultError,
  isLasting,
  type Parameter,
  type ParameterValue,
  type Spelling,
  spellings,
  type Unit,
  withDuration,
} from "@lenj/faults";
import { readParameter } from "@lenj/lab/api/fault-text";
import type { FaultEntry } from "../experiment.js";
import type { FieldReader } from "./field-reader.js";

const cpusMax = 64;
const allSpellings = [...spellings, ...deprecatedSpellings];

function readAsText(reader: FieldReader, parameter: Parameter): ParameterValue | undefined {
  return reader.read(parameter.name, expectationOf(parameter), (value) => {
    const parts = [value].flat();
    return parts.some((part) => typeof part === "object") ? undefined : readParameter(parameter, parts.join(","));
  });
}

/** The units for which files are stricter than the command line. */
const readers: Readonly<Partial<Record<Unit, typeof readAsText>>> = {
  duration: (reader, { name }) => reader.duration(name),
  offset: (reader, { name }) => reader.signedDuration(name),
  percent: (reader, { name }) => reader.percent(name),
  bitrate: (reader, { name }) => reader.rate(name),
  bytes: (reader, { name }) => reader.bytes(name),
  count: (reader, { name }) => reader.count(name, 1, name === "cpu" ? cpusMax : Number.MAX_SAFE_INTEGER),
  flag: (reader, { name }) => reader.flag(name),
  host: (reader, { name }) => reader.text(name),
  choice: (reader, { name, choices = [] }) => reader.oneOf(name, choices),
};

const takes = ({ parameters }: Spelling, key: string): boolean => parameters.some(({ name }) => name === key);
const keysOf = (some: readonly Spelling[]): string[] =>
  some.flatMap(({ name, parameters }) => [name, ...parameters.map((one) => one.name)]);
const currentKeys = keysOf(spellings);
const allKeys = [...new Set(keysOf(allSpellings))];

export function readFault(reader: FieldReader): FaultEntry {
  reader.allow(currentKeys, allKeys);
  const problemsBefore = reader.problems.length;
  const forMs = reader.duration("for");
  const present = allSpellings.filter(({ name }) => reader.has(name));
  // Beside `slow`, the key `delay` is a parameter.
  const [spelling, ...others] = present.filter(({ name }) => !present.some((other) => takes(other, name)));
  if (spelling === undefined || others.length > 0) {
    reader.report([], `must have one of ${spellings.map(({ name }) => name).join(", ")}, has ${spelling ? others.length + 1 : 0}`);
    return { key: "", target: "", faults: [] };
  }
  const step = { key: spelling.name, target: reader.text(spelling.name) ?? "", faults: [], ...(forMs !== undefined && { forMs }) };
  const values = readParameters(reader, spelling);
  if (reader.problems.length > problemsBefore) return step;
  try {
    const faults = faultsOf(spelling, step.target, values).map((fault) => (forMs === undefined ? fault : withDuration(fault)));
    if (forMs !== undefined && !faults.every(isLasting)) reader.report(["for"], `does not apply: a ${step.key} ends by itself`);
    return { ...step, faults };
  } catch (error) {
    if (!(error instanceof InvalidFaultError)) throw error;
    reader.report([], `is refused. ${error.message}`);
    return step;
  }
}

/** By their field in a `Fault`. */
function readParameters(reader: FieldReader, spelling: Spelling): Record<string, ParameterValue | undefined> {
  const { parameters } = spelling;
  for (const key of allKeys.filter((one) => reader.has(one) && one !== spelling.name && !takes(spelling, one))) {
    const owners = [spellings, deprecatedSpellings].map((some) => some.filter((one) => takes(one, key))).find((some) => some.length > 0);
    reader.report([key], `belongs to ${owners?.map(({ name }) => name).join(" or ")}, not to ${spelling.name}`);
  }
  if (spelling.needsParameter && !parameters.some(({ name }) => reader.has(name)))
    reader.report([], `needs at least one of ${parameters.map(({ name }) => name).join(", ")}`);
  for (const { name, isRequired } of parameters) if (isRequired) reader.required(name, undefined);
  return Object.fromEntries(parameters.map((parameter) => [parameter.field, (readers[parameter.unit] ?? readAsText)(reader, parameter)]));
}
