// Keeps slirp4netns running, which turns the lab's outbound packets into sockets of the host.
//
// Owns:  the slirp4netns process, and with it the tap device and the default route of the bridge's namespace.
// S1. It exits when this process does, however that ends: the kernel then closes its exit pipe.
// S2. It gives no access to the host's loopback, and its DNS forwarder is off.
import { spawn } from "node:child_process";
import { closeSync, openSync, writeSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { findProgram } from "@lenj/base/programs";
import { type Lab, readLabPid } from "../../../../state/drivers/lab-state.js";
import { outsideDevice, slirpLink } from "../outside.js";
import { routeOutside } from "./outside.js";

const restartMs = { min: 250, max: 30_000 } as const;

/** Resolves when the lab has ended. */
export async function keepSlirp(lab: Lab): Promise<void> {
  const log = openSync(`${lab.paths.logs}/egress.log`, "a");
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
  const options = [`--cidr=${slirpLink.range}`, "--disable-host-loopback", "--disable-dns", "--enable-seccomp"];
  const args = [...options, "--exit-fd=3", "--ready-fd=4", String(pid), outsideDevice];
  const child = spawn(findProgram("slirp4netns") ?? "slirp4netns", args, { cwd: "/", stdio: ["ignore", log, log, "pipe", "pipe"] });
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
