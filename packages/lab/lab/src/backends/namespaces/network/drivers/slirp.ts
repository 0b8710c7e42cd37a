// Keeps slirp4netns running, which turns the lab's outbound packets into sockets of the host.
//
// Owns:  the slirp4netns process, and with it the tap device and the default route of the bridge's namespace.
// S1. It exits when this process does, however that ends: the kernel then closes its exit pipe.
// S2. It gives no access to the host's loopback. Its DNS forwarder is behind an unreachable route (formatHostRoutes), and is also
//     turned off where the version allows that.
import { spawn, spawnSync } from "node:child_process";
import { closeSync, openSync, writeSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { findProgram } from "@lenj/base/programs";
import { systemPath } from "../../../../host/drivers/run.js";
import { isRoot } from "../../../../host/drivers/user-namespace.js";
import { type Lab, readLabPid } from "../../../../state/drivers/lab-state.js";
import { outsideDevice, slirpLink } from "../outside.js";
import { routeOutside } from "./outside.js";

const restartMs = { min: 250, max: 30_000 } as const;
const probeMsMax = 10_000;

const slirpProgram = (): string => findProgram("slirp4netns") ?? "slirp4netns";

/** --disable-dns is new in 1.1.0. With --version, slirp4netns only parses its options. */
function slirpOptions(): string[] {
  const hasDisableDNS = spawnSync(slirpProgram(), ["--disable-dns", "--version"], { timeout: probeMsMax }).status === 0;
  return [`--cidr=${slirpLink.range}`, "--disable-host-loopback", "--enable-seccomp", ...(hasDisableDNS ? ["--disable-dns"] : [])];
}

/** Its exit pipe is closed from the start, so slirp4netns exits as soon as it is ready. */
const probeScript = `unshare $1 --net sh -c 'echo $$; exec sleep ${probeMsMax / 1_000}' 2>&- 3>&- | {
  read -r pid || exit 0
  shift
  : | "$@" --exit-fd=0 --ready-fd=3 "$pid" ${outsideDevice} > /dev/null
  code=$?; kill "$pid"; exit $code
}`;

/** Runs slirp4netns for a temporary namespace, as a lab does. Returns why it failed; undefined also if no namespace can be created. */
export function probeSlirp(): string | undefined {
  const args = ["-c", probeScript, "lenj-probe", isRoot() ? "" : "--map-root-user", slirpProgram(), ...slirpOptions()];
  const { status, stderr } = spawnSync("sh", args, {
    encoding: "utf8",
    env: { ...process.env, PATH: systemPath() },
    stdio: ["ignore", "ignore", "pipe", "pipe"],
    timeout: probeMsMax,
  });
  if (status === 0) return undefined;
  return stderr?.split("\n").find((line) => /^(?!WARNING)./.test(line)) ?? (status === null ? "it does not start" : `exit code ${status}`);
}

/** Resolves when the lab has ended. */
export async function keepSlirp(lab: Lab): Promise<void> {
  const log = openSync(`${lab.paths.logs}/egress.log`, "a", 0o600);
  let waitMs: number = restartMs.min;
  for (let pid = readLabPid(lab); pid !== undefined; pid = readLabPid(lab)) {
    const startedMs = performance.now();
    const reason = await runSlirp(lab, pid, log);
    writeSync(log, `${new Date().toISOString()} slirp4netns stopped: ${reason}\n`);
    waitMs = performance.now() - startedMs > restartMs.max ? restartMs.min : Math.min(2 * waitMs, restartMs.max);
    await setTimeout(waitMs);
  }
  closeSync(log);
}

/** Resolves with the reason why it ended. */
function runSlirp(lab: Lab, pid: number, log: number): Promise<string> {
  const args = [...slirpOptions(), "--exit-fd=3", "--ready-fd=4", String(pid), outsideDevice];
  const child = spawn(slirpProgram(), args, { cwd: "/", stdio: ["ignore", log, log, "pipe", "pipe"] });
  let failure: string | undefined;
  child.stdio[4]?.once("data", () => {
    // A single address, so that the gateway is a next hop but no destination.
    routeOutside(lab, `${slirpLink.address}/32`, slirpLink.gateway).catch((error: Error) => {
      failure = error.message;
      child.kill("SIGKILL");
    });
  });
  return new Promise((resolve) => {
    child.once("error", (error) => resolve(error.message));
    child.once("exit", (code, signal) => resolve(failure ?? signal ?? `exit code ${code}`));
  });
}

/** For the namespace of the host's own programs, which may reach whatever the host does. S1 holds for it too. */
export function startClientSlirp(pid: number): Promise<void> {
  const args = [...slirpOptions(), "--configure", "--mtu=65520", "--exit-fd=3", "--ready-fd=4", String(pid), outsideDevice];
  const child = spawn(slirpProgram(), args, { cwd: "/", stdio: ["ignore", "ignore", "ignore", "pipe", "pipe"], detached: true });
  return new Promise((resolve, reject) => {
    child.stdio[4]?.once("data", () => resolve());
    child.once("error", reject).once("exit", (code) => reject(new Error(`slirp4netns exited with ${code}`)));
  });
}
