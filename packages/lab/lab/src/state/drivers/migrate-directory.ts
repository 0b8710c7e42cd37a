// Migrates the state directory of a stopped lab that an earlier release wrote. No other code knows the names of that time.
import { existsSync } from "node:fs";
import { renameDurably } from "@lenj/base/durable";
import type { LabPaths } from "../../topology/config.js";
import { namesIn, removeOwnTree } from "./state-directory.js";

export function migrateStateDirectory({ state, logs, pki, kubeconfigs }: LabPaths): void {
  for (const ending of ["log", "log.1"])
    if (existsSync(`${logs}/pretend-nodes.${ending}`)) renameDurably(`${logs}/pretend-nodes.${ending}`, `${logs}/fake-nodes.${ending}`);
  for (const file of [`${pki}/pretend-nodes.crt`, `${pki}/pretend-nodes.key`, `${kubeconfigs}/pretend-nodes`]) removeOwnTree(file);
  // An unfinished snapshot was NAME.growing, and began with the store's file. The name alone proves nothing.
  for (const name of namesIn(`${state}/snapshots`).filter((one) => one.endsWith(".growing"))) {
    const entries = namesIn(`${state}/snapshots/${name}`);
    if (entries.length > 0 && entries.every((entry) => /^(store\.db(\.part)?|hosts)$/.test(entry)))
      removeOwnTree(`${state}/snapshots/${name}`);
  }
}
