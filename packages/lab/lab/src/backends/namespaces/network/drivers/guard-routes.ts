// Guards in the machine's own network: addresses of pods and services are unreachable there, so that no packet
// for them ever leaves by one of its interfaces. They carry a protocol number of their own and stay while any lab runs.

import { readdirSync, readFileSync } from "node:fs";
import { attempt } from "@lenj/base";
import { tryRun } from "../../../../host/drivers/run.js";
import { addressPlan } from "../../../../topology/addresses.js";

/** Marks routes as ours (rtnetlink protocol numbers above 127 are free for use). */
const protocol = "187";
/** Behind every real route of the machine to the same addresses. */
const metric = "4278198272";

/** `podRanges`: those of the lab's pods, with a comma between them. */
export async function addGuardRoutes(podRanges: string): Promise<void> {
  // Those of IPv6 are the lab's own, too: they all begin with the same.
  const ipv6 = podRanges.includes(":") ? ["fd00:10::/32"] : [];
  for (const range of [...podRanges.split(",").filter((range) => !range.includes(":")), addressPlan.serviceCIDR, "10.200.0.0/16", ...ipv6])
    await tryRun("ip", ["route", "add", "unreachable", range, "metric", metric, "proto", protocol]);
}

/** Removes the guards unless another lab still runs on this machine. */
export async function removeGuardRoutes(): Promise<void> {
  if (anotherLabRuns()) return;
  for (const family of ["-4", "-6"]) await tryRun("ip", [family, "route", "flush", "proto", protocol, "type", "unreachable"]);
}

function anotherLabRuns(): boolean {
  return readdirSync("/proc").some((entry) => {
    if (!/^\d+$/.test(entry)) return false;
    return attempt(() => readFileSync(`/proc/${entry}/cmdline`, "utf8").includes("lenj-world-")) ?? false;
  });
}
