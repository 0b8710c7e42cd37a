// `lenj examples`: the manifests, experiments and clients that the manual speaks of, where no checkout is.
import { cpSync, existsSync } from "node:fs";
import { relative } from "node:path";
import { fileURLToPath } from "node:url";

const source = fileURLToPath(new URL("../../../../examples", import.meta.url));
/** What the clients' own tools make beside them. */
const made = new Set(["node_modules", "env"]);

/** Copies them; a file that is there already stays as it is. */
export function copyExamples(folder: string): void {
  if (relative(source, folder) !== "")
    cpSync(source, folder, { recursive: true, force: false, filter: (path) => !made.has(path.slice(path.lastIndexOf("/") + 1)) });
  process.stdout.write(`${folder}/README.md says what each is for: kubectl apply -f ${folder}/deployment.yaml\n`);
}

/** Whether the manual's `examples/deployment.yaml` is there, seen from `folder`. */
export const hasExamples = (folder: string): boolean => existsSync(`${folder}/examples/deployment.yaml`);
