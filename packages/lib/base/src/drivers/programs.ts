// Finds Lenj's programs. A checkout and an installed package run the same bundles, from dist/programs.
//
// A program is named by its package and its compiled file, as in "lab/dist/bin/supervise.js". In a checkout, the compiled file runs
// instead of the bundle if a package was compiled after the bundles were written.

import { accessSync, constants, existsSync, mkdirSync, readdirSync, readFileSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, delimiter } from "node:path";
import { succeeds } from "../errors.js";
import { lenjPath } from "./installation.js";

/** For a store outside a lab, as its README recommends. */
export const standaloneStoreFlags: readonly string[] = ["--max-semi-space-size=4"];

/** Only a checkout has it. */
const packages = lenjPath("node_modules/@lenj/");
const bundles = lenjPath("dist/programs/");
const stamp = `${bundles}made`;

/** The file to run for a package that is a process: store, apiserver, kubelet, … */
export const programOf = (name: string): string => programFile(`${name}/dist/main.js`);

export const programFile = (path: string): string => (areBundlesCurrent() ? bundledProgram(path) : `${packages}${path}`);

/** The program's bundle, even if it is out of date. */
export function bundledProgram(path: string): string {
  const bundle = `${bundles}${bundleNameOf(path)}.js`;
  return existsSync(bundle) ? bundle : `${packages}${path}`;
}

/** "store/dist/main.js" is "store", and "lab/dist/bin/supervise.js" is "lab-supervise". */
export const bundleNameOf = (path: string): string => `${path.split("/")[0]}-${basename(path, ".js")}`.replace(/-main$/, "");

/** The files of dist/programs that a bundle needs, itself included. */
export function bundleFilesOf(name: string): string[] {
  const needs = JSON.parse(readFileSync(`${bundles}files.json`, "utf8")) as Record<string, string[]>;
  return needs[name] ?? [];
}

/** Runs another program in this process. */
export function becomeProgram(name: string): void {
  const file = bundledProgram(`${name}/dist/main.js`);
  createRequire(file)(file);
}

export const isBundle = (file: string): boolean => file.startsWith(bundles);

export function areBundlesCurrent(): boolean {
  if (!existsSync(packages)) return true;
  const madeMs = changedMs(stamp);
  // The bundler is in scripts.
  const projects = [lenjPath("scripts"), ...readdirSync(packages).map((name) => packages + name)];
  return madeMs > 0 && projects.every((project) => changedMs(`${project}/dist/.tsbuildinfo`) <= madeMs);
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
export function findProgram(name: string, except: readonly string[] = []): string | undefined {
  const directories = [...(process.env["PATH"] ?? "").split(delimiter), "/usr/sbin", "/sbin"];
  return directories
    .map((directory) => `${directory}/${name}${process.platform === "win32" ? ".exe" : ""}`)
    .find((path) => !except.includes(path) && succeeds(() => accessSync(path, constants.X_OK)));
}
