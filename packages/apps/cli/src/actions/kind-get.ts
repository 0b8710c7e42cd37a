// `lenj kind get` and `lenj kind export`.
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { kubernetesRelease } from "@lenj/base";
import { logFileOf } from "@lenj/lab/backends";
import type { Lab } from "@lenj/lab/drivers";
import { findCluster, type Log, listClusters, nodeNamesOf, openCluster } from "../kind/drivers/clusters.js";
import { copyLogs } from "../kind/drivers/copy-logs.js";
import { exportKubeconfig, formatClusterKubeconfig } from "../kind/drivers/kubeconfig.js";
import { sourceOf } from "../lab-file/conversion.js";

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
  await exportKubeconfig(name, await open(name, log), file, isInternal, log);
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
  copyLogs(paths.logs, `${directory}/lenj`);
  for (const node of nodeNamesOf(lab)) {
    const own = `${directory}/${node}`;
    mkdirSync(own, { recursive: true });
    const mounts = (config.mounts ?? []).filter(({ node: only = node }) => only === node);
    const binds = [[`${paths.hosts}/${node}/log`, "/var/log"] as const, ...mounts.map((one) => [one.hostPath, one.nodePath] as const)];
    const logs = binds.filter(([, target]) => `${target}/`.startsWith("/var/log/"));
    for (const [source, target] of logs)
      copyLogs(source, `${own}${target.slice("/var/log".length)}`, { path: target, onHost: (path) => sourceOf(path, logs.toReversed()) });
    copyLogs(logFileOf(paths, `${node}/kubelet`), `${own}/kubelet.log`);
    copyLogs(logFileOf(paths, `${node}/runtime`), `${own}/containerd.log`);
    writeFileSync(`${own}/kubernetes-version.txt`, `v${config.kubernetesVersion ?? kubernetesRelease}.0\n`);
  }
}
