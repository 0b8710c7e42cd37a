// Cuts between containers and bad links, as rules of nft in a container's own network. Pure.

import type { LinkQuality } from "@lenj/faults";
import type { LabStatus } from "../../api/control.js";
import { lossMatch, planShaping } from "../faults/network/link-plan.js";
import { type Container, type Cut, nameOf, runOf } from "./status.js";

/** What is wrong with a lab's network on purpose. */
export interface NetworkFaults {
  readonly cuts: readonly Cut[];
  readonly links: LabStatus["links"];
}

export interface AppliedFaults extends NetworkFaults {
  /** By host: the run of its container that has the rules. */
  readonly runs?: Readonly<Record<string, string | undefined>>;
}

export const hostsOf = ({ cuts, links }: NetworkFaults): string[] => [...cuts.map(([host]) => host), ...links.map(({ host }) => host)];

export const runsOf = (containers: readonly Container[]): Record<string, string | undefined> =>
  Object.fromEntries(containers.map((container) => [nameOf(container), runOf(container)]));

/** A container gets a new network at each start, without the rules of its last one. */
export function faultsInEffect({ cuts, links, runs = {} }: AppliedFaults, containers: readonly Container[]): NetworkFaults {
  const current = runsOf(containers);
  const hasRules = (host: string): boolean => runs[host] !== undefined && runs[host] === current[host];
  return { cuts: cuts.filter(([host]) => hasRules(host)), links: links.filter(({ host }) => hasRules(host)) };
}

/** Stands for all other hosts. */
export const everybody = "all others";
const table = "inet lenj_faults";
/** So much may come at once on a narrow link. */
const burstBytes = 65_536;

/**
 * The whole table of `host`. A node also passes on what its pods say. `addressOf` is undefined for hosts that are gone, which nobody hears
 * anyway.
 */
export function networkRules(host: string, { cuts, links }: NetworkFaults, addressOf: (name: string) => string | undefined): string {
  const link = links.find((one) => one.host === host);
  const rules = [
    ...cuts.filter(([a]) => a === host).flatMap((cut) => cutRules(cut, addressOf)),
    ...(link === undefined ? [] : linkRules(link)),
  ];
  const chains = Object.entries({ heard: "input", said: "output", passed: "forward", arrives: "prerouting", leaves: "postrouting" }).map(
    ([chain, hook]) => `add chain ${table} ${chain} { type filter hook ${hook} priority -300; }`,
  );
  const anew = rules.length === 0 ? [] : [`add table ${table}`, ...chains, ...rules.map((rule) => `add rule ${table} ${rule}`)];
  // Deleting the table's hooks would drop the packets that faults on pods are holding.
  return [`add table ${table}`, `flush table ${table}`, ...anew].join("; ");
}

/** Prints the table, so that `parseCounters` can read it. */
export const listRules = `add table ${table}; list table ${table}`;

function cutRules([, other, oneWay]: Cut, addressOf: (name: string) => string | undefined): string[] {
  const address = other === everybody ? undefined : addressOf(other);
  if (other !== everybody && address === undefined) return [];
  const [from, to] = address === undefined ? ['iifname != "lo"', 'oifname != "lo"'] : [`ip saddr ${address}`, `ip daddr ${address}`];
  const matches = [`said ${to}`, `passed ${to}`, ...(oneWay === undefined ? [`heard ${from}`, `passed ${from}`] : [])];
  return matches.map((match) => `${match} counter drop comment "to ${other}"`);
}

function linkRules({ lossPercent, rateBits }: LinkQuality): string[] {
  const bad = [
    'counter comment "carried"',
    ...(lossPercent === undefined ? [] : [`${lossMatch(lossPercent)} counter drop comment "lost"`]),
    ...(rateBits === undefined
      ? []
      : [`limit rate over ${Math.ceil(rateBits / 8)} bytes/second burst ${burstBytes} bytes counter drop comment "limited"`]),
  ];
  return bad.flatMap((rule) => [`arrives iifname "eth0" ${rule}`, `leaves oifname "eth0" ${rule}`]);
}

/** Only what leaves a host can be held up in its own network: it waits for both ways, so that answers take as long as on a slow link. */
export function leavingDelayMs(host: string, { links }: NetworkFaults): number {
  return 2 * (links.find((link) => link.host === host)?.delayMs ?? 0);
}

/** Arguments of `tc` in the host's own network. */
export function delayArguments(host: string, faults: NetworkFaults): string[] {
  const delayMs = leavingDelayMs(host, faults);
  const slow = delayMs === 0 ? undefined : planShaping("eth0", { delayMs });
  return slow ?? ["qdisc", "replace", "dev", "eth0", "root", "noqueue"];
}

/** What is left after `lenj heal [a] [b]`. */
export function healed(cuts: readonly Cut[], host: string | undefined, other: string | undefined): Cut[] {
  if (host === undefined) return [];
  return cuts.filter(
    ([a, b]) => !(other === undefined ? a === host || b === host : (a === host && b === other) || (a === other && b === host)),
  );
}
