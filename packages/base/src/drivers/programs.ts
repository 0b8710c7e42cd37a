// Where Lenj's programs are: beside this package, in a checkout as in an installed package.
//
// A build ends with a bundle of each program (dist/programs), which starts with a fifth of the work of its compiled files. Whoever compiles a
// single package afterwards gets the compiled files again.

import { accessSync, constants, existsSync, mkdirSync, readdirSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { delimiter } from "node:path";
import { fileURLToPath } from "node:url";

const packages = fileURLToPath(new URL("../../../", import.meta.url));
const bundles = fileURLToPath(new URL("../../../../dist/programs/", import.meta.url));
const stamp = `${bundles}made`;

/** The file to run for a package that is a process: store, apiserver, kubelet, … */
export const programOf = (name: string): string => programFile(`${name}/dist/main.js`);

/** `path`: below the folder of packages. */
export function programFile(path: string): string {
  const bundle = `${bundles}packages/${path}`;
  return existsSync(bundle) && areBundlesCurrent() ? bundle : `${packages}${path}`;
}

/** The same with all that it imports in a few files, though something may have been compiled since. */
export function bundledProgram(path: string): string {
  const bundle = `${bundles}packages/${path}`;
  return existsSync(bundle) ? bundle : `${packages}${path}`;
}

/** What `load` imports, which is the file at `path`: from its bundle where there is one. */
export async function importBundled<Exports>(path: string, load: () => Promise<Exports>): Promise<Exports> {
  const file = programFile(path);
  return isBundle(file) ? (createRequire(import.meta.url)(file) as Exports) : await load();
}

export const isBundle = (file: string): boolean => file.startsWith(bundles);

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

/** The full path of an executable on the PATH or in the sbin directories. */
export function findProgram(name: string): string | undefined {
  const directories = [...(process.env["PATH"] ?? "").split(delimiter), "/usr/sbin", "/sbin"];
  return directories
    .map((directory) => `${directory}/${name}${process.platform === "win32" ? ".exe" : ""}`)
    .find((path) => {
      try {
        accessSync(path, constants.X_OK);
        return true;
      } catch {
        return false;
      }
    });
}
