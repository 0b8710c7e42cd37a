// What a benchmark runs: Lenj's bundles, the tools of the host, and the load generators.
import { execFile, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { lenjPath } from "@lenj/base/installation";
import { findProgram, standaloneStoreFlags } from "@lenj/base/programs";

/** The bundle that labs and installations run, which `npm run bench` has built. */
export function ownProgram(name: string): string {
  const path = lenjPath(`dist/programs/${name}.js`);
  if (!existsSync(path)) throw new Error(`${path} does not exist: run npm run build`);
  return path;
}

/** What Node.js is given to run a store, as the store's README recommends. */
export const storeArgs = (): string[] => [...standaloneStoreFlags, ownProgram("store")];

/** Takes the Debian package of each program, by the program's name or path. Throws if one is missing. */
export function requirePrograms(debianPackages: Readonly<Record<string, string>>): void {
  for (const [program, debianPackage] of Object.entries(debianPackages))
    if (program.includes("/") ? !existsSync(program) : findProgram(program) === undefined)
      throw new Error(`${program} is not installed (Debian package ${debianPackage})`);
}

export function etcdVersion(etcd: string): string | undefined {
  return /^etcd Version: (.*)$/m.exec(spawnSync(etcd, ["--version"], { encoding: "utf8" }).stdout)?.[1];
}

/** Compiles a directory of generators/ to the file `binary`, and returns that path. */
export async function buildGenerator(name: "client-go" | "etcd-client", binary: string): Promise<string> {
  requirePrograms({ go: "golang-go" });
  const cwd = fileURLToPath(new URL(`../generators/${name}`, import.meta.url));
  await promisify(execFile)("go", ["build", "-buildvcs=false", "-o", binary, "."], { cwd });
  return binary;
}
