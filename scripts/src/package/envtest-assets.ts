// Writes dist/envtest, the directory that `lenj envtest path` prints: etcd, kube-apiserver and kubectl under the names that envtest runs.
import { mkdirSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { bundleNameOf } from "@lenj/base/programs";
import { root } from "../checkout.js";
import { envtestPrograms } from "./programs.js";

export function writeEnvtestAssets(): void {
  mkdirSync(`${root}dist/envtest`, { recursive: true });
  for (const program of envtestPrograms) {
    const [file, bundle] = [`${root}dist/envtest/${basename(program, ".js")}`, `../programs/${bundleNameOf(program)}.js`];
    writeFileSync(file, `#!/bin/sh\nexec node "$(dirname "$(readlink -f "$0")")/${bundle}" "$@"\n`, { mode: 0o755 });
    writeFileSync(`${file}.cmd`, `@node "%~dp0${bundle}" %*\r\n`, { mode: 0o755 });
  }
}
