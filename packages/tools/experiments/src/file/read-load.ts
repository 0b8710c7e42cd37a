// Reads what an experiment measures (requests, writes, clients and probes) and the bounds on it. Pure.
import { models } from "@lenj/consistency";
import { defined } from "@lenj/lab";
import {
  type Bounds,
  type ClientLoad,
  type Expectations,
  type Probe,
  percentiles,
  phases,
  type RequestLoad,
  type WriteLoad,
} from "../experiment.js";
import type { FieldReader } from "./field-reader.js";
import { readCheck } from "./read-check.js";
import { isAddress, readCommand, readNamespace, readPairs, readStatuses } from "./read-values.js";

export function readRequests(reader: FieldReader, defaultNamespace: string): RequestLoad {
  const service = reader.required("service", reader.matching("service", "NAME or NAMESPACE/NAME", /^([a-z0-9-]+\/)?[a-z0-9-]+$/));
  const [name = "", namespace = defaultNamespace] = (service ?? "").split("/").reverse();
  return defined({
    namespace,
    service: name,
    port: reader.count("port", 1, 65_535) ?? 80,
    path: reader.matching("path", "a percent-encoded URL path that starts with /", /^\/[!-~]*$/) ?? "/",
    statuses: readStatuses(reader),
    perSecond: reader.count("perSecond", 1, 1_000) ?? 20,
    timeoutMs: reader.duration("timeout") ?? 2_000,
  });
}

export function readWrites(reader: FieldReader): WriteLoad {
  return {
    clients: reader.count("clients", 1, 100) ?? 4,
    perSecond: reader.count("perSecond", 1, 1_000) ?? 20,
    timeoutMs: reader.duration("timeout") ?? 3_000,
  };
}

/** Adds the client's bounds to `named`. */
export function readClient(reader: FieldReader, defaultNamespace: string, named: Record<string, Bounds>): ClientLoad {
  const namespace = readNamespace(reader) ?? defaultNamespace;
  const model = reader.required("model", reader.oneOf("model", models)) ?? "set";
  const forward = readPairs(reader, "forward", "variable names to HOST:PORT", (key, text) => /^[a-z_]\w*$/i.test(key) && isAddress(text));
  if (reader.has("forward") && reader.has("in")) reader.report(["forward"], "applies only on the host; a pod reaches Services directly");
  const bounds = reader.mapping("expect", (nested) => ({
    ...readBounds(nested),
    ...defined({ allowsStaleReads: nested.flag("staleReads") }),
  }));
  if (bounds?.allowsStaleReads && model === "register") reader.report(["expect", "staleReads"], "applies only to a set or a counter");
  return {
    name: readName(reader, "client", bounds ?? {}, named),
    namespace,
    model,
    forward: forward ?? {},
    ...readCommand(reader, namespace),
  };
}

/** Adds the probe's bounds to `named`. Unless they allow failures, every check during the run must pass. */
export function readProbe(reader: FieldReader, namespace: string, named: Record<string, Bounds>): Probe {
  const check = readCheck(reader, namespace);
  const chosen = reader.read("phases", `one or a list of ${phases.join(", ")}`, (value) => {
    const found = phases.filter((phase) => [value].flat().includes(phase));
    return found.length > 0 && found.length === [value].flat().length ? found : undefined;
  });
  const isSampled = chosen?.includes("during") ?? true;
  for (const key of ["expect", "every"]) if (!isSampled && reader.has(key)) reader.report([key], "applies only to the phase `during`");
  const given = reader.mapping("expect", (nested) => readBounds(nested, check.timeoutMs));
  const bounds = { ...(isSampled && given?.recoveryMsMax === undefined && { availabilityPercentMin: 100 }), ...given };
  return { name: readName(reader, "probe", bounds, named), check, phases: chosen ?? phases, everyMs: reader.duration("every") ?? 1_000 };
}

function readName(reader: FieldReader, kind: string, bounds: Bounds, named: Record<string, Bounds>): string {
  const name = reader.required("name", reader.text("name")) ?? "";
  if (name !== "" && `${kind} ${name}` in named) reader.report(["name"], `is the name of another ${kind}`);
  named[`${kind} ${name}`] = bounds;
  return name;
}

function readBounds(reader: FieldReader, timeoutMs = Number.POSITIVE_INFINITY): Bounds {
  const latencyMsMax = reader.mapping("latency", (nested) => {
    const limits = percentiles.map((name) => [name, nested.duration(name)] as const);
    for (const [name, limitMs = 0] of limits)
      if (limitMs >= timeoutMs) nested.report([name], `must be below the timeout of ${timeoutMs}ms, or it could never be exceeded`);
    return defined(Object.fromEntries(limits));
  });
  return defined({ availabilityPercentMin: reader.percent("availability"), latencyMsMax, recoveryMsMax: reader.duration("recovery") });
}

export function readExpectations(reader: FieldReader, requests: readonly RequestLoad[], writes?: WriteLoad): Partial<Expectations> {
  const failed = reader.countOrPercent("failedRequests");
  for (const key of ["failedRequests", "availability", "latency", "recovery"])
    if (reader.has(key) && requests.length === 0) reader.report([key], "needs load.requests: without requests it cannot be checked");
  if (reader.has("writeGap") && writes === undefined)
    reader.report(["writeGap"], "needs load.writes: without writes it cannot be checked. `writes: {}` uses the defaults.");
  return {
    ...(failed && ("count" in failed ? { failedRequestsMax: failed.count } : { failedRequestsPercentMax: failed.percent })),
    ...readBounds(reader, Math.min(...requests.map(({ timeoutMs }) => timeoutMs))),
    ...defined({
      writeGapMsMax: reader.duration("writeGap"),
      healedWithinMs: reader.duration("healedWithin"),
      abortsEarly: reader.flag("abort"),
    }),
  };
}
