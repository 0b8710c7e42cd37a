// Finds the binaries of `lenj up --upstream`, and asks each for its version.
import { execFile } from "node:child_process";
import { existsSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import { findProgram } from "@lenj/base/programs";
import type { Upstream } from "@lenj/lab";

const kubernetesBinaries = {
  apiserver: "kube-apiserver",
  "controller-manager": "kube-controller-manager",
  scheduler: "kube-scheduler",
  kubelet: "kubelet",
  proxy: "kube-proxy",
};
const versionTimeoutMs = 60_000;

/** Without an etcd in the directory, a lab keeps that of its `last` start, whatever the PATH is now. Throws Error with what to change. */
export async function findUpstream(directory: string, last?: Upstream): Promise<Upstream> {
  const refuse = (problem: string): Error => new Error(`Cannot use --upstream ${directory}: ${problem}.`);
  if (statSync(directory, { throwIfNoEntry: false })?.isDirectory() !== true) throw refuse("it is not a directory");
  const missing = Object.values(kubernetesBinaries).filter((name) => !existsSync(join(directory, name)));
  if (missing.length > 0)
    throw refuse(`it has no ${missing.join(", ")}. Name the directory bin of conda-forge's kubernetes-server, or of a server release`);
  const etcd = [join(directory, "etcd"), last?.binaries["store"], findProgram("etcd")].find((path) => path && existsSync(path));
  if (etcd === undefined) throw refuse("neither it nor the PATH has etcd. Install the package etcd or etcd-server");

  const versionOf = (path: string, pattern: RegExp): Promise<string> =>
    new Promise((resolve, reject) => {
      execFile(path, ["--version"], { timeout: versionTimeoutMs }, (error, stdout) => {
        const version = pattern.exec(stdout)?.[1];
        if (version !== undefined) resolve(version);
        else reject(refuse(`${path} --version ${error === null ? "prints no version" : `fails (${error.code ?? error.signal})`}`));
      });
    });
  const names = Object.values(kubernetesBinaries);
  const [etcdVersion, version = "", ...others] = await Promise.all([
    versionOf(etcd, /^etcd Version: (\d+\.\d+\.\d+)/),
    ...names.map((name) => versionOf(join(directory, name), /^Kubernetes v(\d+\.\d+\.\d+)/)),
  ]);
  const minorOf = (text: string): string => text.replace(/\.\d+$/, "");
  const mismatched = others.flatMap((other, at) => (minorOf(other) === minorOf(version) ? [] : `${names[at + 1]} is ${other}`));
  if (mismatched.length > 0) throw refuse(`${names[0]} is ${version}, but ${mismatched.join(" and ")}. All must have one minor version`);
  if (/^([012]\.|3\.[0-3]\.)/.test(etcdVersion)) throw refuse(`${etcd} is ${etcdVersion}, must be 3.4 or later`);

  // An isolated node sees only the file itself, so a link would lead nowhere.
  const paths = Object.entries(kubernetesBinaries).map(([kind, name]) => [kind, realpathSync(join(directory, name))] as const);
  return { directory, version, etcdVersion, binaries: { store: etcd, ...Object.fromEntries(paths) } };
}
