// `kubectl` for envtest: the one on the PATH, else the one that an npm package carries.
import { spawnSync } from "node:child_process";
import { homedir } from "node:os";
import { delimiter } from "node:path";
import { fileURLToPath } from "node:url";
import { resolveKubectl } from "@lenj/lab/host/drivers/kubectl-binary";

const ownFolder = fileURLToPath(new URL("../../assets", import.meta.url));
// Whoever put this folder on the PATH would find this very command.
process.env["PATH"] = (process.env["PATH"] ?? "")
  .split(delimiter)
  .filter((folder) => folder.replace(/\/+$/, "") !== ownFolder)
  .join(delimiter);

try {
  const program = await resolveKubectl(`${process.env["XDG_CACHE_HOME"] ?? `${homedir()}/.cache`}/lenj`);
  process.exitCode = spawnSync(program, process.argv.slice(2), { stdio: "inherit" }).status ?? 1;
} catch (error) {
  process.stderr.write(`kubectl: ${(error as Error).message}\n`);
  process.exitCode = 127;
}
