// Reads a Chaos Mesh resource as a fault, inline or from a file. Pure.
import { isJSONObject } from "@lenj/apimachinery";
import { parseYAMLDocuments } from "@lenj/apimachinery/yaml";
import { formatProblem, pauseAnnotation, readChaos, sampleFaults } from "@lenj/chaos-mesh";
import { defined } from "@lenj/lab";
import type { FaultEntry } from "../experiment.js";
import type { ExperimentFile } from "./file-problems.js";
import { type FieldReader, ValueType } from "./format/index.js";

const key = "chaos";
const refused: FaultEntry = { key, target: "", faults: [] };

export const chaosField = new ValueType({ type: ["string", "object"] }, "a Chaos Mesh resource, or the name of its file", (value) =>
  typeof value === "string" || isJSONObject(value) ? value : undefined,
).optional("Injects it. The lab needs no `--chaos-mesh`.");

export function readChaosEntry(reader: FieldReader, namespace: string, file: ExperimentFile, forMs?: number): FaultEntry {
  const given = chaosField.read(reader, key);
  const object = typeof given === "string" ? readFile(given, reader, file) : given;
  if (object === undefined) return refused;
  const result = readChaos(object, namespace);
  if (result.problems !== undefined) {
    for (const problem of result.problems)
      if (typeof given === "string") reader.report([key], `is refused. In ${given}, ${formatProblem(problem)}`);
      else reader.report([key, ...problem.path], problem.message);
    return refused;
  }
  const { resource } = result;
  const chaos = resource.kind === "Schedule" ? resource.chaos : resource;
  // `for` replaces the duration of each run, on which the concurrency policy depends.
  const schedule = resource.kind === "Schedule" ? { ...resource, chaos: { ...chaos, ...defined({ durationMs: forMs }) } } : undefined;
  if (schedule !== undefined && reader.has("when")) reader.report(["when"], "does not apply to a Schedule, which has its own times");
  if ((object as { metadata?: { annotations?: Record<string, unknown> } }).metadata?.annotations?.[pauseAnnotation] === "true")
    reader.report([key], `is paused, so it would inject nothing. Remove the annotation ${pauseAnnotation}, or this entry.`);
  if (chaos.isOneShot && reader.has("for")) reader.report(["for"], `does not apply: this ${chaos.kind} ends by itself`);
  return defined({
    key,
    target: `${resource.kind} ${resource.name}`,
    faults: sampleFaults(chaos),
    chaos,
    schedule,
    forMs: chaos.durationMs,
  });
}

function readFile(name: string, reader: FieldReader, { readOther }: ExperimentFile): unknown {
  try {
    const documents = parseYAMLDocuments(readOther?.(name) ?? "");
    if (documents.length === 1) return documents[0]?.value ?? null;
    reader.report([key], `must name a file with one resource; ${name} has ${documents.length}`);
  } catch (error) {
    reader.report([key], `is refused. ${(error as Error).message}`);
  }
  return undefined;
}
