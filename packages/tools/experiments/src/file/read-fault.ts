// Reads one entry of `faults` or `random.choose`. Its keys come from the descriptors of @lenj/faults. Pure.
import {
  deprecatedSpellings,
  expectationOf,
  faultsOf,
  InvalidFaultError,
  isLasting,
  type Parameter,
  type ParameterValue,
  type PodSelection,
  podTarget,
  qualifyTarget,
  type Spelling,
  scopeOf,
  scopesOf,
  spellings,
  type TargetScope,
  type Unit,
  withDuration,
} from "@lenj/faults";
import { defined, readParameter } from "@lenj/lab";
import type { FaultEntry } from "../experiment.js";
import type { FieldReader } from "./field-reader.js";
import type { ExperimentFile } from "./file-problems.js";
import { readChaosEntry } from "./read-chaos.js";
import { readCheck } from "./read-check.js";
import { readSelection } from "./read-values.js";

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
  host: (reader, parameter) => (reader.isMapping(parameter.name) ? undefined : readAsText(reader, parameter)),
  choice: (reader, { name, choices = [] }) => reader.oneOf(name, choices),
};

const takes = ({ parameters }: Spelling, key: string): boolean => parameters.some(({ name }) => name === key);
const keysOf = (some: readonly Spelling[]): string[] =>
  some.flatMap(({ name, parameters }) => [name, ...parameters.map((one) => one.name)]);
const currentKeys = keysOf(spellings);
const allKeys = [...new Set(keysOf(allSpellings))];

const targetForms: Readonly<Record<TargetScope, string>> = {
  lab: "a process or node of the lab",
  pod: "pods, as pod/NAME or { pods: SELECTOR }",
  "service account": "a service account, as serviceaccount/NAME",
};

/** Stands for the selected pods until they are known. */
const anyPod = ({ namespace = "default" }: PodSelection, name: string): string => podTarget(namespace, name);

export function readFault(reader: FieldReader, namespace: string, file: ExperimentFile): FaultEntry {
  const problemsBefore = reader.problems.length;
  const forMs = reader.duration("for");
  const until = reader.mapping("until", (nested) => readCheck(nested, namespace));
  if (reader.has("until") && !reader.has("for")) reader.report(["until"], "needs `for`, the longest time to wait for it");
  if (reader.has("chaos")) return { ...readChaosEntry(reader, namespace, file), ...defined({ forMs, until }) };
  reader.allow([...currentKeys, "chaos"], allKeys);
  const present = allSpellings.filter(({ name }) => reader.has(name));
  // Beside `slow`, the key `delay` is a parameter.
  const [spelling, ...others] = present.filter(({ name }) => !present.some((other) => takes(other, name)));
  if (spelling === undefined || others.length > 0) {
    reader.report([], `must have one of ${spellings.map(({ name }) => name).join(", ")}, chaos, has ${spelling ? others.length + 1 : 0}`);
    return { key: "", target: "", faults: [] };
  }
  const key = spelling.name;
  const pods = readSelection(reader, key, namespace);
  const peers = readSelection(reader, "from", namespace);
  const target = pods === undefined ? qualifyTarget(reader.text(key) ?? "", namespace) : anyPod(pods, "selected");
  if (peers !== undefined && scopeOf(target) !== "pod") reader.report(["from"], "can select pods only if the target is a pod");
  const scopes = spelling.types.flatMap(scopesOf);
  if (target !== "" && !scopes.includes(scopeOf(target)))
    reader.report([key], `must name ${[...new Set(scopes)].map((scope) => targetForms[scope]).join(", or ")}`);
  const entry = defined({ key, target, faults: [], forMs, until, pods, peers });
  const values = readParameters(reader, spelling);
  const { from } = values;
  if (typeof from === "string") values["from"] = from.replace(/[^, ]+/g, (peer) => qualifyTarget(peer, namespace));
  if (peers !== undefined) values["from"] = anyPod(peers, "peer");
  if (reader.problems.length > problemsBefore) return entry;
  try {
    const faults = faultsOf(spelling, target, values).map((fault) => (forMs === undefined ? fault : withDuration(fault)));
    if (forMs !== undefined && !faults.every(isLasting)) reader.report(["for"], `does not apply: a ${key} ends by itself`);
    return { ...entry, faults };
  } catch (error) {
    if (!(error instanceof InvalidFaultError)) throw error;
    reader.report([], `is refused. ${error.message}`);
    return entry;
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
