// The binaries of upstream.e2e.test.ts. They stay off the PATH, where other tests expect the host's etcd and no kube-apiserver.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { root } from "../workspaces.mjs";

const prefix = `${root}node_modules/.cache/lenj/upstream`;
const condaPackages = ["kubernetes-server=1.34.3", "etcd=3.4.16"];

/** Installs what docs/how-to/configure.md names, if micromamba is installed. */
export function provideUpstream() {
  const install = ["create", "--yes", "--quiet", "--prefix", prefix, "--override-channels", "--channel", "conda-forge", ...condaPackages];
  if (!existsSync(`${prefix}/bin/kube-apiserver`)) spawnSync("micromamba", install, { stdio: ["ignore", "ignore", "inherit"] });
}
