// `lenj examples`: copies the manual's manifests, experiments and clients, for users without a checkout.

import { cpSync, existsSync } from "node:fs";
import { relative } from "node:path";
import { lenjPath } from "@lenj/base/installation";

const source = lenjPath("examples");
/** Directories that the clients' package managers create. */
const generated = new Set(["node_modules", "env", "target"]);

/** Existing files are not overwritten. */
export function copyExamples(directory: string): void {
  if (relative(source, directory) !== "")
    cpSync(source, directory, { recursive: true, force: false, filter: (path) => !generated.has(path.slice(path.lastIndexOf("/") + 1)) });
  process.stdout.write(`The examples are described in ${directory}/README.md. Try: kubectl apply -f ${directory}/deployment.yaml\n`);
}

/** Whether the manual's `examples/deployment.yaml` exists in `directory`. */
export const hasExamples = (directory: string): boolean => existsSync(`${directory}/examples/deployment.yaml`);
