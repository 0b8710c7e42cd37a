// `kubectl` for envtest: the one on the PATH, else the one that an npm package carries.

import { spawnSync } from "node:child_process";
import { homedir } from "node:os";
import { delimiter, resolve } from "node:path";
import { lenjPath } from "@lenj/base/installation";
import { resolveKubectl } from "@lenj/lab/drivers";

const ownFolder = resolve(lenjPath("dist/envtest"));
// Whoever put this folder on the PATH would find this very command.
process.env["PATH"] = (process.env["PATH"] ?? "")
  .split(delimiter)
  .filter((folder) => folder.replace(/\/+$/, "") !== ownFolder)
  .join(delimiter);

resolveKubectl(`${process.env["XDG_CACHE_HOME"] ?? `${homedir()}/.cache`}/lenj`).then(
  (program) => (process.exitCode = spawnSync(program, process.argv.slice(2), { stdio: "inherit" }).status ?? 1),
  (error: Error) => {
    process.stderr.write(`kubectl: ${error.message}\n`);
    process.exitCode = 127;
  },
);
