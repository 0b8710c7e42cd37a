// One entry of `faults` or `random.choose`. Its keys come from the descriptors of @lenj/faults. Pure.
import { capitalize } from "@lenj/base";
import {
  spellings as commandSpellings,
  deprecatedSpellings as deprecatedCommandSpellings,
  expectationOf,
  faultDescriptors,
  faultsOf,
  httpFaultProblem,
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
  type TargetScope,
  type Unit,
  withDuration,
} from "@lenj/faults";
import { defined, readParameter } from "@lenj/lab";
import { allowances, type FaultEntry } from "../experiment.js";
import { chaosField, readChaosEntry } from "./chaos.js";
import { check } from "./check.js";
import { selection } from "./common-fields.js";
import type { ExperimentFile } from "./file-problems.js";
import {
  bitsPerSecond,
  bufferBytes,
  bytes,
  type Declaration,
  duration,
  type Field,
  type FieldReader,
  flag,
  integer,
  mappingOf,
  oneOf,
  orMappingOf,
  percent,
  readFields,
  type Shape,
  signedDuration,
  someOf,
  text,
  ValueType,
} from "./format/index.js";

const ranges: Readonly<Record<string, [min: number, max: number]>> = {
  cpu: [1, 64],
  port: [1, 65_535],
  code: [200, 999],
  setCode: [200, 999],
};
/** In a file, `seed` belongs to the entry, and decides everything about it. */
const withoutSeed = (one: Spelling): Spelling => ({ ...one, parameters: one.parameters.filter(({ name }) => name !== "seed") });
const [spellings, deprecatedSpellings] = [commandSpellings.map(withoutSeed), deprecatedCommandSpellings.map(withoutSeed)];
const allSpellings = [...spellings, ...deprecatedSpellings];

const asText = (parameter: Parameter): ValueType<ParameterValue> =>
  new ValueType({ type: ["string", "number", "array"] }, expectationOf(parameter), (value) => {
    const parts = [value].flat();
    return parts.some((part) => typeof part === "object") ? undefined : readParameter(parameter, parts.join(","));
  });

/** The units for which files are stricter than the command line. */
const typeOfUnit: Readonly<Partial<Record<Unit, (parameter: Parameter) => Pick<ValueType<ParameterValue>, "optional">>>> = {
  duration: () => duration,
  offset: () => signedDuration,
  percent: () => percent,
  bitrate: () => bitsPerSecond,
  bytes: ({ name }) => (["burst", "queue", "truncate"].includes(name) ? bufferBytes : bytes),
  count: ({ name }) => integer(...(ranges[name] ?? [1, Number.MAX_SAFE_INTEGER])),
  flag: () => flag,
  choice: ({ choices = [] }) => oneOf(choices),
};

function fieldOf(parameter: Parameter): Field<ParameterValue | undefined> {
  const { unit, help, scope, isRequired = false } = parameter;
  const limit = scope === undefined ? "" : ` Only for ${targetForms[scope].split(",")[0]}.`;
  const field = { ...(typeOfUnit[unit] ?? asText)(parameter).optional(sentence(help) + limit), isRequired };
  // readFault reads the selection.
  return parameter.name === "from"
    ? { ...field, shape: selection, read: (reader, name) => (reader.isMapping(name) ? undefined : field.read(reader, name)) }
    : field;
}

const sentence = (phrase: string): string => `${capitalize(phrase)}.`;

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

function targetField({ types, needsParameter }: Spelling): Field<unknown> {
  const scopes = [...new Set(types.flatMap(scopesOf))];
  const help =
    sentence(types.map((type) => faultDescriptors[type].summary).join()) + (needsParameter ? " It needs a key that says how." : "");
  const lab = `a ${[...new Set(types.map((type) => faultDescriptors[type].target))].join(" or ")} of the lab`;
  const field = { ...text.optional(help), expected: scopes.map((scope) => (scope === "lab" ? lab : targetForms[scope])).join(", or ") };
  return scopes.includes("pod") ? orMappingOf(field, selection) : field;
}

const declarationOf = (spelling: Spelling): Declaration => ({
  fields: { [spelling.name]: targetField(spelling), ...Object.fromEntries(spelling.parameters.map((one) => [one.name, fieldOf(one)])) },
});

const fields = {
  for: duration.optional("How long the fault lasts. Default: until the end of the duration. A restart or deletion cannot have it."),
  until: mappingOf(
    check,
    "Ends the fault as soon as this check passes. The run is INCONCLUSIVE if that does not happen within `for`, which is required.",
  ),
  allow: someOf(allowances).optional(
    "What is expected, and so does not make the run INCONCLUSIVE: that the fault hits nothing, or that something else ends it early.",
  ),
};

export interface FaultContext {
  readonly namespace: string;
  readonly file: ExperimentFile;
}

/** Deprecated spellings are read too, but are not declared. */
export const fault: Shape<FaultEntry, FaultContext> = {
  title: "Fault",
  fields,
  oneOf: {
    ...Object.fromEntries(spellings.map((spelling) => [spelling.name, declarationOf(spelling)])),
    chaos: { fields: { chaos: chaosField } },
  },
  read: readFault,
};

function readFault(reader: FieldReader, { namespace, file }: FaultContext): FaultEntry {
  const problemsBefore = reader.problems.length;
  const { for: forMs, until: readUntil, allow } = readFields(reader, fields);
  const until = readUntil(namespace);
  if (reader.has("until") && !reader.has("for")) reader.report(["until"], "needs `for`, the longest time to wait for it");
  if (reader.has("chaos")) return { ...readChaosEntry(reader, namespace, file, forMs), ...defined({ forMs, until, allow }) };
  reader.allow([...currentKeys, "chaos"], allKeys);
  const present = allSpellings.filter(({ name }) => reader.has(name));
  // Beside `slow`, the key `delay` is a parameter.
  const [spelling, ...others] = present.filter(({ name }) => !present.some((other) => takes(other, name)));
  if (spelling === undefined || others.length > 0) {
    reader.report([], `must have one of ${spellings.map(({ name }) => name).join(", ")}, chaos, has ${spelling ? others.length + 1 : 0}`);
    return { key: "", target: "", faults: [] };
  }
  const key = spelling.name;
  const [pods, peers] = [key, "from"].map((name) =>
    reader.isMapping(name) ? mappingOf(selection, "").read(reader, name)(namespace) : undefined,
  );
  const target = pods === undefined ? qualifyTarget(text.read(reader, key) ?? "", namespace) : anyPod(pods, "selected");
  if (peers !== undefined && scopeOf(target) !== "pod") reader.report(["from"], "can select pods only if the target is a pod");
  const scopes = spelling.types.flatMap(scopesOf);
  if (target !== "" && !scopes.includes(scopeOf(target)))
    reader.report([key], `must name ${[...new Set(scopes)].map((scope) => targetForms[scope]).join(", or ")}`);
  const entry = defined({ key, target, faults: [], forMs, until, allow, pods, peers });
  const values = readParameters(reader, spelling);
  const { from } = values;
  if (typeof from === "string") values["from"] = from.replace(/[^, ]+/g, (peer) => qualifyTarget(peer, namespace));
  if (peers !== undefined) values["from"] = anyPod(peers, "peer");
  if (reader.problems.length > problemsBefore) return entry;
  try {
    const faults = faultsOf(spelling, target, values).map((fault) => (forMs === undefined ? fault : withDuration(fault)));
    if (forMs !== undefined && !faults.every(isLasting)) reader.report(["for"], `does not apply: a ${key} ends by itself`);
    for (const problem of faults.flatMap((one) => (one.type === "http-fault" && httpFaultProblem(one)) || []))
      reader.report([], `is refused. Invalid http-fault: ${problem}`);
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
  const effects = parameters.filter(({ isModifier }) => !isModifier).map(({ name }) => name);
  if (spelling.needsParameter && !effects.some((name) => reader.has(name)))
    reader.report([], `needs at least one of ${effects.join(", ")}`);
  for (const { name, isRequired } of parameters) if (isRequired) reader.required(name, undefined);
  return Object.fromEntries(parameters.map((parameter) => [parameter.field, fieldOf(parameter).read(reader, parameter.name)]));
}
