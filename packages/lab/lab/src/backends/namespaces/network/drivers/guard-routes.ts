// Guards in the machine's own network: addresses of pods and services are unreachable there, so that no packet
// for them ever leaves by one of its interfaces. They carry a protocol number of their own and stay while any lab runs.

import { readdirSync, readFileSync } from "node:fs";
import { attempt, labRanges } from "@lenj/base";
import { tryRun } from "../../../../host/drivers/run.js";
import { addressPlan } from "../../../../topology/addresses.js";
import type { LabConfig } from "../../../../topology/config.js";
import { rangesOf } from "../../../../topology/ranges.js";

/** Marks routes as ours (rtnetlink protocol numbers above 127 are free for use). */
const protocol = "187";
/** Behind every real route of the machine to the same addresses. */
const metric = "4278198272";

/** A range that the user chose may be in use on the host's networks, so it gets no guard. */
export async function addGuardRoutes(config: LabConfig): Promise<void> {
  const { podSubnet, serviceSubnet, ...defaults } = config;
  const { pods, services } = rangesOf(defaults);
  const hosts = [labRanges.hosts, ...(config.hasIPv6 === true ? [addressPlan.rangeIPv6] : [])];
  for (const range of [...hosts, ...(podSubnet ? [] : pods), ...(serviceSubnet ? [] : services)])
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
