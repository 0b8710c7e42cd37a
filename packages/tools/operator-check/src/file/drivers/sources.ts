// Reads manifests, and renders kustomizations and charts with the user's own tools.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { kubernetesVersion } from "@lenj/base";
import { findProgram } from "@lenj/base/programs";
import type { KubeObject } from "@lenj/client";
import { readManifests } from "@lenj/client/manifests";
import { readUserText } from "@lenj/lab/drivers";
import { inNamespace } from "../../testbed/objects.js";
import type { Chart, Sources } from "../read-objects.js";

const renderMsMax = 300_000;
const outputBytesMax = 256 * 2 ** 20;

export const isChart = (path: string): boolean => existsSync(path.endsWith(".tgz") ? path : join(path, "Chart.yaml"));
export const isKustomization = (path: string): boolean =>
  ["kustomization.yaml", "kustomization.yml", "Kustomization"].some((name) => existsSync(join(path, name)));

export function openSources(directory: string): Sources {
  // A file that was written on Windows may have backslashes.
  const find = (path: string): string | undefined =>
    [path, path.replaceAll("\\", "/")].map((one) => resolve(directory, one)).find(existsSync);
  const locate = (path: string): string => {
    const found = find(path);
    if (found === undefined) throw new Error(`${resolve(directory, path)} does not exist. Paths are relative to the check file.`);
    return found;
  };
  const render = ({ path, namespace, release = "operator", values = {} }: Chart): KubeObject[] => {
    const flags = ["--include-crds", "--no-hooks", `--namespace=${namespace}`, `--kube-version=${kubernetesVersion}`, "--values=-"];
    const input = typeof values === "string" ? readUserText(locate(values)) : JSON.stringify(values);
    return renderWith("helm", ["template", release, locate(path), ...flags], input).map((object) => inNamespace(object, namespace));
  };
  return {
    directory,
    exists: (path) => find(path) !== undefined,
    render,
    read: (given, namespace) => {
      const path = locate(given);
      if (isChart(path)) return render({ path, namespace });
      if (!isKustomization(path)) return readManifests(pathToFileURL(path));
      return findProgram("kustomize") ? renderWith("kustomize", ["build", path]) : renderWith("kubectl", ["kustomize", path]);
    },
  };
}

function renderWith(tool: string, args: readonly string[], input = ""): KubeObject[] {
  const executable = findProgram(tool);
  if (executable === undefined) throw new Error(`it needs ${tool}, which is not on the PATH. Install ${tool}, or name rendered manifests.`);
  const { status, stdout, stderr, error } = spawnSync(executable, args, {
    input,
    encoding: "utf8",
    timeout: renderMsMax,
    maxBuffer: outputBytesMax,
  });
  if (status !== 0) throw new Error(`${tool} ${args[0]} failed: ${stderr?.trim() || error?.message}`);
  return readManifests(stdout);
}
