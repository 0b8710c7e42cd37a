// Starts the process of server.ts, unless it is running.
import { spawn } from "node:child_process";
import { pollUntil, SystemClock } from "@lenj/base";
import { programFile } from "@lenj/base/programs";
import type { Lab } from "../../../state/drivers/lab-state.js";

export async function startComposeServer({ paths }: Lab, isListening: () => Promise<boolean>): Promise<void> {
  if (await isListening()) return;
  const args = [programFile("lab/dist/deploy.js"), "serve", `--state=${paths.state}`];
  const child = spawn(process.execPath, args, { stdio: "ignore", detached: true });
  child.on("error", () => {}).unref(); // `exitCode` reports it.
  const isSettled = async (): Promise<boolean> => (child.exitCode ?? child.signalCode) !== null || (await isListening());
  await pollUntil(isSettled, { clock: new SystemClock(), intervalMs: 20 });
  // It also exits if another client's server was faster.
  if (!(await isListening())) throw new Error(`Cannot start the API server of the Compose lab. To see why, run: node ${args.join(" ")}`);
}
