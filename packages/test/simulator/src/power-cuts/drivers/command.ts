// `npm run test:durability:store -- [--cuts 100] [--seed 1] [--no-fsync]`: logs each cut, and prints the figures as JSON.
// `--no-fsync` plants a bug in the members, to show that the check can fail.
import { spawnSync } from "node:child_process";
import { parseArgs } from "node:util";
import { lenjPath } from "@lenj/base/installation";
import { PowerCuts } from "./power-cuts.js";

const withoutFsync = `import { createRequire } from "node:module";
const { prototype } = createRequire(${JSON.stringify(lenjPath("package.json"))})("classic-level/chained-batch.js").ChainedBatch;
const write = prototype._write;
prototype._write = function () { return write.call(this, { sync: false }); };`;

const options = {
  cuts: { type: "string", default: "100" },
  seed: { type: "string", default: "1" },
  "no-fsync": { type: "boolean", default: false },
  unshared: { type: "boolean", default: false },
} as const;

/** Resolves with the exit status. */
export async function runCommand(): Promise<number> {
  const { values } = parseArgs({ options });
  if (!values.unshared) {
    // The mounts and the members end with these namespaces, also if this process is killed.
    const user = process.getuid?.() === 0 ? [] : ["--map-root-user"];
    const unshare = ["unshare", ...user, "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];
    return spawnSync("setpriv", ["--pdeathsig", "KILL", ...unshare, ...process.argv, "--unshared"], { stdio: "inherit" }).status ?? 1;
  }
  if (values["no-fsync"]) process.env["NODE_OPTIONS"] = `--import=data:text/javascript,${encodeURIComponent(withoutFsync)}`;
  const figures = await PowerCuts.run(Number(values.cuts), Number(values.seed), (line) => process.stderr.write(`${line}\n`));
  process.stdout.write(`${JSON.stringify(figures, null, 2)}\n`);
  return figures.failure === undefined ? 0 : 1;
}
