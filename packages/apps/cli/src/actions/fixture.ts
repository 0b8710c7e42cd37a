// `lenj fixture`: a lab that lasts as long as the pipe from a test process.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { bridgeLabApi, isUp, type Lab, readOwnLab, readStatus, sdkKubeconfigOf } from "@lenj/lab/drivers";

const self = process.argv.slice(1, 2);
const stopSignals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

export async function runFixture(flags: readonly string[]): Promise<void> {
  const running = process.env["LENJ_TEST_STATE"];
  if (running) {
    // This process serves the lab API of a Compose lab.
    if ((await announce(running)).config.containers !== undefined) await untilReleased().then(() => process.stdin.destroy());
    return;
  }
  // In a session of its own, the keeper survives a kill of the test's process group. Its pipe also closes if only this process dies.
  const keeper = spawn(process.execPath, [...self, "fixture", "--detached", "--", ...flags], {
    detached: true,
    windowsHide: true,
    stdio: ["pipe", "inherit", "inherit"],
  });
  void untilReleased().then(() => keeper.stdin.destroy());
  const [code] = (await once(keeper, "exit")) as [number | null];
  process.exitCode = code ?? 1;
  process.stdin.destroy();
}

export async function keepFixture(flags: readonly string[]): Promise<void> {
  // The reader may be dead, and the lab must still be removed.
  for (const stream of [process.stdout, process.stderr]) stream.removeAllListeners("error").on("error", () => {});
  const released = untilReleased();
  const state = mkdtempSync(join(tmpdir(), "lenj-fixture-"));
  try {
    await lenj(["--state", state, "up", ...flags], ".");
    await announce(state);
    await released;
  } finally {
    process.stdin.destroy();
    await lenj(["--state", state, "down", "--purge"], tmpdir());
    if (existsSync(state)) rmdirSync(state);
  }
}

function untilReleased(): Promise<unknown> {
  return new Promise((resolve) => {
    for (const event of ["data", "end", "error"]) process.stdin.on(event, resolve);
    for (const signal of stopSignals) process.on(signal, resolve);
  });
}

async function announce(state: string): Promise<Lab> {
  const lab = readOwnLab(state);
  const isCompose = lab.config.containers !== undefined;
  const labApi = isCompose ? await bridgeLabApi(lab) : lab.config.ports.labApi;
  if (labApi === undefined) throw new Error("This lab does not serve the lab API to tests. Restart it with `lenj down` and `lenj up`.");
  const isRunning = isCompose ? (await readStatus(lab)).processes.some((one) => one.state === "running") : await isUp(lab);
  if (!isRunning) throw new Error(`The lab in ${state} is not running. Start it with \`lenj up\`, or unset LENJ_TEST_STATE.`);
  process.stdout.write(
    `${JSON.stringify({ state: lab.paths.state, kubeconfig: sdkKubeconfigOf(lab.config, lab.paths), labApi: `127.0.0.1:${labApi}` })}\n`,
  );
  return lab;
}

function lenj(args: readonly string[], cwd: string): Promise<void> {
  return new Promise((resolve, reject) => {
    execFile(process.execPath, [...self, ...args], { cwd, windowsHide: true }, (error, _, stderr) =>
      error === null ? resolve() : reject(new Error(stderr.replace(/^lenj: /, "").trim() || error.message)),
    );
  });
}
