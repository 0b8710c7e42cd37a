// `lenj kind get` and `lenj kind export`.
import { cpSync, existsSync, mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { kubernetesRelease } from "@lenj/base";
import { logFileOf } from "@lenj/lab/backends";
import type { Lab } from "@lenj/lab/drivers";
import { findCluster, type Log, listClusters, nodeNamesOf, openCluster } from "../kind/drivers/clusters.js";
import { exportKubeconfig, formatClusterKubeconfig } from "../kind/drivers/kubeconfig.js";

function printList(lines: readonly string[], ifEmpty: string, log: Log): void {
  if (lines.length === 0) log(ifEmpty);
  else process.stdout.write(`${lines.join("\n")}\n`);
}

export const getClusters = (log: Log): void => printList(listClusters(), "No kind clusters found.", log);

/** Undefined names all clusters. */
export function getNodes(name: string | undefined, log: Log): void {
  const nodes = (name === undefined ? listClusters() : [name]).flatMap((one) => nodeNamesOf(findCluster(one)));
  printList(nodes, name === undefined ? "No kind nodes for any cluster." : `No kind nodes found for cluster "${name}".`, log);
}

const open = (name: string, log: Log): Promise<Lab> =>
  openCluster(
    name,
    `could not locate any control plane nodes for cluster named '${name}'. Use the --name option to select a different cluster`,
    log,
  );

export async function getKubeconfig(name: string, isInternal: boolean, log: Log): Promise<void> {
  process.stdout.write(formatClusterKubeconfig(name, await open(name, log), isInternal));
}

export async function exportToKubeconfig(name: string, file: string | undefined, isInternal: boolean, log: Log): Promise<void> {
  exportKubeconfig(name, await open(name, log), file, isInternal, log);
}

/** Each node gets a directory with its /var/log, as in kind. `lenj/` has the logs of all processes. */
export function exportLogs(name: string, given: string | undefined, version: string, log: Log): void {
  const lab = findCluster(name);
  if (lab === undefined) throw new Error(`unknown cluster "${name}"`);
  const { paths, config } = lab;
  const directory = given ?? mkdtempSync(`${tmpdir()}/lenj-logs-`);
  log(`Exporting logs for cluster "${name}" to:`);
  process.stdout.write(`${directory}\n`);
  mkdirSync(directory, { recursive: true });
  writeFileSync(`${directory}/kind-version.txt`, `${version}\n`);
  copy(paths.logs, `${directory}/lenj`);
  for (const node of nodeNamesOf(lab)) {
    mkdirSync(`${directory}/${node}`, { recursive: true });
    copy(`${paths.hosts}/${node}/log`, `${directory}/${node}`);
    for (const { hostPath, nodePath, node: only = node } of config.mounts ?? [])
      if (only === node && `${nodePath}/`.startsWith("/var/log/"))
        copy(hostPath, `${directory}/${node}${nodePath.slice("/var/log".length)}`);
    copy(logFileOf(paths, `${node}/kubelet`), `${directory}/${node}/kubelet.log`);
    copy(logFileOf(paths, `${node}/runtime`), `${directory}/${node}/containerd.log`);
    writeFileSync(`${directory}/${node}/kubernetes-version.txt`, `v${config.kubernetesVersion ?? kubernetesRelease}.0\n`);
  }
}

function copy(from: string, to: string): void {
  if (existsSync(from)) cpSync(from, to, { recursive: true });
}
