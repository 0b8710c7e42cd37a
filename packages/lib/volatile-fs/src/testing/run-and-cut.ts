// Runs a shell script in a volatile volume, cuts its power, and prints the loss: `run-and-cut.js DIRECTORY SCRIPT SEED [MODE]`.
// The script runs in its own PID namespace, like a node. Start this in a mount namespace of its own.
import { spawn } from "node:child_process";
import { once } from "node:events";
import type { LossMode } from "../core/disk-cache.js";
import { VolumeServer } from "../index.js";

const [directory = "", script = "", seed, mode] = process.argv.slice(2);
const volume = await new VolumeServer().open(directory);
await volume.mount(directory, []);
const shell = ["sh", "-ec", `cd "$0"; umask 022; ${script}`, directory];
[process.exitCode] = await once(spawn("unshare", ["--pid", "--fork", "--mount-proc", ...shell], { stdio: ["ignore", 2, 2] }), "exit");
process.stdout.write(`${JSON.stringify(await volume.cut(Number(seed), mode as LossMode | undefined))}\n`);
