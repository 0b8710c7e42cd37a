// Where the programs of the cluster's processes are: beside this package, in a checkout as in an installed package.
//
// A build ends with a bundle of each program (dist/programs), which starts with half the work of its compiled files. Whoever compiles a
// single package afterwards gets the compiled files again.
import { existsSync, mkdirSync, readdirSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { nodeFlagsOf, type ProgramKind } from "../core/node-flags.js";

const packages = fileURLToPath(new URL("../../../", import.meta.url));
const bundles = fileURLToPath(new URL("../../../../dist/programs/", import.meta.url));
const stamp = `${bundles}made`;

/** The file to run for a kind of process: store, apiserver, kubelet, … */
export function ownProgram(kind: string): string {
  if (kind === "pretend-nodes") return programFile("kubelet/dist/drivers/pretend/main.js");
  if (kind === "balancer") return programFile("lab/dist/balance.js");
  return programFile(`${kind}/dist/main.js`);
}

/** `path`: below the folder of packages. */
export function programFile(path: string): string {
  const bundle = `${bundles}packages/${path}`;
  return existsSync(bundle) && areBundlesCurrent() ? bundle : `${packages}${path}`;
}

/** What Node.js is given to run `file`, in which these components are. */
export function nodeArgs(kinds: readonly ProgramKind[], file: string): string[] {
  return [...nodeFlagsOf(kinds, !file.startsWith(bundles)), file];
}

/** The same with all that it imports in a few files, though something may have been compiled since. */
export function bundledProgram(path: string): string {
  const bundle = `${bundles}packages/${path}`;
  return existsSync(bundle) ? bundle : `${packages}${path}`;
}

/** They hold everything that is compiled. */
export function areBundlesCurrent(): boolean {
  const madeMs = changedMs(stamp);
  return madeMs > 0 && readdirSync(packages).every((name) => changedMs(`${packages}${name}/dist/.tsbuildinfo`) <= madeMs);
}

/** `begun`: what was compiled since is not in them. */
export function onBundled(begun: Date): void {
  mkdirSync(bundles, { recursive: true });
  writeFileSync(stamp, "");
  utimesSync(stamp, begun, begun);
}

/** 0 for what is not there. */
function changedMs(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}
