// The way out of a lab that the user asked for: a link to the machine, behind whose address all of the lab stands. Pure.

export interface OutsideLink {
  readonly device: string;
  readonly table: string;
  readonly range: string;
  /** Of the machine's end. */
  readonly gateway: string;
  readonly address: string;
}

/** Each lab of a machine has a range of its own, which follows from its identity. */
export function outsideLink(labID: string): OutsideLink {
  const first = (Number.parseInt(labID.slice(0, 4), 16) & 0x3fff) << 2;
  const at = (offset: number): string => `10.201.${first >> 8}.${(first & 255) + offset}`;
  return { device: `lenj-${labID.slice(0, 8)}`, table: `lenj-${labID}`, range: `${at(0)}/30`, gateway: at(1), address: at(2) };
}

/** The rule of either end: whoever answers does not know the addresses behind it. */
export const formatMasquerade = (table: string, match: string): string =>
  `add table ip ${table}\ndelete table ip ${table}\ntable ip ${table} {
  chain postrouting { type nat hook postrouting priority 100; ${match} masquerade; }
}\n`;

/** The servers of a resolv.conf(5) that others than this machine can ask. */
export function reachableServers(text: string): string {
  const servers = text.split("\n").filter((line) => /^\s*nameserver\s/.test(line) && !/\s(127\.|::1)/.test(line));
  return servers.map((line) => `${line.trim()}\n`).join("");
}
