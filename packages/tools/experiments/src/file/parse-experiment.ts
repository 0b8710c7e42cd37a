// From the text of an experiment's file to what it asks for. Pure.
import { isJSONObject } from "@lenj/apimachinery";
import { parseUserFile, type YAMLDocument } from "@lenj/apimachinery/yaml";
import type { Experiment } from "../experiment.js";
import { experimentFormat } from "./experiment-format.js";
import { ExperimentError, type ExperimentFile, FieldReader, type FileProblem, refuseProblems } from "./format/index.js";

export const experimentBytesMax = 2 ** 20;
/** Requests and writes of a run. Each is kept in memory until the verdict. */
const operationsMax = 1_000_000;

/** Throws ExperimentError with all problems at once, each with its line. */
export function parseExperiment(file: ExperimentFile): Experiment {
  const problems: FileProblem[] = [];
  const reader = new FieldReader(readDocument(file), [], problems);
  const experiment = experimentFormat.read(reader, file);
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
  const format = formats.find(({ tool }) => tool !== "Kubernetes") ?? formats[0];
  if (format !== undefined)
    throw new ExperimentError(
      `${name} is a ${format.tool} ${format.what}, not a Lenj experiment. ${format.tool === "Chaos Mesh" ? "An experiment can name it as a fault with `chaos: FILE`. " : ""}docs/how-to/experiments.md describes the format, and \`lenj examples\` writes samples.`,
    );
  const [first, second] = documents;
  if (second !== undefined) throw new ExperimentError(`${name}:${second.line}: a second document begins here; a file holds one experiment`);
  if (first?.duplicates.length) throw new ExperimentError(first.duplicates.map((problem) => `${name}: ${problem}`).join("\n"));
  return first?.value;
}

function foreignFormatOf(value: unknown): { tool: string; what: string } | undefined {
  if (!isJSONObject(value)) return undefined;
  const { apiVersion, kind, title, method } = value;
  if (title !== undefined && method !== undefined) return { tool: "Chaos Toolkit", what: "experiment" };
  if (typeof apiVersion !== "string" || typeof kind !== "string") return undefined;
  const tool = apiVersion.includes("chaos-mesh.org/") ? "Chaos Mesh" : apiVersion.includes("litmuschaos.io/") ? "Litmus" : "Kubernetes";
  return { tool, what: `manifest (kind ${kind})` };
}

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
