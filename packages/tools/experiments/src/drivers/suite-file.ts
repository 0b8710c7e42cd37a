// Reads a suite, and checks each of its settings as an experiment.
import { readUserText } from "@lenj/lab/drivers";
import { experimentBytesMax } from "../file/parse-experiment.js";
import { isSuite, planSuite, type SuiteCase } from "../suite/plan-suite.js";
import { type LoadedExperiment, loadExperiment } from "./experiment-file.js";

export interface LoadedSuite {
  readonly name: string;
  readonly cases: readonly (Omit<SuiteCase, "text"> & { readonly loaded: LoadedExperiment })[];
}

export const isSuiteFile = (name: string): boolean => isSuite({ name, text: readUserText(name, experimentBytesMax) });

/** Throws ExperimentError. */
export function loadSuite(name: string, overrides?: Readonly<Record<string, string>>): LoadedSuite {
  const source = readUserText(name, experimentBytesMax);
  let title = name;
  const check = (text: string): void => void (title = loadExperiment(name, text, source).experiment.name);
  const cases = planSuite({ name, text: source }, check, overrides);
  return { name: title, cases: cases.map(({ text, ...about }) => ({ ...about, loaded: loadExperiment(name, text, source) })) };
}
