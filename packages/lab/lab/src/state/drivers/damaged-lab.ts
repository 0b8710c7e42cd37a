// A lab whose lab.json is damaged or missing. Without a copy, its other files show the settings that its data depends on.

import { existsSync } from "node:fs";
import { coded } from "@lenj/base";
import { quoteIfNeeded } from "../../text/shell.js";
import type { LabConfig, LabPaths } from "../../topology/config.js";
import { knownIdOf } from "./known-labs.js";
import { hasStoreData, labFileCopy, namesIn } from "./state-directory.js";

export class DamagedLabError extends Error {
  override readonly name = "DamagedLabError";

  constructor(
    /** Enough to stop the lab, to purge it, or to start it with default options. */
    readonly lab: { readonly config: LabConfig; readonly paths: LabPaths },
    problem: string,
  ) {
    const { state } = lab.paths;
    const repair = lab.config.isGuessed
      ? "restore the file from a backup, or write this line to it and run `lenj up` with the lab's options again, including --egress if it " +
        `had egress:\n${JSON.stringify(lab.config)}`
      : "restore Lenj's copy of the file, and change settings only with the options of `lenj up`:\n" +
        `cp ${quoteIfNeeded(`${state}/${labFileCopy}`)} ${quoteIfNeeded(`${state}/lab.json`)}`;
    super(
      coded(
        "lab-file-damaged",
        `${state}/lab.json ${problem}. To keep the lab's data, ${repair}\nTo delete the lab, run \`lenj down --purge\`.`,
      ),
    );
  }
}

/** Whether a lab has started here. A user's own lab.json has no such files beside it. */
export const hasLabFiles = (state: string): boolean => hasStoreData(state) || existsSync(`${state}/kubeconfigs/admin-inside`);

/** Throws Error for a Compose lab whose ID, which names its volumes, is unknown. */
export function guessConfig(pathID: string, { state, hosts, pki, kubeconfigs }: LabPaths): LabConfig {
  const isCompose = existsSync(`${hosts}/docker-compose.yml`);
  const id = isCompose ? knownIdOf(state) : pathID;
  if (id === undefined)
    throw new Error(`${state}/lab.json is damaged. Restore it, or delete the directory and its project (see \`docker compose ls --all\`).`);
  const count = (pattern: RegExp, directory: string): number => namesIn(directory).filter((name) => pattern.test(name)).length;
  return {
    id,
    isGuessed: true,
    ...(existsSync(`${kubeconfigs}/admin`) && { backend: "process" }),
    ...(isCompose && { containers: true }),
    // Only an isolated node has a /var of its own.
    ...(namesIn(hosts).some((host) => existsSync(`${hosts}/${host}/system/root/var/tmp`)) && { isolateNodes: true }),
    nodes: count(/^node-\d+$/, kubeconfigs) || 1,
    storeReplicas: count(/^store-\d+\.crt$/, `${pki}/etcd`) || count(/^store-\d+$/, hosts) || 1,
    containerRuntime: existsSync(`${hosts}/node-1/containerd.toml`) ? "containerd" : "embedded",
    ports: { apiserver: 6443, grpc: 0, stores: [] },
  };
}
