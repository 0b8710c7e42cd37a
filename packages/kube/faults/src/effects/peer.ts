// The peers of a network fault on a pod. Pure.
import { attempt, parseIP, parseIPRange } from "@lenj/base";

export interface Peer {
  /** An IP address or a CIDR. */
  readonly range: string;
  readonly port?: number;
}

/** An address or CIDR, for IPv4 with an optional ":PORT". Undefined for other text. */
export function parsePeer(text: string): Peer | undefined {
  const [, range = text, port] = /^([^:]+):(\d+)$/.exec(text) ?? [];
  if (Number(port) > 65_535) return undefined;
  return attempt(() => ({
    range: parseIP(range) === undefined ? parseIPRange(range).text : range,
    ...(port !== undefined && { port: Number(port) }),
  }));
}
