// From the text of an experiment's file to what it asks for. Pure.
import { isJSONObject } from "@lenj/apimachinery";
import { parseYAMLDocuments, type YAMLDocument } from "@lenj/apimachinery/yaml";
import { type DiskQuality, diskErrors, type LinkQuality, type Pressure } from "@lenj/faults";
import {
  type Expectations,
  type Experiment,
  type Fault,
  faultVerbs,
  type RandomFaults,
  type RequestLoad,
  type ScheduledFault,
  type WriteLoad,
} from "./experiment.js";
import { FieldReader } from "./field-reader.js";
import { ExperimentError, type ExperimentFile, type FileProblem, refuseProblems } from "./file-problems.js";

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

function readFault(reader: FieldReader): Fault {
  const named = faultVerbs.flatMap((verb) => {
    const target = reader.text(verb);
    return target === undefined ? [] : [{ verb, target }];
  });
  const [fault = { verb: "kill" as const, target: "" }] = named;
  if (named.length !== 1) reader.report([], `must have one of ${faultVerbs.join(", ")}, has ${named.length}`);
  const forMs = reader.duration("for");
  const from = reader.text("from");
  const oneWay = reader.flag("oneWay");
  const link = fault.verb === "disk" ? undefined : readLink(reader);
  const disk = fault.verb === "disk" ? readDisk(reader) : undefined;
  const pressure = fault.verb === "press" ? readPressure(reader) : undefined;
  const skewMs = fault.verb === "skew" ? reader.required("by", reader.signedDuration("by")) : undefined;
  const only = (name: string, verb: string, isGiven: boolean): void => {
    if (isGiven && fault.verb !== verb) reader.report([name], `belongs to ${verb}, not to ${fault.verb}`);
  };
  only("from", "cut", from !== undefined);
  only("oneWay", "cut", oneWay !== undefined);
  for (const name of ["delay", "loss", "rate"]) if (name !== "delay" || fault.verb !== "disk") only(name, "slow", reader.has(name));
  if (fault.verb === "slow") requireAny(reader, ["delay", "loss", "rate"]);
  if (forMs !== undefined && fault.verb === "restart") reader.report(["for"], "does not apply: a restart ends by itself");
  return {
    ...fault,
    ...(forMs === undefined ? {} : { forMs }),
    ...(from === undefined ? {} : { from }),
    ...(oneWay === undefined ? {} : { oneWay }),
    ...(link === undefined ? {} : { link }),
    ...(disk === undefined ? {} : { disk }),
    ...(pressure === undefined ? {} : { pressure }),
    ...(skewMs === undefined ? {} : { skewMs }),
  };
}

function requireAny(reader: FieldReader, names: readonly string[]): void {
  if (!names.some((name) => reader.has(name))) reader.report([], `needs at least one of ${names.join(", ")}`);
}

function readDisk(reader: FieldReader): DiskQuality {
  const [delayMs, error] = [reader.duration("delay"), reader.oneOf("error", diskErrors)];
  requireAny(reader, ["delay", "error"]);
  return { ...(delayMs === undefined ? {} : { delayMs }), ...(error === undefined ? {} : { error }) };
}

function readPressure(reader: FieldReader): Pressure {
  const [cpus, memoryBytes, diskBytes] = [reader.count("cpu", 1, 64), reader.bytes("memory"), reader.bytes("storage")];
  requireAny(reader, ["cpu", "memory", "storage"]);
  return {
    ...(cpus === undefined ? {} : { cpus }),
    ...(memoryBytes === undefined ? {} : { memoryBytes }),
    ...(diskBytes === undefined ? {} : { diskBytes }),
  };
}

function readLink(reader: FieldReader): LinkQuality | undefined {
  const [delayMs, lossPercent, rateBits] = [reader.duration("delay"), reader.percent("loss"), reader.rate("rate")];
  if (delayMs === undefined && lossPercent === undefined && rateBits === undefined) return undefined;
  return {
    ...(delayMs === undefined ? {} : { delayMs }),
    ...(lossPercent === undefined ? {} : { lossPercent }),
    ...(rateBits === undefined ? {} : { rateBits }),
  };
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
