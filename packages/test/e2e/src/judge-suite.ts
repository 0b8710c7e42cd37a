// Runs experiments on services with one planted failure each, and on their sound twins. See testdata/judge/README.md.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname } from "node:path";
import { type Lab, repository } from "./lab.js";

export const variants = { broken: "FAILED", sound: "PASSED" } as const;
export type Variant = keyof typeof variants;

const root = `${repository}packages/test/e2e/testdata/judge`;
const suffix = ".experiment.yaml";
let runCount = 0;

/** Such as "own/read-only". */
export const judgeCases = (): string[] =>
  readdirSync(root, { recursive: true, encoding: "utf8" })
    .flatMap((path) => (path.endsWith(suffix) ? [path.slice(0, -suffix.length)] : []))
    .sort();

/** Runs in a new namespace, and a new directory below `scratch`. The result is ERROR if the run has no verdict. */
export async function runCase(lab: Lab, scratch: string, name: string, variant: Variant): Promise<{ result: string; output: string }> {
  const namespace = `judge-${process.pid}-${++runCount}`;
  const [source, directory] = [`${root}/${dirname(name)}`, `${scratch}/${namespace}`];
  const fill = (text: string): string => text.replaceAll("__VARIANT__", variant).replaceAll("__CASE__", basename(name));
  const files = readdirSync(source).map((file) => [file, fill(readFileSync(`${source}/${file}`, "utf8"))] as const);
  const data = Object.fromEntries(files.filter(([file]) => !file.endsWith(".yaml")));
  mkdirSync(directory);
  for (const [file, text] of files)
    writeFileSync(`${directory}/${file}`, file.endsWith(suffix) ? `namespace: ${namespace}\n${text}` : text);
  writeFileSync(`${directory}/code.yaml`, JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "code" }, data }));
  const { stdout, stderr } = await lab.lenj("experiment", "run", `${directory}/${basename(name)}${suffix}`);
  return { result: /^(PASSED|FAILED|INCONCLUSIVE):/m.exec(stdout)?.[1] ?? "ERROR", output: stdout + stderr };
}
