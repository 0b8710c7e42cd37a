// How a node on another machine hangs on the lab's network: by a VXLAN of its own between the two machines. Pure.
//
// K1. Each such node has an address and a network identifier that no other has, for as long as the lab remembers it.
// K2. The lab alone decides them; of what the node says only the address of its machine counts.

import { isIPv4 } from "node:net";
import { hostAddressAt, isInRange, labRanges } from "@lenj/base";
import type { RemoteLink } from "../topology/config.js";

/** On a Node, by the node: where its machine is reached from the lab's. */
export const hostAddressAnnotation = "lab.lenj.dev/machine";
/** On a Node, by the lab: a RemoteLink. */
export const linkAnnotation = "lab.lenj.dev/link";
/** On a Node: its pods do not see the folders of the lab's machine. */
export const remoteHostLabel = "lab.lenj.dev/other-machine";

/** What the lab remembers of such a node. */
export interface RemoteHost {
  readonly ordinal: number;
  readonly id: number;
  /** Of the machine, on the network that it shares with the lab's. */
  readonly address: string;
}

export type RemoteHosts = Readonly<Record<string, RemoteHost>>;

/** Assigned to VXLAN by IANA. */
export const vxlanPort = 4789;
const idMax = 0xff_ffff;
export const remoteHostsMax = 250;

export const remoteNodeAddress = (ordinal: number): string => hostAddressAt(2, ordinal);
/** Of the supervisor there, which asks for its node. */
export const remoteBridgeAddress = ({ address }: Pick<RemoteLink, "address">): string => hostAddressAt(3, Number(address.split(".")[3]));

/** The machines with the node's among them; the same object when nothing is new. Undefined: its address is none, or there are too many. */
export function registerRemoteHost(
  machines: RemoteHosts,
  node: { readonly name: string; readonly address: string },
  randomBelow: (bound: number) => number,
): RemoteHosts | undefined {
  if (!isIPv4(node.address)) return undefined;
  const known = machines[node.name];
  if (known?.address === node.address) return machines;
  if (known !== undefined) return { ...machines, [node.name]: { ...known, address: node.address } };
  const taken = new Set(Object.values(machines).map(({ ordinal }) => ordinal));
  const ordinal = Array.from({ length: remoteHostsMax }, (_, offset) => offset + 1).find((candidate) => !taken.has(candidate));
  if (ordinal === undefined) return undefined;
  // Several labs may be linked with one machine: a random identifier keeps them apart.
  const ids = new Set(Object.values(machines).map(({ id }) => id));
  let id = 0;
  while (id === 0 || ids.has(id)) id = randomBelow(idMax);
  return { ...machines, [node.name]: { ordinal, id, address: node.address } };
}

/** At most 15 letters, as the kernel wants it. */
export const linkDevice = (id: number): string => `lenj-${id.toString(16).padStart(6, "0")}`;

/** Lines for `ip -batch` that make one end of the link. What does not fit into the machines' own network is cut up on its way. */
export function formatLink(
  { id, port }: Pick<RemoteLink, "id" | "port">,
  ends: { readonly local: string; readonly remote: string },
): string {
  return `link add ${linkDevice(id)} mtu 1500 type vxlan id ${id} local ${ends.local} remote ${ends.remote} dstport ${port} nolearning\n`;
}

/** Throws Error when the text is no link, or leads out of the lab's network. */
export function parseLink(text: string): RemoteLink {
  const link = JSON.parse(text) as RemoteLink;
  const isWhole = (value: unknown, max: number): boolean => Number.isInteger(value) && (value as number) > 0 && (value as number) <= max;
  const isInside = (address: unknown): boolean => typeof address === "string" && isInRange(address, labRanges.hosts);
  if (!isWhole(link.id, idMax) || !isWhole(link.port, 65_535) || !isInside(link.address) || !isInside(link.apiserver))
    throw new Error(`The lab sent an invalid link: ${text}`);
  return link;
}
