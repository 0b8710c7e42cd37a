// Starts the process of server.ts, unless it is running.
import { spawn } from "node:child_process";
import { setTimeout } from "node:timers/promises";
import { programFile } from "@lenj/base/programs";
import type { Lab } from "../../../state/drivers/lab-state.js";

const pollMs = 20;

export async function startComposeServer({ paths }: Lab, isListening: () => Promise<boolean>): Promise<void> {
  if (await isListening()) return;
  const args = [programFile("lab/dist/deploy.js"), "serve", `--state=${paths.state}`];
  const child = spawn(process.execPath, args, { stdio: "ignore", detached: true });
  let hasExited = false;
  const onExit = (): void => {
    hasExited = true;
  };
  child.once("error", onExit).once("exit", onExit).unref();
  // It also exits if another client's server was faster.
  for (let isLast = false; !(await isListening()); isLast = hasExited) {
    if (isLast) throw new Error(`Cannot start the API server of the Compose lab. To see why, run: node ${args.join(" ")}`);
    await setTimeout(pollMs);
  }
}
