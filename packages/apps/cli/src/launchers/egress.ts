// What `lenj up` says about egress and the host's ports, for a lab of the namespaces backend.
import { coded, pollUntil, SystemClock } from "@lenj/base";
import { formatHostPort, hostName } from "@lenj/lab";
import { observeEgress } from "@lenj/lab/backends";
import { type Lab, probeEgress, readLabPid } from "@lenj/lab/drivers";
import type { Progress } from "../drivers/follow-start.js";

const waitMsMax = 30_000;

/** Why slirp4netns cannot run here, and the fix. */
export function slirpProblem(): string | undefined {
  const { problem } = probeEgress();
  return problem && `${problem.cause}. Fix: ${problem.fix}`;
}

/** Waits until the host helper has brought up what the configuration asks for. */
export async function reportEgress(lab: Lab, say: Progress): Promise<void> {
  const { egress = "off", hasEgress, usesSlirp, allowedHostPorts = [] } = lab.config;
  if (egress !== "off" && !hasEgress) {
    const reason = process.env["LENJ_EGRESS"] === "off" ? "LENJ_EGRESS is off" : slirpProblem();
    say(`egress is off in this start: ${reason ?? "it was off before. `lenj down` and `lenj up` turn it on"}`);
  }
  const pid = readLabPid(lab);
  if (pid === undefined) return;
  const isSettled = (): boolean => readLabPid(lab) === undefined || observeEgress(lab.config, pid) === undefined;
  await pollUntil(isSettled, { clock: new SystemClock(), intervalMs: 25, timeoutMs: waitMsMax });
  if (readLabPid(lab) === undefined) return;
  const problem = observeEgress(lab.config, pid);
  if (problem !== undefined) return say(problem);
  const route = `egress: pods reach the host's networks through ${usesSlirp ? "slirp4netns" : "NAT"} (--no-egress turns this off)`;
  if (hasEgress) say(usesSlirp ? route : coded("egress-through-nat", route));
  if (allowedHostPorts.length > 0) say(`${hostName}: pods reach the host's loopback at ${allowedHostPorts.map(formatHostPort).join(", ")}`);
}
