// From the text of an experiment's file to what it asks for. Pure.
import { parseYAML } from "@lenj/apimachinery/yaml";
import {
  type DiskQuality,
  diskErrors,
  type Expectations,
  type Experiment,
  type Fault,
  faultVerbs,
  type LinkQuality,
  type Pressure,
  type RandomFaults,
  type RequestLoad,
  type ScheduledFault,
  type WriteLoad,
} from "./experiment.js";
import { FieldReader } from "./field-reader.js";

const faultsMax = 10_000;

/** Names everything that is wrong with an experiment's file. */
export class ExperimentError extends Error {
  override readonly name = "ExperimentError";
}

/** Throws ExperimentError with all problems at once, and YAMLError for what is no YAML. */
export function parseExperiment(text: Uint8Array | string): Experiment {
  const problems: string[] = [];
  const { value, duplicates } = parseYAML(text);
  problems.push(...duplicates);
  const reader = new FieldReader(value, "", problems);
  const experiment = readExperiment(reader);
  reader.finish();
  if (problems.length > 0) throw new ExperimentError(problems.join("\n"));
  return experiment;
}

function readExperiment(reader: FieldReader): Experiment {
  const givenMs = reader.required("duration", reader.duration("duration"));
  const durationMs = givenMs ?? 0;
  const seed = reader.count("seed", 0, 2 ** 32 - 1);
  const load = reader.mapping("load");
  const random = readRandom(reader.mapping("random"), durationMs);
  const writes = readWrites(load?.mapping("writes"));
  const requests = (load?.list("requests") ?? []).map((item, position) =>
    readRequests(new FieldReader(item, `load.requests[${position}]`, reader.problems)),
  );
  load?.finish();
  const faults = reader.list("faults").map((item, position) => {
    const fault = new FieldReader(item, `faults[${position}]`, reader.problems);
    return readScheduled(fault, givenMs);
  });
  return {
    name: reader.required("name", reader.text("name")) ?? "",
    description: reader.text("description") ?? "",
    ...(seed === undefined ? {} : { seed }),
    durationMs,
    manifests: reader.list("manifests").flatMap((item, position) => {
      if (typeof item === "string" && item !== "") return [item];
      reader.problems.push(`manifests[${position}] must be the name of a file`);
      return [];
    }),
    requests,
    ...(writes === undefined ? {} : { writes }),
    faults,
    ...(random === undefined ? {} : { random }),
    expect: readExpectations(reader.mapping("expect")),
  };
}

function readRequests(reader: FieldReader): RequestLoad {
  const service = reader.required("service", reader.text("service")) ?? "";
  const [name = "", namespace = "default"] = service.split("/").reverse();
  const load = {
    ...{ namespace, service: name },
    port: reader.count("port", 1, 65_535) ?? 80,
    path: reader.text("path") ?? "/",
    perSecond: reader.count("perSecond", 1, 1_000) ?? 20,
    timeoutMs: reader.duration("timeout") ?? 2_000,
  };
  reader.finish();
  return load;
}

function readWrites(reader: FieldReader | undefined): WriteLoad | undefined {
  if (reader === undefined) return undefined;
  const writes = {
    clients: reader.count("clients", 1, 100) ?? 4,
    perSecond: reader.count("perSecond", 1, 1_000) ?? 20,
    timeoutMs: reader.duration("timeout") ?? 3_000,
  };
  reader.finish();
  return writes;
}

function readScheduled(reader: FieldReader, durationMs: number | undefined): ScheduledFault {
  const atMs = reader.required("at", reader.duration("at")) ?? 0;
  if (durationMs !== undefined && atMs > durationMs) reader.problems.push(`${reader.pathOf("at")} must lie within the run's duration`);
  const fault = { atMs, ...readFault(reader) };
  reader.finish();
  return fault;
}

function readFault(reader: FieldReader): Fault {
  const named = faultVerbs.flatMap((verb) => {
    const target = reader.text(verb);
    return target === undefined ? [] : [{ verb, target }];
  });
  const [fault = { verb: "kill" as const, target: "" }] = named;
  if (named.length !== 1) reader.problems.push(`${reader.path} must have one of ${faultVerbs.join(", ")}, has ${named.length}`);
  const forMs = reader.duration("for");
  const from = reader.text("from");
  const oneWay = reader.flag("oneWay");
  const link = fault.verb === "disk" ? undefined : readLink(reader);
  const disk = fault.verb === "disk" ? readDisk(reader) : undefined;
  const pressure = fault.verb === "press" ? readPressure(reader) : undefined;
  const skewMs = fault.verb === "skew" ? reader.required("by", reader.signedDuration("by")) : undefined;
  const only = (name: string, verb: string, isGiven: boolean): void => {
    if (isGiven && fault.verb !== verb) reader.problems.push(`${reader.pathOf(name)} belongs to ${verb}, not to ${fault.verb}`);
  };
  only("from", "cut", from !== undefined);
  only("oneWay", "cut", oneWay !== undefined);
  for (const name of ["delay", "loss", "rate"]) if (name !== "delay" || fault.verb !== "disk") only(name, "slow", reader.has(name));
  if (fault.verb === "slow" && link === undefined) reader.problems.push(`${reader.path} must say how: delay, loss or rate`);
  if (forMs !== undefined && fault.verb === "restart") reader.problems.push(`${reader.pathOf("for")}: a restart ends by itself`);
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

function readDisk(reader: FieldReader): DiskQuality {
  const [delayMs, error] = [reader.duration("delay"), reader.oneOf("error", diskErrors)];
  if (delayMs === undefined && error === undefined) reader.problems.push(`${reader.path} must say how: delay or error`);
  return { ...(delayMs === undefined ? {} : { delayMs }), ...(error === undefined ? {} : { error }) };
}

function readPressure(reader: FieldReader): Pressure {
  const [cpus, memoryBytes, diskBytes] = [reader.count("cpu", 1, 64), reader.bytes("memory"), reader.bytes("storage")];
  if ((cpus ?? memoryBytes ?? diskBytes) === undefined) reader.problems.push(`${reader.path} must say how: cpu, memory or storage`);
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

function readRandom(reader: FieldReader | undefined, durationMs: number): RandomFaults | undefined {
  if (reader === undefined) return undefined;
  const everyMs = reader.required("every", reader.duration("every")) ?? durationMs;
  const fromMs = reader.duration("from") ?? 0;
  const untilMs = reader.duration("until") ?? durationMs;
  if (everyMs > 0 && (untilMs - fromMs) / everyMs > faultsMax)
    reader.problems.push(`${reader.pathOf("every")} makes more than ${faultsMax} faults`);
  if (everyMs <= 0) reader.problems.push(`${reader.pathOf("every")} must be more than nothing`);
  const choices = reader.list("choose").map((item, position) => {
    const choice = new FieldReader(item, `random.choose[${position}]`, reader.problems);
    const fault = readFault(choice);
    choice.finish();
    return fault;
  });
  if (choices.length === 0) reader.problems.push("random.choose must name at least one fault");
  reader.finish();
  return { everyMs, fromMs, untilMs, choices };
}

function readExpectations(reader: FieldReader | undefined): Expectations {
  const failed = reader?.countOrPercent("failedRequests");
  const writeGapMsMax = reader?.duration("writeGap");
  const expectations = {
    ...(failed === undefined ? {} : "count" in failed ? { failedRequestsMax: failed.count } : { failedRequestsPercentMax: failed.percent }),
    ...(writeGapMsMax === undefined ? {} : { writeGapMsMax }),
    healedWithinMs: reader?.duration("healedWithin") ?? 60_000,
  };
  reader?.finish();
  return expectations;
}
