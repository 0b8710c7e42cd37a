// Starts the helper outside the lab's world, where registries can be reached and the machine's ports are. It ends with the lab.
import { spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { programFile } from "@lenj/base/programs";
import { nodeArgs } from "../../../host/drivers/own-programs.js";
import type { Lab } from "../../../state/drivers/lab-state.js";

export function startMachineHelper({ paths }: Lab): void {
  const log = openSync(`${paths.logs}/images.log`, "a", 0o600);
  const args = [...nodeArgs(["helper"], programFile("lab/dist/bin/host-helper.js")), paths.state];
  spawn(process.execPath, args, { detached: true, stdio: ["ignore", log, log] }).unref();
  closeSync(log);
}
