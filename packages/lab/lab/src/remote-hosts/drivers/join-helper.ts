// Starts the helper that other machines' nodes come in by. It lives outside the lab's world and ends with it.
import { spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { programFile } from "@lenj/base/programs";
import { nodeArgs } from "../../host/drivers/own-programs.js";
import type { Lab } from "../../state/drivers/lab-state.js";

/** Resolves when it listens. Rejects with its words when it cannot. */
export async function startJoinHelper({ paths }: Lab): Promise<void> {
  const log = openSync(`${paths.logs}/machines.log`, "a", 0o600);
  const program = programFile("lab/dist/bin/remote-hosts.js");
  const args = [...nodeArgs(["helper"], program), paths.state];
  const child = spawn(process.execPath, args, { detached: true, stdio: ["ignore", log, log, "ipc"] });
  closeSync(log);
  try {
    await new Promise<void>((resolve, reject) => {
      child.once("message", ({ error }: { readonly error?: string }) => (error === undefined ? resolve() : reject(new Error(error))));
      child.once("exit", (code) =>
        reject(new Error(`the helper for remote hosts exited with code ${code}: see ${paths.logs}/machines.log`)),
      );
    });
  } finally {
    child.unref();
  }
}
