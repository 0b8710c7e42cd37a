// The labs that stand in for kind clusters.
import { nodesOf } from "@lenj/lab";
import { findLabToStop, kindClusterNames, type Lab, readLabPid, stateOfKindCluster, withLabLock } from "@lenj/lab/drivers";

/** Prints a line to standard error, unless the user has asked for silence and it is no warning. */
export type Log = (text: string, level?: "warning") => void;

/** An ordinary lab may have such a name too, and `lenj kind` leaves it alone. */
export function findCluster(name: string): Lab | undefined {
  const lab = /^[a-z0-9.-]{1,200}$/.test(name) ? findLabToStop(stateOfKindCluster(name)) : undefined;
  return lab?.config.kind === undefined ? undefined : lab;
}

export const listClusters = (): string[] => kindClusterNames().filter((name) => findCluster(name) !== undefined);

export const nodeNamesOf = (lab: Lab | undefined): string[] => (lab === undefined ? [] : nodesOf(lab.config).map(({ name }) => name));

/** Commands that create, start or delete one cluster take turns. */
export const withClusterLock = <T>(name: string, work: () => Promise<T>): Promise<T> => withLabLock(stateOfKindCluster(name), work);

/** Starts a cluster that has stopped, as Docker starts kind's nodes after a reboot. Throws Error with `missing` if there is none. */
export async function openCluster(name: string, missing: string, log: Log): Promise<Lab> {
  if (findCluster(name) === undefined) throw new Error(missing);
  return withClusterLock(name, async () => {
    const lab = findCluster(name);
    if (lab === undefined) throw new Error(missing);
    if (readLabPid(lab) !== undefined) return lab;
    log(`Starting cluster "${name}", which has stopped ...`);
    const started = await (await import("../../actions/up.js")).startLab({ state: lab.paths.state }, (text) => log(` • ${text}`));
    if (started.config.ports.apiserver !== lab.config.ports.apiserver)
      log(`the API server has a new port. To update your kubeconfig, run: kind export kubeconfig --name ${name}`, "warning");
    return started;
  });
}
