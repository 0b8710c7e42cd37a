// The nodes of the user's kind clusters, and what state they are in.
import { statSync } from "node:fs";
import { type ActiveFault, LabDownError, nodesOf } from "@lenj/lab";
import { findNodeInit } from "@lenj/lab/backends";
import { type Lab, readLabPid, withLab } from "@lenj/lab/drivers";
import { findCluster, listClusters } from "../../kind/drivers/clusters.js";
import { idOf, type NodeIdentity, type NodeState } from "../objects.js";
import { nodeIDPrefix } from "../wrapper-script.js";

export interface KindNode extends NodeIdentity {
  readonly lab: Lab;
}

/** A shorter one could be the name of a container of Docker's, such as "db". */
const idDigitsMin = 8;

export const modifiedAtMs = (path: string): number | undefined => statSync(path, { throwIfNoEntry: false })?.mtimeMs;

/** Those that kind would have, so none of a node group. */
export function listNodes(): KindNode[] {
  return listClusters().flatMap((cluster) => {
    const lab = findCluster(cluster);
    // A fork keeps the node names of its original.
    if (lab?.config.kind?.name !== cluster) return [];
    const { id: labID, kind } = lab.config;
    const createdAtMs = modifiedAtMs(`${lab.paths.pki}/ca.crt`) ?? Date.now();
    return nodesOf({ ...lab.config, groupNodes: [] }).map(({ name, address }, at) => {
      const id = `${nodeIDPrefix}${idOf(labID, name).slice(nodeIDPrefix.length)}`;
      return { id, name, address, cluster, lab, createdAtMs, ordinal: at + 1, isControlPlane: at < kind.controlPlanes };
    });
  });
}

export const isIDPrefix = (given: string, id: string): boolean => given.length >= idDigitsMin && id.startsWith(given);

export const findNode = (nodes: readonly KindNode[], given = ""): KindNode | undefined =>
  nodes.find(({ name, id }) => name === given.replace(/^\//, "") || isIDPrefix(given, id));

/** A lab that is starting may not answer yet. */
const readFaults = (lab: Lab): Promise<ActiveFault[]> =>
  withLab(lab, (client) => client.faults()).catch((error: unknown) => (error instanceof LabDownError ? [] : Promise.reject(error)));

export async function observeNode({ lab, name }: KindNode): Promise<NodeState> {
  const isLabUp = readLabPid(lab) !== undefined;
  const faults = isLabUp ? await readFaults(lab) : [];
  const find = (type: string): ActiveFault | undefined => faults.find(({ fault }) => fault.type === type && fault.target === name);
  const startedAtMs = modifiedAtMs(`${lab.paths.hosts}/${name}/.ready`);
  const pid = startedAtMs === undefined ? undefined : findNodeInit(lab, name);
  if (pid !== undefined) return { status: find("pause") ? "paused" : "running", pid, startedAtMs, finishedAtMs: undefined };
  const finishedAtMs = isLabUp ? find("power-off")?.injectedAtMs : startedAtMs && modifiedAtMs(`${lab.paths.logs}/events.log`);
  return { status: finishedAtMs === undefined ? "created" : "exited", pid: 0, startedAtMs, finishedAtMs };
}
