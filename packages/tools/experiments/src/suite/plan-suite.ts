// From a suite's file to one experiment for each setting and fault. Pure.
//
// A suite is an experiment file with a few more keys. Its values are replaced in the YAML tree, so they never change its structure.
import { isJSONObject } from "@lenj/apimachinery";
import { readDurationMs } from "@lenj/lab";
import { type Document, isMap, isNode, isScalar, isSeq, parseDocument, visit } from "yaml";
import { ExperimentError, type ExperimentFile, type FileProblem, refuseProblems } from "../file/file-problems.js";
import { duration, FieldReader, integer, readFields } from "../file/format/index.js";
import { readDocument } from "../file/parse-experiment.js";
import { standardFaults } from "./standard-faults.js";

const casesMax = 1_000;
const faultAtMs = 3_000;
/** After a fault, so that what its end causes is seen. */
const tailMs = 5_000;

const suiteFields = {
  repeat: integer(1, 1_000).or(1, "Runs of each setting and fault."),
  for: duration.or("45s", "How long each standard fault lasts."),
};
const suiteKeys = ["variables", "matrix", ...Object.keys(suiteFields)];

/** The text of an experiment. */
export interface SuiteCase {
  /** "mode=sync, replicas=3". Empty without a matrix. */
  readonly setting: string;
  readonly fault: string;
  readonly repeat: number;
  readonly text: string;
}

/** Whether `lenj experiment run` could not take the file. */
export function isSuite(file: ExperimentFile): boolean {
  const value = readDocument(file);
  if (!isJSONObject(value)) return false;
  const { faults, load, duration: length } = value;
  const isTimed = Array.isArray(faults) && faults.some((one) => isJSONObject(one) && "at" in one);
  return (
    (length === undefined && !isTimed && isJSONObject(load) && "stores" in load) ||
    suiteKeys.some((key) => key in value) ||
    (Array.isArray(faults) && faults.some((one) => !isJSONObject(one) || "name" in one))
  );
}

/**
 * `overrides` replace a variable, or all values of a key of the matrix. `check` throws for the text of an experiment that is not valid.
 * Throws ExperimentError.
 */
export function planSuite(
  file: ExperimentFile,
  check: (text: string) => void,
  overrides: Readonly<Record<string, string>> = {},
): SuiteCase[] {
  // For its messages about a file that is not one YAML document.
  readDocument(file);
  const document = parseDocument(file.text.replace(/\r\n?/g, "\n"), { schema: "failsafe", logLevel: "silent" });
  const problems: FileProblem[] = [];
  const settings = readSettings(document, overrides, problems);
  refuseProblems(file, problems);
  const refusals = new Map<string, ExperimentError>();
  const cases = settings.flatMap(({ label, values }) => {
    try {
      return planSetting(file, substitute(document, values), label, check);
    } catch (error) {
      if (!(error instanceof ExperimentError)) throw error;
      refusals.set(label, error);
      return [];
    }
  });
  const [[label, refusal] = []] = refusals;
  if (refusal === undefined) return cases;
  const isOfAll = cases.length === 0 && [...refusals.values()].every(({ message }) => message === refusal.message);
  throw isOfAll ? refusal : new ExperimentError(`${refusal.message}\nThis is in the setting ${label}.`);
}

function planSetting(file: ExperimentFile, document: Document, setting: string, check: (text: string) => void): SuiteCase[] {
  const problems: FileProblem[] = [];
  const { repeat, for: forMs } = readFields(new FieldReader(document.toJS(), [], problems), suiteFields);
  refuseProblems(file, problems);
  for (const key of suiteKeys) document.delete(key);
  // The standard faults derive from a store, so a mistake there must be reported before they repeat it.
  if (document.has("load")) check(formatExperiment(document, "", [], forMs));
  const faults = readFaults(document, forMs, problems);
  refuseProblems(file, problems);
  // With all faults at their positions in the file, so that a problem gets its line.
  check(
    formatExperiment(
      document,
      "",
      faults.map(({ entry }) => entry),
      forMs,
    ),
  );
  return faults.map(({ name, entry }) => ({
    setting,
    fault: name,
    repeat,
    text: formatExperiment(document, [setting, name].filter(Boolean).join(", "), [entry], forMs),
  }));
}

interface Setting {
  readonly label: string;
  readonly values: ReadonlyMap<string, string>;
}

function readSettings(document: Document, overrides: Readonly<Record<string, string>>, problems: FileProblem[]): Setting[] {
  const content = document.toJS() as Readonly<Record<string, unknown>>;
  const declared = new Set<string>();
  let settings: Setting[] = [{ label: "", values: new Map() }];
  for (const key of ["variables", "matrix"]) {
    const given = content[key] ?? {};
    if (!isJSONObject(given))
      problems.push({ path: [key], text: `${key} must be a mapping of names to ${key === "matrix" ? "lists" : "values"}` });
    for (const [name, value] of isJSONObject(given) ? Object.entries(given) : []) {
      const report = (text: string): void => void problems.push({ path: [key, name], text: `${key}.${name} ${text}` });
      const listed: unknown = key === "matrix" ? value : [value];
      if (!/^[\w-]+$/.test(name)) report("must be named with letters, digits, - and _");
      else if (declared.has(name)) report("is a variable too");
      else if (!Array.isArray(listed) || listed.length === 0 || listed.some((one) => typeof one !== "string"))
        report(key === "matrix" ? "must be a list of texts or numbers" : "must be a text or a number");
      else if (!JSON.stringify({ ...content, variables: undefined, matrix: undefined }).includes(`$(${name})`))
        report(`is not used: write $(${name})`);
      else if (settings.length * listed.length > casesMax) report(`makes more than ${casesMax} settings`);
      else
        settings = settings.flatMap(({ label, values }) =>
          [...new Set<string>(Object.hasOwn(overrides, name) ? [overrides[name]] : listed)].map((one) => ({
            label: [label, key === "matrix" && `${name}=${one}`].filter(Boolean).join(", "),
            values: new Map([...values, [name, one]]),
          })),
        );
      declared.add(name);
    }
  }
  for (const name of Object.keys(overrides))
    if (!declared.has(name)) problems.push({ path: [], text: `--set names ${name}, which is neither in \`variables\` nor in \`matrix\`` });
  return settings;
}

/** Other names are a shell's commands. */
function substitute(document: Document, values: ReadonlyMap<string, string>): Document {
  const copy = document.clone();
  visit(copy, {
    Scalar: (_, node) => {
      node.value = String(node.value ?? "").replace(/\$\(([\w-]+)\)/g, (whole, name: string) => values.get(name) ?? whole);
    },
  });
  return copy;
}

/** The entries are YAML nodes or plain objects. */
function readFaults(document: Document, forMs: number, problems: FileProblem[]): { name: string; entry: object }[] {
  const given = document.get("faults") ?? document.createNode(Object.keys(standardFaults));
  if (!isSeq(given) || given.items.length === 0) problems.push({ path: ["faults"], text: "faults must be a list that is not empty" });
  const stores: unknown = Object(document.toJS().load).stores;
  const store = (Array.isArray(stores) ? stores : []).find((one) => Object(one).members !== undefined);
  const names = new Set<string>();
  return (isSeq(given) ? given.items : []).flatMap((item, index) => {
    const refuse = (text: string): [] => {
      if (!problems.some((problem) => problem.text === text)) problems.push({ path: ["faults", index], text });
      return [];
    };
    const name = String(isMap(item) ? (item.get("name") ?? "") : isScalar(item) ? item.value : "");
    if (name === "") return refuse(`faults[${index}] needs a \`name\` for its row of the table`);
    if (names.size === names.add(name).size) return refuse(`faults[${index}] has the name of another fault`);
    if (isMap(item)) {
      item.delete("name");
      if (!item.has("at") && !item.has("when")) item.set("at", `${faultAtMs}ms`);
      return { name, entry: item };
    }
    if (!Object.hasOwn(standardFaults, name))
      return refuse(`faults[${index}] must be a mapping, or one of the standard faults ${Object.keys(standardFaults).join(", ")}`);
    if (store === undefined) return refuse("the standard faults need an entry of load.stores with `members`");
    const primary = { pods: store.members, ...(store.namespace !== undefined && { namespace: store.namespace }), role: "primary" };
    return { name, entry: { at: `${faultAtMs}ms`, ...standardFaults[name]?.(primary, `${forMs}ms`) } };
  });
}

/** A kill ends by itself, and needs only the wait for recovery. */
function endMsOf(entry: Readonly<Record<string, unknown>>, forMs: number): number {
  const read = (key: string): number | undefined => readDurationMs(String(entry[key]));
  return (read("at") ?? faultAtMs) + (read("for") ?? ("kill" in entry ? tailMs : forMs));
}

function formatExperiment(document: Document, suffix: string, faults: readonly object[], forMs: number): string {
  const own = document.clone();
  own.set("faults", own.createNode(faults.map((one) => (isNode(one) ? one.clone() : one))));
  if (own.has("name") && suffix !== "") own.set("name", `${own.get("name")}: ${suffix}`);
  const entries: Record<string, unknown>[] = own.toJS().faults;
  if (!own.has("duration"))
    own.set("duration", `${Math.ceil(Math.max(...(entries.length > 0 ? entries : [{}]).map((one) => endMsOf(one, forMs)))) + tailMs}ms`);
  if (!own.has("expect")) own.set("expect", own.createNode({}));
  if (isMap(own.get("expect")) && !own.hasIn(["expect", "healedWithin"])) own.setIn(["expect", "healedWithin"], "2m");
  return own.toString({ lineWidth: 0, verifyAliasOrder: false });
}
