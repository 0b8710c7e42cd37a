// A kind cluster's entries in the user's kubeconfig files, which are chosen as kind chooses them.
import { existsSync, readFileSync, statSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, resolve } from "node:path";
import { apiserverPorts, internalNameOf } from "@lenj/lab";
import type { Lab } from "@lenj/lab/drivers";
import { changeKubeconfig } from "../../drivers/change-kubeconfig.js";
import { hasForeignEntry, mergeKubeconfig, unmergeKubeconfig } from "../../kubeconfig-merge.js";
import type { Log } from "./clusters.js";

/** Parallel jobs share one file. */
const lockWaitMsMax = 15_000;

export const contextOf = (cluster: string): string => `kind-${cluster}`;

function filesOf(explicit: string | undefined): string[] {
  const listed = explicit ? [explicit] : (process.env["KUBECONFIG"] ?? "").split(delimiter).filter((path) => path !== "");
  return (listed.length > 0 ? listed : [`${homedir()}/.kube/config`]).map((path) => resolve(path));
}

/** `isInternal`: for clients in the pods of this or another cluster. */
export function formatClusterKubeconfig({ config: { kind }, paths }: Lab, isInternal: boolean): string {
  const name = kind?.name ?? "";
  const endpoint = isInternal ? `${internalNameOf(name)}:${apiserverPorts.rest}` : kind?.endpoint;
  const text = mergeKubeconfig("", readFileSync(`${paths.state}/kubeconfig`, "utf8"), contextOf(name), true);
  return endpoint === undefined ? text : text.replace(/(?<=^ +server: ).*/m, () => `https://${endpoint}`);
}

/** Writes to the first of the files that exists, or else to the last. */
export function exportKubeconfig(lab: Lab, explicit: string | undefined, isInternal: boolean, log: Log): void {
  const files = filesOf(explicit);
  const file = files.find((path) => statSync(path, { throwIfNoEntry: false })?.isFile()) ?? files.at(-1) ?? "";
  const context = contextOf(lab.config.kind?.name ?? "");
  const edit = (text: string): string => {
    if (hasForeignEntry(text, context)) log(`WARNING: replacing the entries named ${context} in ${file}, which were another cluster's`);
    return mergeKubeconfig(unmergeKubeconfig(text, context, ""), formatClusterKubeconfig(lab, isInternal), context, true);
  };
  if (file !== "/dev/null") changeKubeconfig(file, edit, lockWaitMsMax);
  log(`Set kubectl context to "${context}"`);
}

/** Entries of that name which kind itself wrote belong to a cluster that is still there. */
export function removeKubeconfig(cluster: string, explicit: string | undefined): void {
  const context = contextOf(cluster);
  const edit = (text: string): string =>
    text.includes(context) && !hasForeignEntry(text, context) ? unmergeKubeconfig(text, context, "") : text;
  for (const file of filesOf(explicit))
    if (existsSync(file) && statSync(file).isFile() && readFileSync(file, "utf8").includes(context))
      changeKubeconfig(file, edit, lockWaitMsMax);
}
