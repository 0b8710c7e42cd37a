// Writes a first check file for a kubebuilder project or a chart. It overwrites nothing.
import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join, parse, relative, resolve, sep } from "node:path";
import type { KubeObject } from "@lenj/client";
import { Document, visit } from "yaml";
import { CheckError } from "../../check.js";
import { isChart, isKustomization, openSources } from "../../file/drivers/sources.js";
import type { Sources } from "../../file/read-objects.js";
import { accountOf, formatName, inNamespace, operatorAccountsOf, workloadsOf } from "../../testbed/objects.js";
import { deriveProcess } from "../derive-process.js";
import { type CustomResource, deriveSteps, versionOf } from "../derive-steps.js";

const sampleDirectories = ["config/samples", "samples", "examples", "example", "docs/examples", "deploy"];
const sampleFilesMax = 200;
/** How far a chart may be below the root of its project: deploy/charts/NAME. */
const chartDepthMax = 3;

/** Returns what the user should read, as lines. */
export function writeFirstCheck(source: string, output: string): string[] {
  refuseExisting(output);
  const directory = resolve(dirname(output));
  const local = (path: string): string => relative(directory, path).replaceAll(sep, "/") || ".";
  const sources = openSources(directory);
  const { root, manifests } = findProject(source);
  const setup = readSetup(sources, manifests);
  const accounts = operatorAccountsOf(setup).map(formatName);
  const workload = workloadsOf(setup).find((one) => formatName(accountOf(one)) === accounts[0]);
  const { args, env, files } = deriveProcess(workload, setup, `${parse(output).name}-`);
  const sample = findSample([resolve(source), root], setup, sources);
  const executable = join(root, "bin/manager");
  const text = formatCheck({
    command: [local(executable).replace(/^(?=[^/]*$)/, "./"), ...args],
    env: Object.keys(env).length > 0 ? env : undefined,
    setup: [local(manifests)],
    serviceAccount: accounts.length > 1 ? accounts[0] : undefined,
    steps: sample ? deriveSteps(local(sample.path), sample.resource, setup) : [{ apply: "sample.yaml" }, { delete: "sample.yaml" }],
  });
  const written = [[output, text] as const, ...[...files].map(([name, content]) => [join(dirname(output), name), content] as const)];
  for (const [path] of written) refuseExisting(path);
  mkdirSync(directory, { recursive: true });
  for (const [path, content] of written) writeFileSync(path, content, { flag: "wx" });
  return [
    `Wrote ${written.map(([path]) => path).join(", ")}.`,
    ...(existsSync(executable) ? [] : [`Build the operator as ${relative(".", executable)}, or change \`command\`.`]),
    ...(accounts.length > 1 ? [`Check \`serviceAccount\`: the setup has ${accounts.join(", ")}.`] : []),
    ...(sample
      ? []
      : [`No sample resource was found in ${sampleDirectories.join(", ")}. Write one to ${join(dirname(output), "sample.yaml")}.`]),
  ];
}

function refuseExisting(path: string): void {
  if (existsSync(path)) throw new CheckError(`Cannot write ${path}: it exists. Choose another name with --output.`);
}

function findProject(source: string): { root: string; manifests: string } {
  const path = resolve(source);
  if (isChart(path)) {
    const ancestors = Array.from({ length: chartDepthMax + 1 }, (_, depth) => resolve(path, "../".repeat(depth)));
    const root = ancestors.find((one) => ["PROJECT", "go.mod", ".git"].some((name) => existsSync(join(one, name))));
    return { root: root ?? dirname(path), manifests: path };
  }
  const manifests = ["config/default", "config/installation", "config/default/base", "."]
    .map((one) => join(path, one))
    .find(isKustomization);
  if (manifests === undefined)
    throw new CheckError(
      `${source} is neither a kubebuilder project (config/default/kustomization.yaml) nor a chart (Chart.yaml). Name the directory of one.`,
    );
  return { root: path, manifests };
}

function readSetup(sources: Sources, path: string): KubeObject[] {
  try {
    return sources.read(path, "default").map((object) => inNamespace(object, "default"));
  } catch (cause) {
    throw new CheckError(`Cannot render ${path}: ${(cause as Error).message}`, { cause });
  }
}

/** The smallest sample of the kind with the most samples. kubebuilder's scaffolded samples have no spec, and are the last resort. */
function findSample(
  roots: readonly string[],
  setup: readonly KubeObject[],
  sources: Sources,
): { path: string; resource: CustomResource } | undefined {
  const paths = [...new Set(roots)].flatMap((root) => sampleDirectories.flatMap((name) => manifestFilesIn(join(root, name))));
  const samples = paths.slice(0, sampleFilesMax).flatMap((path) => {
    try {
      const objects: CustomResource[] = sources.read(path, "default");
      const resource = objects.find((object) => object.metadata?.name && versionOf(object, setup));
      return resource === undefined ? [] : [{ path, resource, size: JSON.stringify(objects).length }];
    } catch {
      return []; // A template, or other YAML than a manifest.
    }
  });
  const rankOf = ({ spec, kind }: CustomResource): number => (spec ? samples.filter(({ resource }) => resource.kind === kind).length : 0);
  return samples.toSorted((a, b) => rankOf(b.resource) - rankOf(a.resource) || a.size - b.size)[0];
}

function manifestFilesIn(directory: string): string[] {
  if (!existsSync(`${directory}/.`)) return [];
  const names = readdirSync(directory, { recursive: true, encoding: "utf8" }).filter((name) => /\.(ya?ml|json)$/.test(name));
  return names.sort().map((name) => join(directory, name));
}

function formatCheck(check: object): string {
  const document = new Document(check, { version: "1.1" });
  visit(document, { Pair: (_, { key, value }) => void (String(key) === "merge" && Object.assign(value as object, { flow: true })) });
  document.commentBefore = " A check file for `lenj check-operator`. Paths are relative to this file.";
  return document.toString({ lineWidth: 0 });
}
