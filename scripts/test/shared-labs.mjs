// The labs that the end-to-end tests of each worker share (packages/test/e2e/src/lab.ts).
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { root } from "../workspaces.mjs";

const downMsMax = 120_000;

/** Does nothing if the worker has none. */
export async function stopSharedLab(env, worker) {
  const state = `${env.LENJ_E2E_STATE}/lab-${worker}`;
  if (env.LENJ_E2E_STATE === undefined || !existsSync(state)) return;
  const args = [`${root}dist/programs/cli.js`, "--state", state, "down", "--purge"];
  const [, signal] = await once(spawn(process.execPath, args, { env, stdio: "ignore", timeout: downMsMax, killSignal: "SIGKILL" }), "exit");
  if (signal !== null) process.stderr.write(`[test] \`lenj down\` did not finish for ${state}\n`);
}
