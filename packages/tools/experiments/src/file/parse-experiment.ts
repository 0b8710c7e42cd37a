// From the text of an experiment's file to what it asks for. Pure.
import { isJSONObject } from "@lenj/apimachinery";
import { parseUserFile, type YAMLDocument } from "@lenj/apimachinery/yaml";
import { defined } from "@lenj/lab";
import type { Bounds, Experiment, FaultEntry, RandomFaults } from "../experiment.js";
import { FieldReader } from "./field-reader.js";
import { ExperimentError, type ExperimentFile, type FileProblem, refuseProblems } from "./file-problems.js";
import { readFault } from "./read-fault.js";
import { readClient, readExpectations, readProbe, readRequests, readWrites } from "./read-load.js";
import { readAction, readTrigger } from "./read-step.js";
import { readNamespace } from "./read-values.js";

export const experimentBytesMax = 2 ** 20;
const faultsMax = 10_000;
const listLengthMax = 100;
/** Requests and writes of a run. Each is kept in memory until the verdict. */
const operationsMax = 1_000_000;
const healedWithinMsDefault = 60_000;

/** Throws ExperimentError with all problems at once, each with its line. */
export function parseExperiment(file: ExperimentFile): Experiment {
  const problems: FileProblem[] = [];
  const reader = new FieldReader(readDocument(file), [], problems);
  const experiment = readExperiment(reader, file);
  reader.finish();
  if (problems.length === 0) checkPurpose(experiment, reader);
  refuseProblems(file, problems);
  return experiment;
}

export function readDocument({ name, text }: ExperimentFile): unknown {
  let documents: YAMLDocument[];
  try {
    documents = parseUserFile(text);
  } catch (error) {
    throw new ExperimentError(`${name}: ${(error as Error).message}`, { cause: error });
  }
  const formats = documents.flatMap(({ value }) => foreignFormatOf(value) ?? []);
  const format = formats.find((one) => !one.startsWith("a Kubernetes")) ?? formats[0];
  if (format !== undefined)
    throw new ExperimentError(
      `${name} is ${format}, not a Lenj experiment. ${format.includes("Chaos Mesh") ? "An experiment can name it as a fault with `chaos: FILE`. " : ""}docs/how-to/experiments.md describes the format, and \`lenj examples\` writes samples.`,
    );
  const [first, second] = documents;
  if (second !== undefined) throw new ExperimentError(`${name}:${second.line}: a second document begins here; a file holds one experiment`);
  if (first?.duplicates.length) throw new ExperimentError(first.duplicates.map((problem) => `${name}: ${problem}`).join("\n"));
  return first?.value;
}

function foreignFormatOf(value: unknown): string | undefined {
  if (!isJSONObject(value)) return undefined;
  const { apiVersion, kind, title, method } = value;
  if (title !== undefined && method !== undefined) return "a Chaos Toolkit experiment";
  if (typeof apiVersion !== "string" || typeof kind !== "string") return undefined;
  const tool = apiVersion.includes("chaos-mesh.org/") ? "Chaos Mesh" : apiVersion.includes("litmuschaos.io/") ? "Litmus" : "Kubernetes";
  return `a ${tool} manifest (kind ${kind})`;
}

function readExperiment(reader: FieldReader, file: ExperimentFile): Experiment {
  const durationMs = reader.required("duration", reader.duration("duration")) ?? Number.POSITIVE_INFINITY;
  const givenNamespace = readNamespace(reader);
  const namespace = givenNamespace ?? "default";
  const named: Record<string, Bounds> = {};
  const {
    requests = [],
    clients = [],
    writes,
  } = reader.mapping("load", (load) => ({
    requests: load.mappings("requests", listLengthMax, (one) => readRequests(one, namespace)),
    clients: load.mappings("clients", listLengthMax, (one) => readClient(one, namespace, named)),
    writes: load.mapping("writes", readWrites),
  })) ?? {};
  const probes = reader.mappings("probes", listLengthMax, (one) => readProbe(one, namespace, named));
  const expect = reader.mapping("expect", (nested) => readExpectations(nested, requests, writes));
  return defined({
    name: reader.required("name", reader.text("name")) ?? "",
    description: reader.text("description") ?? "",
    seed: readSeed(reader),
    durationMs,
    namespace: givenNamespace,
    manifests: reader.list("manifests", listLengthMax).flatMap((item, index) => {
      if (typeof item === "string" && item !== "") return [item];
      reader.report(["manifests", index], "must be a file name");
      return [];
    }),
    requests,
    clients,
    writes,
    probes,
    setup: reader.mappings("setup", listLengthMax, (one) => readAction(one, namespace)),
    steps: reader.mappings("steps", faultsMax, (one) => ({ ...readTrigger(one, namespace, durationMs), ...readAction(one, namespace) })),
    faults: reader.mappings("faults", faultsMax, (one) => ({
      ...readTrigger(one, namespace, durationMs),
      ...defined({ seed: readSeed(one) }),
      ...readFault(one, namespace, file),
    })),
    random: reader.mapping("random", (nested) => readRandom(nested, durationMs, (one) => readFault(one, namespace, file))),
    expect: { healedWithinMs: healedWithinMsDefault, ...expect, ...(Object.keys(named).length > 0 && { named }) },
  });
}

const readSeed = (reader: FieldReader): number | undefined => reader.count("seed", 0, 2 ** 32 - 1);

export const hasLoadOrSteps = ({ requests, writes, clients, probes, steps }: Experiment): boolean =>
  writes !== undefined || [requests, clients, probes, steps].some((list) => list.length > 0);

/** Refuses a valid file that checks nothing or asks for too much. */
function checkPurpose(experiment: Experiment, reader: FieldReader): void {
  const { requests, writes, probes, faults, random, durationMs } = experiment;
  const rates = [...requests.map((load) => load.perSecond), ...probes.map(({ everyMs }) => 1_000 / everyMs)];
  const perSecond = rates.reduce((sum, rate) => sum + rate, writes?.perSecond ?? 0);
  if (!hasLoadOrSteps(experiment) && faults.length === 0 && random === undefined)
    reader.report([], "has neither load nor faults, so there is nothing to check");
  const operations = Math.round((perSecond * durationMs) / 1_000);
  if (operations > operationsMax)
    reader.report(["load"], `makes ${operations} requests and writes; the limit is ${operationsMax}. Lower perSecond or duration.`);
}

function readRandom(reader: FieldReader, durationMs: number, readChoice: (reader: FieldReader) => FaultEntry): RandomFaults {
  const everyMs = reader.required("every", reader.duration("every")) ?? Number.POSITIVE_INFINITY;
  const fromMs = reader.duration("from", 0) ?? 0;
  const untilMs = reader.duration("until") ?? durationMs;
  if (fromMs >= untilMs || fromMs > durationMs)
    reader.report(["from"], "must lie before random.until and within the run's duration, or no fault is injected");
  if (Number.isFinite(untilMs) && (untilMs - fromMs) / everyMs > faultsMax) reader.report(["every"], `makes more than ${faultsMax} faults`);
  const choices = reader.mappings("choose", listLengthMax, readChoice);
  if (choices.some(({ schedule }) => schedule)) reader.report(["choose"], "cannot hold a Schedule; put it under `faults`");
  if (choices.length === 0) reader.report(["choose"], "must name at least one fault");
  return { everyMs, fromMs, untilMs, choices };
}
