// The link by which a lab reaches what its host reaches, and how to see that it works. Pure.

import { addressIn } from "@lenj/base";
import { addressPlan } from "../../../topology/addresses.js";
import type { LabConfig } from "../../../topology/config.js";
import { forwarderAddress, type HostRelay, hostAddress, hostRelaysOf } from "../../../topology/host-access.js";
import { rangesOf } from "../../../topology/ranges.js";

/** The name of the lab's end. */
export const outsideDevice = "outside";

const egressAt = (offset: number): string => addressIn(addressPlan.egressRange, offset);

/** slirp4netns takes .2 for the gateway and .3 for its DNS forwarder. */
export const slirpLink = { range: `${egressAt(0)}/24`, gateway: egressAt(2), address: egressAt(100) } as const;

export interface OutsideLink {
  readonly device: string;
  readonly table: string;
  readonly range: string;
  /** Of the host's end. */
  readonly gateway: string;
  readonly address: string;
}

/** The veth pair of a root lab on a host without slirp4netns. Each lab has its own range, which follows from its ID. */
export function outsideLink(labID: string): OutsideLink {
  const first = (Number.parseInt(labID.slice(0, 4), 16) & 0x3fff) << 2;
  const at = (offset: number): string => egressAt(first + offset);
  return { device: `lenj-${labID.slice(0, 8)}`, table: `lenj-${labID}`, range: `${at(0)}/30`, gateway: at(1), address: at(2) };
}

/** The rule of either end: whoever responds does not know the addresses behind it. */
export const formatMasquerade = (table: string, match: string): string =>
  `add table ip ${table}\ndelete table ip ${table}\ntable ip ${table} {
  chain postrouting { type nat hook postrouting priority 100; ${match} masquerade; }
}\n`;

/**
 * For `ip -batch` in the bridge's namespace, before it has a default route. No node or pod can change these routes. The ranges of hosts
 * and Services lead to the bridge, and there is no IPv6 default route.
 */
export function formatHostRoutes(config: LabConfig): string {
  const neverOutside = ["0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", addressPlan.egressRange, rangesOf(config).pods[0]];
  return [
    "link set lo up",
    ...[hostAddress, forwarderAddress].map((address) => `route add local ${address} dev lo`),
    ...neverOutside.map((range) => `route add unreachable ${range} metric 1000`),
    "",
  ].join("\n");
}

/** The host's resolv.conf(5) with other servers, and with `searches` in place of its search domains. */
export function replaceNameServers(text: string, servers: readonly string[], searches?: readonly string[]): string {
  const kept = text.split("\n").filter((line) => (searches === undefined ? /^(search|domain|options)\s/ : /^options\s/).test(line));
  const search = searches?.length ? [`search ${searches.join(" ")}`] : [];
  return [...servers.map((server) => `nameserver ${server}`), ...search, ...kept, ""].join("\n");
}

/** As in resolv.conf(5), a file without servers means the local one. */
export function parseNameServers(text: string): string[] {
  const servers = [...text.matchAll(/^\s*nameserver\s+([\da-f.:]+(?:%[\w.-]+)?)(?=[\s#;]|$)/gim)].map(([, address = ""]) => address);
  return servers.length === 0 ? ["127.0.0.1"] : servers;
}

/** `tables` are the files of the same names in /proc/net, in the bridge's namespace. Undefined: nothing is wrong. */
export function egressProblemOf(config: LabConfig, tables: (name: "tcp" | "udp" | "route") => string): string | undefined {
  const restart = "run `lenj down`, then `lenj up`";
  const [relay] = hostRelaysOf(config);
  if (relay !== undefined && !isBound(relay, tables(relay.protocol)))
    return `pods cannot reach the host, because the lab's helper process is not running: ${restart}`;
  if (config.hasEgress !== true || new RegExp(`^${outsideDevice}\\s+00000000\\s`, "m").test(tables("route"))) return undefined;
  return `egress is down: ${config.usesSlirp === true ? "slirp4netns has exited and is restarting (see logs/egress.log)" : restart}`;
}

/** A socket without a peer. Addresses are little-endian words. */
function isBound({ address, port }: HostRelay, table: string): boolean {
  const word = address.split(".").reduce((sum, byte, position) => sum + Number(byte) * 256 ** position, 0);
  const hex = (value: number, digits: number): string => value.toString(16).toUpperCase().padStart(digits, "0");
  return table.includes(` ${hex(word, 8)}:${hex(port, 4)} 00000000:0000 `);
}
