// A kind cluster's entries in the user's kubeconfig files, which are chosen as kind chooses them.
import { existsSync, readFileSync, statSync } from "node:fs";
import { connect } from "node:net";
import { homedir } from "node:os";
import { delimiter, resolve } from "node:path";
import { attempt, ignoring, isConnecting, pollUntil, SystemClock } from "@lenj/base";
import { apiserverPorts, internalNameOf } from "@lenj/lab";
import type { Lab } from "@lenj/lab/drivers";
import { changeKubeconfig, LockedError } from "../../drivers/change-kubeconfig.js";
import { clusterOf, mergeKubeconfig, unmergeKubeconfig } from "../../kubeconfig-merge.js";
import type { Log } from "./clusters.js";

/** Parallel jobs share one file. */
const lockWaitMsMax = 15_000;
const authorityKey = "certificate-authority-data";

export const contextOf = (cluster: string): string => `kind-${cluster}`;

function filesOf(explicit: string | undefined): string[] {
  const listed = explicit ? [explicit] : (process.env["KUBECONFIG"] ?? "").split(delimiter).filter((path) => path !== "");
  return (listed.length > 0 ? listed : [`${homedir()}/.kube/config`]).map((path) => resolve(path));
}

const readOwn = ({ paths }: Lab): string => readFileSync(`${paths.state}/kubeconfig`, "utf8");

/** It tells the lab's entries from those of another cluster of that name, such as one of kind itself. */
export const authorityOf = (lab: Lab): string | undefined => attempt(() => clusterOf(readOwn(lab))?.[authorityKey]);

/** `isInternal`: for clients in the pods of this or another cluster. It has no extension, because scripts search it for `server:`. */
export function formatClusterKubeconfig(name: string, lab: Lab, isInternal: boolean): string {
  const { name: original, endpoint = `127.0.0.1:${lab.config.ports.apiserver}` } = lab.config.kind ?? {};
  if (isInternal && original !== name)
    throw new Error(`cluster "${name}" has no internal address: it is a fork of "${original}", whose node names and certificates it keeps`);
  const server = `https://${isInternal ? `${internalNameOf(lab.config)}:${apiserverPorts.rest}` : endpoint}`;
  return mergeKubeconfig("", readOwn(lab), contextOf(name), true, { [authorityKey]: authorityOf(lab), server });
}

/** The first of the files that exists, or else the last. */
function fileToWrite(explicit: string | undefined): string {
  const files = filesOf(explicit);
  return files.find((path) => statSync(path, { throwIfNoEntry: false })?.isFile()) ?? files.at(-1) ?? "";
}

/** Throws Error if a new cluster's entries would replace those of a running one, such as a cluster of kind itself. */
export async function checkContextIsFree(name: string, explicit: string | undefined): Promise<void> {
  const file = fileToWrite(explicit);
  const server = attempt(() => new URL(clusterOf(readFileSync(file, "utf8"), contextOf(name))?.["server"] ?? ""));
  // kind's clusters listen on this host. The entries of one that is gone are replaced, as kind replaces them.
  if (server === undefined || !["127.0.0.1", "0.0.0.0", "localhost"].includes(server.hostname)) return;
  if (await isConnecting(connect(Number(server.port), "127.0.0.1")))
    throw new Error(
      `the context ${contextOf(name)} in ${file} belongs to another cluster, which is running. Choose another --name or --kubeconfig.`,
    );
}

export async function exportKubeconfig(name: string, lab: Lab, explicit: string | undefined, isInternal: boolean, log: Log): Promise<void> {
  const file = fileToWrite(explicit);
  const context = contextOf(name);
  const edit = (text: string): string => {
    const earlier = clusterOf(text, context);
    if (earlier !== undefined && earlier[authorityKey] !== authorityOf(lab))
      log(`replacing the entries named ${context} in ${file}, which were another cluster's`, "warning");
    return mergeKubeconfig(unmergeKubeconfig(text, context, ""), formatClusterKubeconfig(name, lab, isInternal), context, true);
  };
  if (file !== "/dev/null") await changeInTurn(file, edit);
  log(`Set kubectl context to "${context}"`);
}

/** Removes the cluster's entries from all of the files, if they have its `authority`. */
export async function removeKubeconfig(cluster: string, authority: string, explicit: string | undefined): Promise<void> {
  const context = contextOf(cluster);
  const edit = (text: string): string =>
    clusterOf(text, context)?.[authorityKey] === authority ? unmergeKubeconfig(text, context, "") : text;
  for (const file of filesOf(explicit))
    if (existsSync(file) && statSync(file).isFile() && readFileSync(file, "utf8").includes(context)) await changeInTurn(file, edit);
}

/** Like kind, waits for the lock: scripts create and delete several clusters at once. */
async function changeInTurn(file: string, edit: (text: string) => string): Promise<void> {
  const change = async (): Promise<boolean> => {
    changeKubeconfig(file, edit);
    return true;
  };
  const isLocked = (error: unknown): boolean => error instanceof LockedError;
  // One more attempt reports the lock.
  if (!(await pollUntil(() => change().catch(ignoring(isLocked)), { clock: new SystemClock(), timeoutMs: lockWaitMsMax }))) await change();
}
