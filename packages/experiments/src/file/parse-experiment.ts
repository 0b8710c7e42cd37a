// From the text of an experiment's file to what it asks for. Pure.
import { isJSONObject } from "@lenj/apimachinery";
import { parseYAMLDocuments, type YAMLDocument } from "@lenj/apimachinery/yaml";
import type { Expectations, Experiment, RandomFaults, RequestLoad, ScheduledFault, WriteLoad } from "../experiment.js";
import { FieldReader } from "./field-reader.js";
import { ExperimentError, type ExperimentFile, type FileProblem, refuseProblems } from "./file-problems.js";
import { readFault } from "./read-fault.js";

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
  const experiment = readExperiment(reader);
  reader.finish();
  if (problems.length === 0) checkPurpose(experiment, reader);
  refuseProblems(file, problems);
  return experiment;
}

function readDocument({ name, text }: ExperimentFile): unknown {
  let documents: YAMLDocument[];
  try {
    documents = parseYAMLDocuments(text);
  } catch (error) {
    throw new ExperimentError(`${name}: ${(error as Error).message}`, { cause: error });
  }
  const formats = documents.flatMap(({ value }) => foreignFormatOf(value) ?? []);
  const format = formats.find((one) => !one.startsWith("a Kubernetes")) ?? formats[0];
  if (format !== undefined)
    throw new ExperimentError(
      `${name} is ${format}, not a Lenj experiment. docs/how-to/experiments.md describes the format, and \`lenj examples\` writes samples.`,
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

function readExperiment(reader: FieldReader): Experiment {
  const durationMs = reader.required("duration", reader.duration("duration")) ?? Number.POSITIVE_INFINITY;
  const seed = reader.count("seed", 0, 2 ** 32 - 1);
  const { requests = [], writes } =
    reader.mapping("load", (load) => ({
      requests: load.mappings("requests", listLengthMax, readRequests),
      writes: load.mapping("writes", readWrites),
    })) ?? {};
  const random = reader.mapping("random", (nested) => readRandom(nested, durationMs));
  const loads = { hasRequests: requests.length > 0, hasWrites: writes !== undefined };
  return {
    name: reader.required("name", reader.text("name")) ?? "",
    description: reader.text("description") ?? "",
    ...(seed === undefined ? {} : { seed }),
    durationMs,
    manifests: reader.list("manifests", listLengthMax).flatMap((item, index) => {
      if (typeof item === "string" && item !== "") return [item];
      reader.report(["manifests", index], "must be a file name");
      return [];
    }),
    requests,
    ...(writes === undefined ? {} : { writes }),
    faults: reader.mappings("faults", faultsMax, (fault) => readScheduled(fault, durationMs)),
    ...(random === undefined ? {} : { random }),
    expect: reader.mapping("expect", (nested) => readExpectations(nested, loads)) ?? { healedWithinMs: healedWithinMsDefault },
  };
}

/** Refuses a valid file that checks nothing or asks for too much. */
function checkPurpose({ requests, writes, faults, random, durationMs }: Experiment, reader: FieldReader): void {
  const perSecond = requests.reduce((sum, load) => sum + load.perSecond, writes?.perSecond ?? 0);
  if (perSecond === 0 && faults.length === 0 && random === undefined)
    reader.report([], "has neither load nor faults, so there is nothing to check");
  const operations = Math.round((perSecond * durationMs) / 1_000);
  if (operations > operationsMax)
    reader.report(["load"], `makes ${operations} requests and writes; the limit is ${operationsMax}. Lower perSecond or duration.`);
}

function readRequests(reader: FieldReader): RequestLoad {
  const matching = (pattern: RegExp) => (value: unknown) => (typeof value === "string" && pattern.test(value) ? value : undefined);
  const service = reader.required("service", reader.read("service", "NAME or NAMESPACE/NAME", matching(/^([a-z0-9-]+\/)?[a-z0-9-]+$/)));
  const [name = "", namespace = "default"] = (service ?? "").split("/").reverse();
  const statuses = reader.read("status", "an HTTP status code from 200 to 599, or a list of them", (value) => {
    const codes = [value].flat() as number[];
    return codes.length > 0 && codes.every((code) => Number.isInteger(code) && code >= 200 && code <= 599) ? codes : undefined;
  });
  return {
    namespace,
    service: name,
    port: reader.count("port", 1, 65_535) ?? 80,
    path: reader.read("path", "a percent-encoded URL path that starts with /", matching(/^\/[!-~]*$/)) ?? "/",
    ...(statuses === undefined ? {} : { statuses }),
    perSecond: reader.count("perSecond", 1, 1_000) ?? 20,
    timeoutMs: reader.duration("timeout") ?? 2_000,
  };
}

function readWrites(reader: FieldReader): WriteLoad {
  return {
    clients: reader.count("clients", 1, 100) ?? 4,
    perSecond: reader.count("perSecond", 1, 1_000) ?? 20,
    timeoutMs: reader.duration("timeout") ?? 3_000,
  };
}

function readScheduled(reader: FieldReader, durationMs: number): ScheduledFault {
  const atMs = reader.required("at", reader.duration("at", 0)) ?? 0;
  if (atMs > durationMs) reader.report(["at"], "must lie within the run's duration");
  return { atMs, ...readFault(reader) };
}

function readRandom(reader: FieldReader, durationMs: number): RandomFaults {
  const everyMs = reader.required("every", reader.duration("every")) ?? Number.POSITIVE_INFINITY;
  const fromMs = reader.duration("from", 0) ?? 0;
  const untilMs = reader.duration("until") ?? durationMs;
  if (fromMs >= untilMs || fromMs > durationMs)
    reader.report(["from"], "must lie before random.until and within the run's duration, or no fault is injected");
  if (Number.isFinite(untilMs) && (untilMs - fromMs) / everyMs > faultsMax) reader.report(["every"], `makes more than ${faultsMax} faults`);
  const choices = reader.mappings("choose", listLengthMax, readFault);
  if (choices.length === 0) reader.report(["choose"], "must name at least one fault");
  return { everyMs, fromMs, untilMs, choices };
}

function readExpectations(reader: FieldReader, { hasRequests, hasWrites }: { hasRequests: boolean; hasWrites: boolean }): Expectations {
  const failed = reader.countOrPercent("failedRequests");
  const writeGapMsMax = reader.duration("writeGap");
  if (failed !== undefined && !hasRequests) reader.report(["failedRequests"], "needs load.requests: without requests it cannot be checked");
  if (writeGapMsMax !== undefined && !hasWrites)
    reader.report(["writeGap"], "needs load.writes: without writes it cannot be checked. `writes: {}` uses the defaults.");
  return {
    ...(failed === undefined ? {} : "count" in failed ? { failedRequestsMax: failed.count } : { failedRequestsPercentMax: failed.percent }),
    ...(writeGapMsMax === undefined ? {} : { writeGapMsMax }),
    healedWithinMs: reader.duration("healedWithin") ?? healedWithinMsDefault,
  };
}
