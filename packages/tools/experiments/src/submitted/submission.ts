// Reads an experiment that a web page submitted. It may name only the example files, and nothing on the user's host. Pure.
import { resolvePath } from "@lenj/shell/files";
import type { Check, Experiment } from "../experiment.js";
import { ExperimentError, type ExperimentFile, type FieldPath, type FileProblem, refuseProblems } from "../file/file-problems.js";
import { experimentBytesMax, parseExperiment } from "../file/parse-experiment.js";
import { addressOfCheck, isLoopback } from "../run/requests.js";

/** Texts by their path below examples/, such as "experiments/leader-lost.yaml". */
export type ExampleFiles = Readonly<Record<string, string>>;

export interface Submission {
  /** Below examples/. The files that the experiment names are relative to it. */
  readonly path: string;
  readonly text: string;
}

const needsHost = "which the dashboard does not allow. Use `lenj experiment run FILE` with a lab.";

export interface ReadSubmission {
  readonly file: ExperimentFile;
  readonly experiment: Experiment;
  /** The text of the example files that it names, by those names. */
  readonly inputs: Readonly<Record<string, string>>;
}

export const directoryOf = ({ path }: Submission): string => resolvePath("/", `${path}/..`);

/** Throws ExperimentError. */
export function readSubmission(submission: Submission, examples: ExampleFiles): ReadSubmission {
  const { path: name, text } = submission;
  if (typeof name !== "string" || typeof text !== "string") throw new ExperimentError("An experiment needs a path and a text");
  if (text.length > experimentBytesMax) throw new ExperimentError(`${name} is larger than ${experimentBytesMax / 2 ** 20} MiB`);
  const inputs: Record<string, string> = {};
  const find = (other: string): string | undefined => {
    const path = resolvePath(directoryOf(submission), other).slice(1);
    const found = Object.hasOwn(examples, path) ? examples[path] : undefined;
    if (found !== undefined) inputs[other] = found;
    return found;
  };
  const readOther = (other: string): string => {
    const found = find(other);
    if (found === undefined) throw new Error(`${other} is not an example file. Write the resource inline.`);
    return found;
  };
  const file = { name, text, readOther };
  const experiment = parseExperiment(file);
  refuseProblems(
    file,
    findHostUses(experiment, (other) => find(other) !== undefined),
  );
  return { file, experiment, inputs };
}

function findHostUses(experiment: Experiment, isExample: (name: string) => boolean): FileProblem[] {
  const problems: FileProblem[] = [];
  const refuse = (path: FieldPath, what: string): void => void problems.push({ path, text: `${what}, ${needsHost}` });
  const inspectFile = (path: FieldPath, name: string): void => {
    if (!isExample(name))
      problems.push({ path, text: `names ${name}, but the dashboard reads only example files. Apply your own manifests before the run.` });
  };
  const inspectCheck = (path: FieldPath, check: Check | undefined): void => {
    if (check?.type === "run" && check.in === undefined) refuse(path, "runs a command on the host");
    if (check !== undefined && isLoopback(addressOfCheck(check) ?? "")) refuse(path, "connects to the host");
  };
  for (const [index, name] of experiment.manifests.entries()) inspectFile(["manifests", index], name);
  for (const [index, { store }] of experiment.clients.entries())
    refuse(store === undefined ? ["load", "clients", index] : ["load", "stores"], "starts a client process");
  for (const [index, { check }] of experiment.probes.entries()) inspectCheck(["probes", index], check);
  for (const key of ["setup", "steps"] as const)
    for (const [index, step] of experiment[key].entries()) {
      if (step.type === "apply") inspectFile([key, index, "apply"], step.file);
      if (step.type === "run" && step.in === undefined) refuse([key, index], "runs a command on the host");
    }
  for (const key of ["steps", "faults"] as const)
    for (const [index, { when }] of experiment[key].entries()) inspectCheck([key, index, "when"], when);
  for (const [index, { until }] of experiment.faults.entries()) inspectCheck(["faults", index, "until"], until);
  for (const [index, { until }] of experiment.random?.choices.entries() ?? []) inspectCheck(["random", "choose", index, "until"], until);
  return problems;
}

export interface Example extends Submission {
  readonly name: string;
}

/** The files of examples/experiments, which need only the built-in images. */
export const listExamples = (examples: ExampleFiles): Example[] =>
  Object.entries(examples)
    .filter(([path]) => /^experiments\/.*\.yaml$/.test(path))
    .map(([path, text]) => ({ path, text, name: readSubmission({ path, text }, examples).experiment.name }));
